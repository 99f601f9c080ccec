#include "client/past/suggestions.h"

#include "base/arena.h"
#include "base/mem.h"
#include "base/printable.h"
#include "proto/record/record.h"

/* Each list is a msgpack array of words. */
static struct {
    struct buf history, kubectl, helm;
    istr ns, file_list;
} suggested;

static void suggestions_list_options(const struct access_options *a, bool for_helm, struct buf *out)
{
    /* An option that Helm lacks keeps its name, so that Helm refuses the command and does not use another cluster. */
    const struct {
        const char *name, *in_helm, *value;
    } rows[] = {
        {.name = "--kubeconfig", .value = a->kubeconfig},
        {.name = "--context", .in_helm = "--kube-context", .value = a->context},
        {.name = "--cluster", .value = a->cluster},
        {.name = "--server", .in_helm = "--kube-apiserver", .value = a->server},
        {.name = "--certificate-authority", .in_helm = "--kube-ca-file", .value = a->ca},
        {.name = "--client-certificate", .value = a->cert},
        {.name = "--client-key", .value = a->key},
        {.name = "--tls-server-name",
         .in_helm = "--kube-tls-server-name",
         .value = a->tls_server_name},
        {.name = "--as", .in_helm = "--kube-as-user", .value = a->as},
    };
    record_list_auto struct record_list words = {0};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        if (!rows[i].value) continue;
        record_list_add(
            &words, FIELD_TEXT(NULL, for_helm && rows[i].in_helm ? rows[i].in_helm : rows[i].name));
        record_list_add(&words, FIELD_TEXT(NULL, rows[i].value));
    }
    for (size_t i = 0; i < a->as_groups.count; i++) {
        record_list_add(&words, FIELD_TEXT(NULL, for_helm ? "--kube-as-group" : "--as-group"));
        record_list_add(&words, FIELD_TEXT(NULL, a->as_groups.items[i]));
    }
    if (a->insecure)
        record_list_add(&words, FIELD_TEXT(NULL, for_helm ? "--kube-insecure-skip-tls-verify"
                                                          : "--insecure-skip-tls-verify"));
    buf_clear(out);
    record_write(out, FIELD_LIST(NULL, &words));
}

void suggestions_set_cluster(const struct access_options *access, const char *ns)
{
    suggested.ns = ns ? istr_of(ns) : NULL;
    suggestions_list_options(access, false, &suggested.history);
    suggestions_set_destination(access);
}

void suggestions_set_destination(const struct access_options *access)
{
    suggested.file_list = access->file_list ? istr_of(access->file_list) : NULL;
    suggestions_list_options(access, false, &suggested.kubectl);
    suggestions_list_options(access, true, &suggested.helm);
}

void suggestions_add_cluster(struct record_list *words)
{
    mp_each(it, mp_read_buf(&suggested.history))
        record_list_add(words, FIELD_VALUE(NULL, it.value));
}

void suggestions_add_source(const char *kubeconfig, const char *context, struct record_list *words)
{
    const char *const rows[][2] = {{"--source-kubeconfig", kubeconfig},
                                   {"--source-context", context}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        if (!rows[i][1]) continue;
        record_list_add(words, FIELD_TEXT(NULL, rows[i][0]));
        record_list_add(words, FIELD_TEXT(NULL, rows[i][1]));
    }
}

static void suggestions_put_words(const struct buf *words, struct buf *out)
{
    mp_each(it, mp_read_buf(words)) printable_put_command(out, " %.*s", STR_ARGS(it.value.s));
}

void suggestions_put_cluster(struct buf *out)
{
    suggestions_put_words(&suggested.history, out);
}

void suggestions_put_place(struct buf *out)
{
    if (suggested.ns) printable_put_command(out, " -n %s", suggested.ns);
    suggestions_put_cluster(out);
}

void suggestions_put_command(struct str command, struct buf *out)
{
    struct str rest = command, program = {0};
    str_split(&rest, ' ', &program);
    bool is_helm = str_is(program, "helm"), is_kubectl = str_is(program, "kubectl");
    if (is_kubectl && str_starts(rest, "past ")) {
        buf_printf(out, "%s %.*s", cli_program, STR_ARGS(rest));
        suggestions_put_place(out);
    } else if (is_helm || is_kubectl || str_is(program, "flux")) {
        /* The options come first, because the command may end with a comment. */
        if (suggested.file_list) printable_put_command(out, "KUBECONFIG=%s ", suggested.file_list);
        buf_append(out, program.p, program.n);
        suggestions_put_words(is_helm ? &suggested.helm : &suggested.kubectl, out);
        buf_printf(out, " %.*s", STR_ARGS(rest));
    } else {
        buf_printf(out, "%.*s", STR_ARGS(command));
    }
}

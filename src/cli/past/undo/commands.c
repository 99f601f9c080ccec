#include "cli/past/undo/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "change/client/undo/requests.h"
#include "client/past/suggestions.h"

#include <inttypes.h>
#include <stdio.h>

void undo_add_option(struct record_list *words, const char *name, const char *value)
{
    if (!value) return;
    record_list_add(words, FIELD_TEXT(NULL, name));
    record_list_add(words, FIELD_TEXT(NULL, value));
}

void undo_add_place(const struct past_cli *p, const struct past_target *t,
                    struct record_list *words)
{
    const char *ns = past_cli_namespace(p, t);
    if (!ns) record_list_add(words, FIELD_TEXT(NULL, "-A"));
    undo_add_option(words, "-n", ns);
    suggestions_add_cluster(words);
}

void undo_add_source(const struct recorded_cluster *source, struct record_list *words)
{
    suggestions_add_source(source->kubeconfig, source->context, words);
}

/* Returns the namespace that contains every object that the undo changed. Returns NULL if they are in several
 * namespaces, or if one is cluster-scoped. */
static const char *only_namespace(const struct undo_steps *s)
{
    const char *ns = NULL;
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++) {
        if (!i->done) continue;
        if (!*i->ns || (ns && strcmp(ns, i->ns) != 0)) return NULL;
        ns = i->ns;
    }
    return ns;
}

static void add_own_period(struct past_cli *p, const struct undo_steps *s, uint64_t before,
                           struct record_list *words)
{
    buf_auto struct buf user = BUF_INIT;
    uint64_t after = undo_revision_now(p, s);
    mem_auto char *since = mem_printf("%" PRIu64, before + 1),
                  *until = mem_printf("%" PRIu64, after);
    session_put_user(p->session, &user);
    undo_add_option(words, "--since", since);
    undo_add_option(words, "--until", after ? until : NULL);
    undo_add_option(words, "--user", user.data);
}

void undo_add_take_back(struct past_cli *p, const struct undo_steps *s, uint64_t before,
                        const char *revisions, struct record_list *words)
{
    undo_add_option(words, "--revision", revisions);
    if (!revisions) add_own_period(p, s, before, words);
    /* With -A, the command would be refused to a user who may read only one namespace's history. */
    struct past_cli place = *p;
    if (p->all) {
        place.ns = only_namespace(s);
        place.all = !place.ns;
    }
    undo_add_place(&place, &p->target, words);
}

void undo_print_command(const char *purpose, struct mp words)
{
    buf_auto struct buf line = BUF_INIT;
    printable_put_command(&line, "%s past undo", cli_program);
    mp_each(it, words) printable_put_command(&line, " %.*s", STR_ARGS(it.value.s));
    printf("%s:\n  %s\n", purpose, line.data);
}

/* Checks the options that choose the clusters of a benchmark. */
#include "bench/servers/test_cluster.h"

#include "base/mem.h"
#include "bench/servers/children.h"

#include <stdio.h>
#include <unistd.h>

/* A program without a slash in its name is a file too, and is not looked up on PATH. */
static int choice_check_program(struct cluster_choice *choice, const char *option,
                                struct error *err)
{
    mem_auto char *full = choice->program ? realpath(choice->program, NULL) : NULL;
    if (choice->program && (!full || access(full, X_OK)))
        return error_set(err, E_NOTFOUND, "--%s %s: there is no such program", option,
                         choice->program);
    if (full) choice->program = istr_of(full);
    return 0;
}

static int choice_against(struct cluster_choice *first, const char *path,
                          struct cluster_choice *other, struct error *err)
{
    bool is_elf = false;
    FILE *f = fopen(path, "rb");
    if (!f) return error_set(err, E_NOTFOUND, "--against %s: there is no such file", path);
    /* A kubeconfig may be executable too, for example on a Windows file system. */
    char magic[4] = {0};
    if (fread(magic, 1, sizeof magic, f) == sizeof magic)
        is_elf = !memcmp(magic, "\177ELF", 4) || !memcmp(magic, "#!", 2);
    fclose(f);
    *other = (struct cluster_choice){
        .title = path, .passed = first->passed, .port = first->port, .nodes = first->nodes};
    if (is_elf) {
        other->program = path;
        return choice_check_program(other, "against", err);
    }
    other->source = CLUSTER_IN_KUBECONFIG;
    /* The connection options and --processes describe this kubeconfig, unless the first side has its own. */
    if (!first->access.kubeconfig && !first->access.server) {
        other->access = first->access;
        other->processes = first->processes;
        first->access = (struct access_options){0};
        first->processes = NULL;
    }
    other->access.kubeconfig = path;
    return 0;
}

int cluster_choices_resolve(struct cluster_choice sides[2], const char *against, struct error *err)
{
    const struct access_options *a = &sides->access;
    int rc = against ? choice_against(sides, against, &sides[1], err) : 0;
    if (rc) return rc;
    if (sides->dir) sides->source = CLUSTER_IN_DIR;
    /* A benchmark puts a cluster under heavy load, so it never uses the default kubeconfig unless it is told to. */
    if (a->kubeconfig || a->context || a->cluster || a->server)
        sides->source = CLUSTER_IN_KUBECONFIG;
    else if (a->user || a->token || a->ca || a->cert || a->key || a->tls_server_name ||
             a->insecure || a->as || a->as_groups.count)
        return error_set(err, E_INVALID,
                         "connection options such as --as and --token require --kubeconfig, "
                         "--context or --server");
    return choice_check_program(sides, "program", err);
}

const char *cluster_choices_contradiction(const struct cluster_choice *sides, size_t count)
{
    const struct cluster_choice *first = &sides[0];
    bool external = first->source == CLUSTER_IN_KUBECONFIG, starts = false;
    for (size_t i = 0; i < count; i++) starts |= sides[i].source == CLUSTER_NEW_LOGSHIP;
    if (first->scheduler.text && (first->source != CLUSTER_NEW_LOGSHIP ||
                                  passed_options_get(&first->passed, "scoring-strategy")))
        return "--scheduler starts its own clusters, so it cannot be used with --dir, --kubeconfig "
               "or --scoring-strategy; write --scheduler logship:STRATEGY";
    if (external && first->dir) return "--dir and --kubeconfig cannot be used together";
    if (first->processes && !external) return "--processes requires --kubeconfig";
    if ((first->program && first->source != CLUSTER_NEW_LOGSHIP) ||
        (!starts && (first->port || passed_options_get(&first->passed, "scoring-strategy"))))
        return "--program, --api-port and --scoring-strategy apply only to clusters that the "
               "benchmark "
               "starts";
    return NULL;
}

void cluster_choices_describe(const struct cluster_choice *sides, size_t count, const char *command,
                              struct record_field more, struct buf *out)
{
    record_list_auto struct record_list schedulers = {0};
    buf_auto struct buf version = BUF_INIT;
    child_put_version(cluster_choice_program(sides), &version);
    for (size_t i = 0; i < count && sides[i].scheduler.text; i++) {
        buf_auto struct buf one = BUF_INIT;
        scheduler_choice_describe(&sides[i].scheduler, cluster_choice_program(&sides[i]), &one);
        record_list_add(&schedulers,
                        RECORD(FIELD_TEXT("name", sides[i].title), FIELD_ITEMS_OF(&one)));
    }
    record_write(out, RECORD(FIELD_TEXT("command", command), FIELD_TEXT("logship", &version),
                             FIELD_IF(schedulers.count, FIELD_UINT("seed", sides->scheduler.seed)),
                             OMIT_EMPTY(FIELD_LIST("schedulers", &schedulers)), more));
}

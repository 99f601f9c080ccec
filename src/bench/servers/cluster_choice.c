/* Checks the options that choose the clusters of a benchmark. */
#include "bench/servers/test_cluster.h"

#include "base/mem.h"

#include <stdio.h>
#include <unistd.h>

/* A program without a slash in its name is a file here too, as it is for the other benchmarks. */
int cluster_choice_check_program(struct cluster_choice *choice, const char *option,
                                 struct arena *arena, struct error *err)
{
    mem_auto char *full = choice->program ? realpath(choice->program, NULL) : NULL;
    if (choice->program && (!full || access(full, X_OK)))
        return error_set(err, E_NOTFOUND, "--%s %s: there is no such program", option,
                         choice->program);
    if (full) choice->program = arena_text(arena, str_of(full));
    return 0;
}

int cluster_choice_against(struct cluster_choice *first, const char *path, struct arena *arena,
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
    *other = (struct cluster_choice){.title = path, .passed = first->passed, .port = first->port};
    if (is_elf) {
        other->program = path;
        return cluster_choice_check_program(other, "against", arena, err);
    }
    other->source = CLUSTER_IN_KUBECONFIG;
    other->access.kubeconfig = path;
    /* --context and --processes describe this kubeconfig unless the first side has its own. */
    if (!first->access.kubeconfig) {
        other->access.context = first->access.context;
        other->processes = first->processes;
        first->access.context = first->processes = NULL;
    }
    return 0;
}

const char *cluster_choices_contradiction(const struct cluster_choice *sides, size_t count)
{
    const struct cluster_choice *first = &sides[0];
    bool external = first->access.kubeconfig || first->access.context, starts = false;
    for (size_t i = 0; i < count; i++) starts |= sides[i].source == CLUSTER_NEW_LOGSHIP;
    if (external && first->dir) return "give either --dir or a kubeconfig, not both";
    if (first->processes && !external) return "--processes is for the cluster of a kubeconfig";
    if ((first->program && first->source != CLUSTER_NEW_LOGSHIP) ||
        (!starts && (first->port || passed_options_get(&first->passed, "scoring-strategy"))))
        return "--program, --api-port and --scoring-strategy are for clusters that the benchmark "
               "starts";
    return NULL;
}

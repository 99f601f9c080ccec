/* The past that a fork, a trial or a capsule is made of: a whole cluster or one namespace, from files or from a
 * master. */
#ifndef LOGSHIP_CLI_COMMANDS_FORK_SOURCE_H
#define LOGSHIP_CLI_COMMANDS_FORK_SOURCE_H

#include "cli/access/access.h"
#include "history/query/period.h"
#include "history/sandbox/capsule/capsule.h"

struct fork_request {
    const char *from; /* a directory or a capsule; NULL: the cluster of `access` */
    struct access_options access;
    const char *ns;            /* NULL: all that there is */
    const char *since, *until; /* moments, as for period_find */
    bool secret_names;         /* see struct extract_options */
};

struct fork_source {
    struct store *store;
    struct capsule *capsule;   /* what the store was made of, or NULL */
    char *copy;                /* the store's directory, if it was made for this */
    const char *since, *until; /* the moments of the wish, as they are called in this store */
};
/* `copy`: a path that is free, in case the past has to be written somewhere. */
int fork_source_open(struct fork_source *out, const struct fork_request *wanted, const char *copy,
                     struct error *err);
/* Removes the copy. Returns `rc`, unless that is 0 and the copy stays. */
int fork_source_close(struct fork_source *s, int rc, struct error *err);
int fork_source_period(const struct fork_source *s, struct period *out, struct error *err);

/* The namespace of the wish, from a directory or a master. */
int fork_source_extract(const struct fork_request *wanted, struct capsule **out, struct error *err);

/* For the options of these commands; `w` is a struct fork_request. */
#define FORK_FROM_MEANING                                                                          \
    "PATH  a local cluster, the directory of a master, a backup, or a capsule (default: ask the "  \
    "cluster of the kubeconfig)"
#define NAMESPACE_OPTIONS(w, meaning)                                                              \
    {.name = "namespace", OPTION_IN((w).ns), .help = meaning},                                     \
    {                                                                                              \
        .name = "n", OPTION_IN((w).ns), .help = "NAME  the same as --namespace"                    \
    }

#endif

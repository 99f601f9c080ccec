/* The past of a running cluster for `logship fork`: a backup or a capsule, from a master that a kubeconfig names. */
#ifndef LOGSHIP_CLI_FORK_FROM_SERVER_H
#define LOGSHIP_CLI_FORK_FROM_SERVER_H

#include "cli/access/access.h"
#include "history/sandbox/capsule/extract.h"

/* Downloads a backup of the cluster to `path`, with the log from the moment `at` on (NULL: now). */
int fork_from_server(const struct access_options *access, const char *at, const char *path,
                     struct error *err);

/* One namespace, as far as the user may list it; not masked. Moments are as in period_find. */
int capsule_from_server(const struct access_options *access, const struct extract_options *options,
                        const char *since, const char *until, struct capsule **out,
                        struct error *err);

#endif

/* Downloads the history of a running cluster for `logship fork`, as a backup or a capsule, from the master that a
 * kubeconfig names. */
#pragma once

#include "client/access.h"
#include "history/sandbox/capsule/extract.h"

/* Downloads a backup of the cluster to `path`. The backup includes the log from the point in time `at` on, or from now
 * on if `at` is NULL. */
MUST_CHECK int fork_from_server(const struct access_options *access, const char *at,
                                const char *path, struct error *err);

/* Downloads a capsule of one namespace with the objects that the user may list. The capsule is not masked. `since` and
 * `until` have the same meaning as in period_find. */
MUST_CHECK int capsule_from_server(const struct access_options *access,
                                   const struct extract_options *options, const char *since,
                                   const char *until, struct capsule **out, struct error *err);

/* Finds the changes that were lost when a site was promoted, for `logship log --lost`. */
#pragma once

#include "client/access.h"

/* Chooses the master that has the most complete list, and sets *server to its URL. Returns E_NOTFOUND, with a sentence
 * for the user, if it is certain that nothing was lost. Sets *doubt to a warning if the list may be incomplete, and
 * otherwise to NULL. Both strings stay valid until the program exits. */
MUST_CHECK int lost_changes_find_master(const struct access_options *access, const char **server,
                                        const char **doubt, struct error *err);

/* Finds them in the data directory of one master. Sets *log_dir to the directory whose log has them, and *after to the
 * last revision that is not lost. If the master has not heard of the promotion, the cluster is asked for that. */
MUST_CHECK int lost_changes_find_on_disk(const struct access_options *access, const char *dir,
                                         const char **log_dir, uint64_t *after, struct error *err);

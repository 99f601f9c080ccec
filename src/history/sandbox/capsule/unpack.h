/* A capsule as the directory of a master, which all that reads a log can open. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_UNPACK_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_UNPACK_H

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/fork/fork.h"

int capsule_unpack(const struct capsule *c, const struct fork_options *options, struct error *err);
/* The same for a sandbox, whose log ends at the revision of `at`, a state of this capsule. What fork_detach does is
 * done to `at`, and is the last entry. */
int capsule_fork(struct capsule *c, struct world *at, struct fork_times times,
                 const struct fork_options *options, struct error *err);

#endif

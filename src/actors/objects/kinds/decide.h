/* Decides commands: given a command and the committed state, it produces either events or a rejection. This code runs
 * only on the leader and does no I/O.
 *
 * While an actor has uncommitted events, its further commands wait (actors/system/system.h). object.c implements the
 * behavior of most kinds. Kinds with special behavior override parts of it in their own files, such as pod.c and
 * node.c. The effect of the events on the object is defined by the fold (fold.h). */
#pragma once

#include "actors/objects/command/decision.h"

/* Decides a command for this actor and stores the outcome in `out`. `now_ms` is the time that the log entry will
 * have. */
void decide_command(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                    struct decision *out);

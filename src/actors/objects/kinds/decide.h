/* Deciding: from a command and the committed state to events or a refusal. Pure; on the leader
 * only.
 *
 * An actor whose events are not committed yet does not decide; its commands wait (system.h). Most
 * kinds behave as object.c says; those that behave specially have a file of their own here (pod.c,
 * node.c, ...), which overrides parts of it. What the events do to the object is decided by the
 * fold (fold.h). */
#ifndef LOGSHIP_ACTORS_OBJECTS_KINDS_DECIDE_H
#define LOGSHIP_ACTORS_OBJECTS_KINDS_DECIDE_H

#include "actors/objects/command/decision.h"

/* now_ms: the time that the log entry will have. */
void decide_command(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                    struct decision *out);

#endif

/* What an event makes of an object: version and event in, next version out.
 *
 * Pure and total: every master and every replay gets the same objects from the same log. The events
 * of most kinds are folded alike (fold.c); pods, namespaces and jobs add something of their own. */
#ifndef LOGSHIP_ACTORS_OBJECTS_FOLD_FOLD_H
#define LOGSHIP_ACTORS_OBJECTS_FOLD_FOLD_H

#include "proto/log/event.h"

/* A binding may bring the pod's next status, if it is known already.
 *
 * Returns a new version (unsealed: the caller sets its revision and seals it), or NULL: removed.
 * `before` is NULL for EVENT_CREATED only. time_ms: the time of the event's log entry. */
struct object *fold_event(const struct object *before, const struct event *e, int64_t time_ms);

/* EVENT_CREATED for an ident that is there already; takes the reference. */
struct object *fold_created(struct ident *id, const struct event *e);

/* The same for a version that nobody else has seen, which becomes the next one. Neither for EVENT_CREATED
 * nor for EVENT_REMOVED. */
void fold_change(struct object *o, const struct event *e, int64_t time_ms);

/* What an event does to its object, for who leaves events out (actors/objects/world/fast_replay.h). A part is only ever made of
 * the same part of the version before, and of the event. */
enum fold_part { FOLD_BODY = 1, FOLD_STATUS = 2, FOLD_REST = 4 };
struct fold_effect {
    unsigned changes;  /* enum fold_part; besides the revision */
    unsigned replaces; /* those of them that it sets, whatever they were */
};
struct fold_effect fold_effect_of(const struct event *e);

#endif

/* Folding applies an event to one version of an object and produces the next version.
 *
 * A fold is deterministic, does no I/O and cannot fail, so every master and every replay derives the same objects from
 * the same log. Events are folded in the same way for most kinds (fold.c); pods, namespaces and Jobs have additional
 * rules. */
#pragma once

#include "proto/log/event.h"

/* Returns the version that results from applying the event to `before`, or NULL if the event removes the object. The
 * result is not sealed: the caller sets its revision and seals it. `before` is NULL only for EVENT_CREATED. `time_ms`
 * is the time of the event's log entry.
 *
 * An EVENT_BOUND event may carry the pod's next status, if the caller has already computed it. */
struct object *fold_event(const struct object *before, const struct event *e, int64_t time_ms);

/* Folds EVENT_CREATED using an existing ident, and returns the new object. Takes over the reference to `id`. */
struct object *fold_created(struct ident *id, const struct event *e);

/* Folds the event like fold_event, but modifies `o` in place. No other code may have seen that version. The event must
 * not be EVENT_CREATED or EVENT_REMOVED. */
void fold_change(struct object *o, const struct event *e, int64_t time_ms);

/* The parts of an object that an event can change. Fast replay uses them to skip events
 * (actors/objects/world/fast_replay.h). The new value of a part depends only on the event and on the previous value of
 * the same part. */
enum fold_part { FOLD_BODY = 1, FOLD_STATUS = 2, FOLD_REST = 4 };
struct fold_effect {
    /* The parts that the event may change besides the revision, as a mask of enum fold_part. */
    unsigned changes;
    /* The subset of `changes` that the event overwrites regardless of the previous value. */
    unsigned replaces;
};
struct fold_effect fold_effect_of(const struct event *e);

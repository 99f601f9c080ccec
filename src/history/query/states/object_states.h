/* States of single objects at any revision, folded from their own events only. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_STATES_OBJECT_STATES_H
#define LOGSHIP_HISTORY_QUERY_STATES_OBJECT_STATES_H

#include "history/query/states/base_state.h"

/* The states that one question has asked for. Zeroed but for `log` at the beginning. */
struct object_states {
    struct past_log *log;
    struct map states; /* by object: struct object_state */
    struct base_state base;
};

/* What an event makes of its object, like the fold of the world: a new reference, or NULL. */
struct object *past_fold(struct object *before, const char *cluster, const struct past_event *p);
/* Reads the next events of one object between these revisions, inclusive, and moves *from behind them; behind
 * `to`, there are no more. */
int past_events_of(struct past_log *log, const struct kind *kind, struct str ns, struct str name,
                   uint64_t *from, uint64_t to, struct past_events *out, struct error *err);

/* The object as the event `e` found it, and as it left it: references, or NULL where it does not exist.
 * Cheapest when an object's events are asked for in their order. */
int object_states_around(struct object_states *s, const struct past_event *e,
                         struct object **before, struct object **after, struct error *err);
/* The object at this revision: a reference, or NULL. */
int object_states_at(struct object_states *s, const struct kind *kind, struct str ns,
                     struct str name, uint64_t revision, struct object **out, struct error *err);
void object_states_free(struct object_states *s);

#endif

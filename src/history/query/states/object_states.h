/* Rebuilds single objects at any revision by folding only their own events. Only one thread may use an
 * object_states. */
#pragma once

#include "history/query/states/base_state.h"

/* Caches the object states that one query has requested. To initialize it, zero it and set `log`. */
struct object_states {
    struct past_log *log;
    /* Maps each object's kind, namespace and name to its struct object_state. */
    struct map states;
    struct base_state base;
    bool lacks_summaries; /* Reading them has failed, and is not tried again. */
};

/* Applies an event to one object, in the same way as the world's fold. Returns a new reference to the result, or NULL
 * if the object does not exist afterward. */
struct object *past_fold(struct object *before, const char *cluster, const struct past_event *p);
/* Reads the next batch of one object's events between *from and `to`, inclusive, and advances *from past them. There
 * are no more events once *from exceeds `to`. */
int past_events_of(struct past_log *log, const struct kind *kind, struct str ns, struct str name,
                   uint64_t *from, uint64_t to, struct past_events *out, struct error *err);

/* Sets *before and *after to new references to the object before and after the event `e`, or to NULL where it does not
 * exist. It is cheapest to request an object's events in order. */
int object_states_around(struct object_states *s, const struct past_event *e,
                         struct object **before, struct object **after, struct error *err);
/* Sets *out to a new reference to the object at this revision, or to NULL if it did not exist. */
int object_states_at(struct object_states *s, const struct kind *kind, struct str ns,
                     struct str name, uint64_t revision, struct object **out, struct error *err);
void object_states_free(struct object_states *s);

/* A change as one sentence: "Deployment web was changed by carol: spec.replicas 2 -> 4". Pure. */
#ifndef LOGSHIP_HISTORY_QUERY_SENTENCE_H
#define LOGSHIP_HISTORY_QUERY_SENTENCE_H

#include "history/index/past_event.h"

void sentence_put_object(const struct event *e, struct buf *out); /* "Deployment web" */
/* "admin as carol", "the replicaset controller" */
void sentence_put_actor(const struct past_event *e, struct str impersonator, struct buf *out);
struct described_change {
    const struct past_event *event;
    const struct object *before, *after; /* NULL: it did not exist */
    struct str impersonator;             /* past_impersonator */
};
void sentence_put(const struct described_change *c, struct buf *out);
/* The owner that manages the object, or MP_END. */
struct mp sentence_owner(const struct object *o);
/* Does this change say that a node no longer reports? */
bool sentence_is_lost_node(const struct past_event *e, const struct object *after);

#endif

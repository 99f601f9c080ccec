/* Describes a change in one sentence, such as "Deployment web was changed by carol: spec.replicas 2 -> 4". These
 * functions do no I/O. */
#pragma once

#include "history/index/past_event.h"

/* Appends the kind and name, such as "Deployment web". */
void sentence_put_object(const struct event *e, struct buf *out);
/* Appends who made the change, such as "admin as carol" or "the replicaset controller". */
void sentence_put_actor(const struct past_event *e, struct str impersonator, struct buf *out);
/* Appends the user's name, or words such as "someone using helm" if a recording does not know it. */
void sentence_put_name(struct str user, struct buf *out);
/* Appends what is uncertain about a recorded change with this caller, such as " (inferred, seen after a gap)". */
void sentence_put_certainty(struct mp caller, struct buf *out);
struct described_change {
    const struct past_event *event;
    /* The object before and after the change, or NULL where it did not exist. */
    const struct object *before, *after;
    /* Who impersonated the change's user (see past_impersonator), or empty. */
    struct str impersonator;
    struct mp caller; /* The caller document, or MP_END. */
};
void sentence_put(const struct described_change *c, struct buf *out);
/* Returns the object's controller owner reference, or MP_END if it has none. */
struct mp sentence_owner(const struct object *o);
/* Returns whether this change marks a node as no longer reporting. */
bool sentence_is_lost_node(const struct past_event *e, const struct object *after);

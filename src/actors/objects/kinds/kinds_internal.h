/* What the kinds share while they decide: the generic object, its parts, and the checks that every
 * command has to pass. A check returns true when the command may go on, and else fills in the
 * refusal. */
#ifndef LOGSHIP_ACTORS_OBJECTS_KINDS_KINDS_INTERNAL_H
#define LOGSHIP_ACTORS_OBJECTS_KINDS_KINDS_INTERNAL_H

#include "actors/admission/admission.h"

typedef void decide_fn(struct world *w, const struct actor *a, const struct command *c,
                       int64_t now_ms, struct decision *out);

/* One for each kind that behaves specially; object_decide serves all others, and these call it for
 * what they do not change. replicas_decide: what replica sets and replication controllers have in
 * common. */
decide_fn object_decide, crd_decide, custom_decide, job_decide, namespace_decide, node_decide,
    pod_decide, rc_decide, replicas_decide, secret_decide, service_decide;

/* The object exists, and has the uid and the revision that the command names, if it names any. */
bool object_meets_preconditions(const struct actor *a, const struct command *c,
                                struct decision *out);
/* An object that is being deleted may lose finalizers, but get no new ones. */
bool object_adds_no_finalizers(const struct actor *a, const struct command *c,
                               struct decision *out);

/* The parts of a decision. Each takes over the reference to the document that it is given. */

/* Creates the object with this body, once admission has completed it; `initial` gives the
 * status. */
void object_decide_create(struct world *w, const struct actor *a, const struct command *c,
                          struct doc *body, initial_status_fn *initial, struct decision *out);
/* Replaces the body, and removes the object when the last finalizer of a deleted one is gone. */
void object_decide_body(const struct actor *a, struct doc *body, struct decision *out);
/* Replaces the status, by an event of this type. */
void object_decide_status(const struct actor *a, struct doc *status, enum event_type type,
                          struct decision *out);
/* Deletes with this grace period (0: at once, unless finalizers hold the object) and
 * propagation. */
void object_decide_delete(const struct actor *a, const struct command *c, int32_t grace_s,
                          enum propagation propagation, int64_t now_ms, struct decision *out);
/* Decides a deletion without a propagation policy, for a kind whose dependents then stay. */
void object_decide_orphaning(const struct actor *a, const struct command *c, int64_t now_ms,
                             struct decision *out);

#endif

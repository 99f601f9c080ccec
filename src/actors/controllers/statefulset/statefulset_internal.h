/* Declarations that the files of the StatefulSet controller share.
 *
 *   statefulset.c       takes the sets that need work from the queue and executes their plans
 *   stateful_index.c    tracks which pods of each set have changed
 *   stateful_read.c     summarizes a set and its changed pods for the planner
 *   stateful_plan.c     decides which pods to create and delete
 *   stateful_pod.c      creates a pod with its stable identity, and restores its identity labels
 *   stateful_claims.c   creates a pod's PersistentVolumeClaims, and applies their retention policy
 *   stateful_status.c   computes the set's status */
#pragma once

#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/revisions.h"
#include "actors/controllers/statefulset/stateful_plan.h"

struct stateful_sets { /* The state of the StatefulSet controller. */
    struct reconciler reconciler;
    struct dependents pods, revisions;
    struct recorder *recorder;
    struct map indexes; /* Maps the UID of a set to its struct stateful_index. */
};

/* What the controller keeps about a set between reconciliations. */
struct stateful_index {
    struct uid uid;
    struct revisions revisions;
    struct pod_table pods; /* The rows are of type struct stateful_pod. */
    struct tree timers;    /* The pods that have a due_s, earliest first. */
    struct tally staying;  /* Counts the pods that are not being deleted by their revision label. */
    /* The ordinals whose pod cannot be created until the set, a claim or another pod of that name changes. */
    struct number_set blocked;
    /* The values that the last reconciliation used, with which the next one compares its own. */
    int64_t first, end, update_from, current_end, now_s;
    uint64_t current_revision;
};

/* The state of one reconciliation of a StatefulSet. */
struct stateful_set {
    struct stateful_sets *controller;
    struct work_item *item;
    const struct object *object;
    struct stateful_index *index;
    /* The ControllerRevision of the last completed rollout (status.currentRevision). */
    const struct object *current;
    /* New pods below this ordinal get the revision `current`, and all others get the latest one. */
    int64_t current_end;
    int64_t update_from; /* A rolling update replaces no pod below this ordinal. */
    int64_t now_s, min_ready_s;
    unsigned sent; /* The number of calls to stateful_send. */
    struct stateful_view view;
    /* The number of seconds until a pod may become available or may be replaced, or 0 if no pod is waiting for
     * either. */
    int64_t wait_s;
};

static inline void stateful_send(struct stateful_set *s, struct command *c)
{
    s->sent++;
    work_item_send(s->item, c);
}

/* --- stateful_index.c --- */

/* Returns the set's index, which is created on first use. */
struct stateful_index *stateful_index_of(struct stateful_sets *c, const struct object *set);
void stateful_indexes_clear(struct stateful_sets *c);
void stateful_index_set_timer(struct stateful_index *x, struct stateful_pod *pod, int64_t due_s);
void stateful_set_changed(struct stateful_sets *c, const struct change *change);
/* Tells the sets that may use the name of this pod or claim about its change. A removal also queues them. */
void stateful_name_changed(struct stateful_sets *c, const struct change *change);
void stateful_pod_moved(struct dependents *d, const struct object *owner,
                        const struct object *before, struct object *after);
void stateful_revision_moved(struct dependents *d, const struct object *owner,
                             const struct object *before, struct object *after);

/* --- stateful_read.c --- */

/* Returns the ordinal in the pod's name, or -1 if the name does not have the form SET-ORDINAL. */
int64_t stateful_ordinal(const struct object *set, const struct object *pod);
/* Fills in the remaining fields of `s`, and reads the pods that have changed. The set's revisions must already have
 * been read. Returns false if the item yields. */
MUST_CHECK bool stateful_read(struct stateful_set *s);

/* --- stateful_pod.c --- */
enum { STATEFUL_NAME = 253 + 12 };
void stateful_pod_name(const struct object *set, int64_t ordinal, char out[STATEFUL_NAME]);
void stateful_pod_create(struct stateful_set *s, int64_t ordinal);
/* Restores the pod-name label, with which a Service can select this individual pod, if it was changed or removed. The
 * same update rewrites the pod-index label. */
void stateful_pod_restore(struct stateful_set *s, const struct stateful_pod *pod);
/* Records a warning Event that says why the pod cannot be created. */
void stateful_pod_failed(struct stateful_set *s, const char *pod, const char *why);

/* --- stateful_claims.c --- */

/* Creates the missing PersistentVolumeClaims for an ordinal. Returns false if the pod has to wait for one of its
 * claims. */
bool stateful_claims_prepare(struct stateful_set *s, int64_t ordinal);
/* Sets the owner references of an existing pod's claims, so that they are deleted with the pod or with the set if the
 * retention policy says so. */
void stateful_claims_own(struct stateful_set *s, const struct stateful_pod *pod);
/* Writes the name of the claim that this claim template produces for an ordinal. */
void stateful_claim_name(const struct object *set, struct mp template, int64_t ordinal,
                         char out[STATEFUL_NAME]);

/* Returns the set's new status (stateful_status.c). The caller releases it with doc_unref. */
struct doc *stateful_status(const struct stateful_set *s);

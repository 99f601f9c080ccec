/* Declarations that the files of the disruption controller share. The controller writes to the status of every
 * PodDisruptionBudget how many of its pods may be evicted.
 *
 * disruption_index.c counts the pods that each budget selects, disruption_scale.c determines how many pods are
 * expected, and disruption_status.c writes the result. disruption.c defines the reconciler. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_DISRUPTION_DISRUPTION_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_DISRUPTION_DISRUPTION_INTERNAL_H

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/selector_index.h"

/* The problems that keep a budget from protecting its pods as intended. An Event reports each problem when it first
 * appears. */
enum budget_problem { BUDGET_FINE, BUDGET_NO_PODS, BUDGET_UNMANAGED_PODS, BUDGET_SCALE_UNKNOWN };

struct budget { /* A PodDisruptionBudget together with the pods that it selects. */
    struct disruption *controller;
    istr ns;
    struct selector_index_entry entry;
    struct object *object; /* The current version of the budget, borrowed from the world. */
    struct selector *selector;
    struct map pods; /* Maps the UID of each selected pod to its struct object. */
    /* Maps the UID of each controller of the selected pods to its struct pod_controller. */
    struct map controllers;
    uint32_t healthy;      /* The number of selected pods that are ready and not being deleted. */
    uint32_t uncontrolled; /* The number of selected pods that have no controller. */
    /* The problem found by the last reconciliation, or BUDGET_FINE. An Event is recorded only when a different one
     * appears. */
    enum budget_problem reported;
};
struct pod_controller {
    struct uid uid;
    uint32_t pods;
};

struct disruption {
    struct reconciler reconciler;
    const struct kind *kind_budget;
    struct map budgets; /* Maps a UID to its struct budget. */
    struct selector_index index;
    struct pod_finder finder;
    struct recorder *recorder;
};

/* --- disruption_index.c --- */
void disruption_pod_changed(struct disruption *c, const struct object *before, struct object *after,
                            uint64_t revision);
void disruption_budget_changed(struct disruption *c, const struct object *before,
                               struct object *after, uint64_t revision);
/* Handles a change of an object that has spec.replicas, such as a ReplicaSet, by queuing the budgets that may select
 * its pods. */
void disruption_scale_changed(struct disruption *c, const struct object *before,
                              const struct object *after, uint64_t revision);
void disruption_clear(struct disruption *c);
/* Adds a budget to the index, but does not look for its pods yet. */
struct budget *budget_add(struct disruption *c, struct object *o);
bool pod_is_healthy(const struct object *pod);
void budget_enqueue(struct budget *b, uint64_t revision);

/* --- disruption_scale.c --- */
/* Stores in `out` the total number of replicas that the controllers of the budget's pods want. Pods without a
 * controller add nothing. Returns false and fills `why` if the number cannot be determined. */
bool budget_scale(const struct budget *b, int64_t *out, struct error *why);
bool budget_has_custom_controller(const struct budget *b);
bool kind_has_scale(const struct kind *kind);

/* Writes the budget's status if it has changed, and records an Event for a new problem (disruption_status.c). */
void budget_write_status(struct budget *b, struct work_item *item);

#endif

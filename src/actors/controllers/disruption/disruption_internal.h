/* Declarations that the files of the disruption controller share. The controller writes to the status of every
 * PodDisruptionBudget how many of its pods may be evicted.
 *
 * disruption_index.c counts the pods that each budget selects, disruption_scale.c determines how many pods are
 * expected, and disruption_status.c writes the result. disruption.c defines the reconciler, and
 * stale_target.c resets the DisruptionTarget condition of pods that were not deleted after all. */
#pragma once

#include "actors/controllers/common/list_index.h"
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
    struct map pods;           /* Maps the UID of each selected pod to its struct object. */
    struct pod_search *search; /* The unfinished search for the pods of a new selector, or NULL. */
    /* Maps the UID of each controller of the selected pods, and of each Deployment above one, to its struct
     * pod_controller. */
    struct map controllers;
    /* The controllers that must be read again, those whose replica count is unknown, and the custom resources. */
    struct list unread, unknown, custom;
    uint64_t crd_revision; /* The last change of a CRD that the counts reflect. */
    int64_t replicas;      /* The sum of the controllers' replica counts. */
    uint32_t healthy;      /* The number of selected pods that are ready and not being deleted. */
    uint32_t uncontrolled; /* The number of selected pods that have no controller. */
    /* The problem found by the last reconciliation, or BUDGET_FINE. An Event is recorded only when a different one
     * appears. */
    enum budget_problem reported;
};

struct disruption {
    struct reconciler reconciler;
    struct map budgets; /* Maps a UID to its struct budget. */
    struct selector_index index;
    struct list_index controllers; /* The struct pod_controller of all budgets, by UID. */
    struct pod_finder finder;
    struct recorder *recorder;
    bool has_seen_targets; /* Some pod may have a DisruptionTarget condition that must be reset. */
};

/* --- stale_target.c --- */
void stale_target_queue(struct work_queue *q, const struct object *pod, uint64_t cause);
void stale_target_reconcile(struct reconciler *r, struct work_item *item);

/* --- disruption_index.c --- */
void disruption_pod_changed(struct disruption *c, const struct object *before, struct object *after,
                            uint64_t revision);
void disruption_budget_changed(struct disruption *c, const struct object *before,
                               struct object *after, uint64_t revision);
void disruption_clear(struct disruption *c);
/* Continues the search for the budget's pods. Returns false if the item has yielded. */
bool budget_find_pods(struct budget *b, struct work_item *item);
bool pod_is_healthy(const struct object *pod);
void budget_enqueue(struct budget *b, uint64_t revision);

/* --- disruption_scale.c --- */
/* Adds `sign`, which is 1 or -1, to the budget's pod count for the controller of this pod. */
void budget_count_controller(struct budget *b, const struct object *pod, int sign);
/* Forgets all controllers. It also initializes a new budget. */
void budget_reset_controllers(struct budget *b);
/* Queues the budgets whose pods the changed object controls. */
void disruption_controller_changed(struct disruption *c, const struct change *change);
/* Reads the controllers that have changed, as budget_scale requires. Returns false if the item has yielded. */
MUST_CHECK bool budget_read_controllers(struct budget *b, struct work_item *item);
/* Stores in `out` the total number of replicas that the controllers of the budget's pods want. Pods without a
 * controller add nothing. Returns false and fills `why` if the number cannot be determined. */
bool budget_scale(const struct budget *b, int64_t *out, struct error *why);

/* Writes the budget's status if it has changed, and records an Event for a new problem (disruption_status.c). */
void budget_write_status(struct budget *b, struct work_item *item);

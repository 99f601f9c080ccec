/* Inside the disruption controller, which writes for every PodDisruptionBudget how many of its pods
 * may be evicted.
 *
 * disruption_index.c counts the pods that each budget selects, disruption_scale.c finds how many
 * there should be, disruption_status.c writes the result; disruption.c is the reconciler. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_DISRUPTION_DISRUPTION_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_DISRUPTION_DISRUPTION_INTERNAL_H

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/selector_index.h"

/* What keeps a budget from protecting its pods as intended. An Event reports each when it begins. */
enum budget_problem { BUDGET_FINE, BUDGET_NO_PODS, BUDGET_UNMANAGED_PODS, BUDGET_SCALE_UNKNOWN };

struct budget { /* a PodDisruptionBudget and the pods that it selects */
    struct disruption *controller;
    istr ns;
    struct selector_index_entry entry;
    struct object *object; /* the world's version */
    struct selector *selector;
    struct map pods;              /* uid -> struct object */
    struct map controllers;       /* uid -> struct pod_controller: what controls these pods */
    uint32_t healthy;             /* pods that are ready and not being deleted */
    uint32_t uncontrolled;        /* pods without a controller */
    enum budget_problem reported; /* by the last Event */
};
struct pod_controller {
    struct uid uid;
    uint32_t pods;
};

struct disruption {
    struct reconciler reconciler;
    const struct kind *kind_budget;
    struct map budgets; /* uid -> struct budget */
    struct selector_index index;
    struct pod_finder finder;
    struct recorder *recorder;
};

/* disruption_index.c */
void disruption_pod_changed(struct disruption *c, const struct object *before, struct object *after,
                            uint64_t revision);
void disruption_budget_changed(struct disruption *c, const struct object *before,
                               struct object *after, uint64_t revision);
/* An object with spec.replicas, such as a ReplicaSet. */
void disruption_scale_changed(struct disruption *c, const struct object *before,
                              const struct object *after, uint64_t revision);
void disruption_clear(struct disruption *c);
/* Does not index the budget's pods yet. */
struct budget *budget_add(struct disruption *c, struct object *o);
bool pod_is_healthy(const struct object *pod);
void budget_enqueue(struct budget *b, uint64_t revision);

/* disruption_scale.c */
/* How many pods the controllers of the budget's pods want together. Pods without a controller
 * add nothing. Returns false if the number is unknown, and says why. */
bool budget_scale(const struct budget *b, int64_t *out, struct error *why);
bool budget_has_custom_controller(const struct budget *b);
bool kind_has_scale(const struct kind *kind);

/* disruption_status.c: writes the budget's status if it has changed. */
void budget_write_status(struct budget *b, struct work_item *item);

#endif

/* Determines on which nodes a pending pod's ResourceClaims allow it to run. An allocated claim has a node selector, and
 * for the other claims the node must have free devices. This code reads the world and runs on the core thread. */
#pragma once

#include "actors/scheduler/pods/class_resources.h"
#include "actors/scheduler/pods/pod_view.h"

/* The reasons for a node, in Kubernetes' wording. */
#define CLAIMS_UNALLOCATABLE "cannot allocate all claims"
#define CLAIM_UNAVAILABLE    "resourceclaim not available on the node"

/* One claim of a pod, however often the pod names it. */
struct claim_use {
    struct list link; /* Links the use into wanted_claim.users. */
    struct pod_devices *pod;
    struct wanted_claim *claim;
    struct str entry;         /* The name in spec.resourceClaims. It points into the pod's body. */
    struct buf node_selector; /* A copy of the allocation's node selector, if there is one. */
    bool needs_devices;       /* The claim is a part of the pod's `need`. */
    bool is_movable;          /* The allocation restricts the nodes, and nobody else uses it. */
    bool is_extended;         /* The claim is that for extended resources. */
    bool has_failed;          /* The binding conditions have failed or timed out. */
};

/* Why a pod's problem will probably go away within milliseconds. */
enum claim_delay { DELAY_NONE, DELAY_CREATION, DELAY_WRITE };

struct pod_devices {
    /* A copy of the pod's view, whose `devices` and `shape` include the claims. It owns its `extended`. */
    struct pod_view view;
    struct device_index *index;
    struct uid uid;
    struct doc *body;
    /* The reason why the pod cannot run on any node yet, or NULL. */
    char *problem;
    enum claim_delay delay;
    istr only_node; /* The node in view.only_node if a claim has named it, or NULL. */
    /* What a node without device plugins must provide. It is NULL if all claims are allocated, or one is unusable. */
    struct device_need *need;
    /* It is set while the pod's claim for extended resources depends on the node. That claim is not among `uses`
     * then. */
    struct class_resources *classes;
    uint32_t count;
    struct claim_use uses[];
};

struct device_source {
    struct world *world;
    struct device_index *index;
    int64_t now_s;
    bool moves_claims;        /* Movable claims count as unallocated. */
    bool has_class_resources; /* All masters know that DeviceClasses provide extended resources. */
    /* The claim for extended resources is the one that the pod's status names, if any, because the node is chosen. */
    bool is_settled;
};
/* Returns whether a DeviceClass provides one of the pod's extended resources. */
bool pod_has_class_resources(const struct device_source *from, const struct pod_view *view);
/* `view` must outlive the result. */
struct pod_devices *pod_devices_new(const struct device_source *from, const struct object *pod,
                                    const struct pod_view *view);
/* Returns what the pod needs on this node, or NULL if that is nothing. */
struct device_need *pod_devices_need_on(const struct pod_devices *d, struct device_node node);
/* Searches the node for the pod. If a selector fails there, that becomes the pod's problem. */
enum device_verdict pod_devices_try_selectors(struct pod_devices *d, struct device_node node);
void pod_devices_free(struct pod_devices *d); /* `d` may be NULL. */

static inline const char *devices_problem(const struct pod_view *pod)
{
    return pod->devices ? pod->devices->problem : NULL;
}
/* Returns whether the claim's status.reservedFor names anything but this pod. */
bool claim_has_other_consumers(const struct object *claim, const struct uid *pod);
bool claim_use_allows(const struct claim_use *use, const struct object *node);

/* A node that offers only later alternatives of `firstAvailable` has a cost, in the units of preferred affinity. */
enum { DEVICES_REJECT = -1, FALLBACK_COST = 100, DEVICES_COST_MAX = 7 * FALLBACK_COST };
/* Returns the node's cost. If the claims rule out the node, it returns DEVICES_REJECT and appends the reason to `why`,
 * which may be NULL. */
int devices_cost(const struct pod_devices *d, struct device_node node, struct buf *why);

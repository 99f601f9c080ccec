/* A pod view holds the parsed fields of a pod that the scheduler needs. It is computed once for each distinct body and
 * namespace, and cached in the body (`view` in doc.h), so ten thousand pods from one template are parsed only once.
 * Only the core thread may use it. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_POD_VIEW_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_POD_VIEW_H

#include "actors/scheduler/pods/host_ports.h"
#include "actors/scheduler/pods/pod_rules.h"
#include "actors/scheduler/pods/resources.h"

struct pod_volumes;

struct pod_view {
    istr ns;
    struct mp labels; /* The pod's labels, which point into the body. */
    /* The pod's affinity and spread rules about other pods, or NULL if it has none. */
    struct pod_rules *rules;
    /* A digest that is equal for pods with the same labels and rules (topology.h). */
    struct digest rule_group;
    struct resource_row requests;
    /* The name of a requested resource that does not fit in the RESOURCE_MAX columns, which makes the pod
     * unschedulable. `p` is NULL if there is none. */
    struct str unplaced;
    /* A digest of the requests, node selector, node affinity, tolerations and host ports, which determine where the pod
     * may run. */
    struct digest shape;
    struct mp selector;    /* spec.nodeSelector, pointing into the body. */
    struct mp affinity;    /* spec.affinity.nodeAffinity, pointing into the body. */
    struct mp tolerations; /* spec.tolerations, pointing into the body. */
    /* The only node that the node affinity can match, or NULL if the affinity does not name one. */
    istr only_node;
    struct host_ports ports;
    /* The pod has topologySpreadConstraints, which replace the default spreading. */
    bool spreads;
    /* A hash of the UID of the pod's controller, or 0 if it has none. Pods with the same owner are spread out. */
    uint64_t owner;
    int32_t priority;
    bool ours;     /* The pod's schedulerName selects this scheduler. */
    bool gated;    /* The pod has scheduling gates, so it must not be scheduled yet. */
    bool preempts; /* The pod may preempt pods of lower priority. */
    bool claims;   /* The pod uses PersistentVolumeClaims or inline CSI volumes. */
    /* The constraints that the pod's volumes place on its node. It is NULL if there are none, or if they have not been
     * looked up yet, because they depend on other objects in the pod's namespace. */
    const struct pod_volumes *volumes;
};
const struct pod_view *pod_view(struct resource_names *names, istr ns, struct doc *body);
/* Returns the view of a pod that is bound to a node. While the pod is being resized, its requests are the maximum of
 * the desired, allocated and actual values. Pods with the same body and equal requests get the same view. */
const struct pod_view *pod_view_on_node(struct resource_names *names, const struct object *pod);

#endif

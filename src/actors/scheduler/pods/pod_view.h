/* What the scheduler needs to know of a pod. Computed once for each distinct body in a namespace and
 * kept with it (doc.h: view), so that ten thousand pods of one template are parsed once. Core
 * thread. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_POD_VIEW_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_POD_VIEW_H

#include "actors/scheduler/pods/host_ports.h"
#include "actors/scheduler/pods/pod_rules.h"
#include "actors/scheduler/pods/resources.h"

struct pod_volumes;

struct pod_view {
    istr ns;
    struct mp labels;         /* points into the body */
    struct pod_rules *rules;  /* about other pods; NULL: none */
    struct digest rule_group; /* equal for pods that have the same labels and rules (topology.h) */
    struct resource_row requests;
    struct str unplaced; /* a resource beyond RESOURCE_MAX: the pod fits nowhere; p == NULL: none */
    struct digest shape; /* a digest of all that decides where the pod may run */
    struct mp selector;  /* spec.nodeSelector; this and the next two point into the body */
    struct mp affinity;  /* spec.affinity.nodeAffinity */
    struct mp tolerations; /* spec.tolerations */
    istr only_node;        /* the affinity allows at most this node; NULL: it names none */
    struct host_ports ports;
    bool
        spreads; /* it has topologySpreadConstraints: they take the place of the default spreading */
    uint64_t owner; /* a hash of the controller's uid: its pods are spread; 0: none */
    int32_t priority;
    bool ours;     /* its schedulerName is this scheduler's */
    bool gated;    /* it has scheduling gates: not yet */
    bool preempts; /* it may evict pods of lower priority */
    bool claims;   /* it uses PersistentVolumeClaims, or CSI drivers */
    /* Where their volumes are. NULL: anywhere, or not looked up yet, because that depends on the
     * pod's namespace */
    const struct pod_volumes *volumes;
};
const struct pod_view *pod_view(struct resource_names *names, istr ns, struct doc *body);
/* The view of a pod that has a node. While the pod is resized, its requests are the largest of the
 * desired, allocated and actual ones. Equal requests give the same view. */
const struct pod_view *pod_view_on_node(struct resource_names *names, const struct object *pod);

#endif

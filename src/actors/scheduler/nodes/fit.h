/* Checks whether a pod may run on a node. These checks correspond to the filter plugins of the Kubernetes scheduler.
 *
 * Checks that depend on the Node object are separate from checks that depend on the node's pods. The pods change with
 * every placement, while the Node object hardly ever changes. This code does no I/O. */
#pragma once

#include "actors/scheduler/nodes/node_table.h"
#include "actors/scheduler/pods/pod_devices.h"

/* Returns whether the node is ready or the pod tolerates an unready node, as pods that set up a node's network do. */
bool fit_ready(const struct node_row *row, const struct pod_view *p);
/* Returns whether the node exists, is ready and schedulable, has the pod's features, and is selected and tolerated by
 * the pod. The result changes only when the row's version does. */
bool fit_selects(const struct node_row *row, const struct pod_view *p);
/* Works like fit_selects, and also checks that the node can use the pod's volumes and ResourceClaims. */
bool fit_allowed(const struct node_row *row, const struct pod_view *p);
static inline struct device_node fit_device_node(const struct node_row *row)
{
    return (struct device_node){.name = row->name,
                                .object = row->object,
                                .version = row->version,
                                .offered = &row->extended_allocatable,
                                .lacking = row->lacking};
}
/* Returns the result of devices_cost, or 0 for a pod without ResourceClaims. The node must exist. */
static inline int fit_devices(const struct node_row *row, const struct pod_view *p, struct buf *why)
{
    if (!p->devices) return 0;
    return devices_cost(p->devices, fit_device_node(row), why);
}
/* Combines fit_allowed, fit_penalty and fit_devices. Returns UINT16_MAX if the pod is not allowed on the node. */
uint16_t fit_rank(const struct node_row *row, const struct pod_view *p);
/* fit_penalty scores a node by preferred node affinity and PreferNoSchedule taints, from 0 (best) to FIT_PENALTY_MAX
 * (worst). The score changes only when the row's version does. */
enum { FIT_PENALTY_MAX = 0xfffe, FIT_PENALTY_TAINT = 0x1000 /* The penalty per taint. */ };
uint32_t fit_penalty(const struct node_row *row, const struct pod_view *p);
/* Returns whether the node has a free pod slot, enough resources and free host ports for the pod. */
bool fit_room(const struct node_row *row, const struct pod_view *p);
/* Returns whether the node has too little of resource `i` left for the pod. */
static inline bool fit_short_of(const struct node_row *row, const struct pod_view *p, unsigned i)
{
    return p->requests.amount[i] > 0 &&
           p->requests.amount[i] + row->used.amount[i] > row->allocatable.amount[i];
}
/* Returns how much of an extended resource is free. The result is negative if the node is overcommitted. */
static inline __int128 fit_extended_left(const struct node_row *row, uint64_t id)
{
    return extended_get(&row->extended_allocatable, id) - extended_get(&row->extended_used, id);
}
/* Works like fit_short_of for the pod's extended resource `i`. */
static inline bool fit_short_of_extended(const struct node_row *row, const struct pod_view *p,
                                         uint32_t i)
{
    return p->extended.at[i].amount > fit_extended_left(row, p->extended.at[i].id) &&
           !extended_is_claimed(&p->extended.at[i], &row->extended_allocatable);
}

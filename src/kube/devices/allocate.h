/* Finds devices on one node for all claims of a pod:
 *
 *     struct device_outcome o = device_allocate(inv, demand, node);
 *     if (o.verdict == DEVICES_FIT) {
 *         device_allocation_write(inv, 0, &claim->id->uid, now_s, &out);   (for every claim first)
 *         device_inventory_occupy(inv, mp_read_buf(&out));
 *     }
 *
 * Like Kubernetes, it takes the first solution in the order of requests, subrequests, pools, slices and devices.
 * On a node that reaches many slices, it prefers a solution within the first of them. */
#pragma once

#include "kube/devices/demand.h"
#include "kube/devices/inventory.h"

enum device_verdict {
    DEVICES_FIT,
    /* Selectors have used up the steps of one call. Their results are kept, so a later call continues. Other calls and
     * changes may come in between. */
    DEVICES_UNFINISHED,
    /* These two verdicts hold for every node. */
    DEVICES_CLASS_MISSING,
    DEVICES_CLAIM_INVALID,
    /* A selector failed on a device of this node. That stops the pod, not only this node. */
    DEVICES_SELECTOR_FAILED,
    DEVICES_NO_MATCH,
    DEVICES_TOO_FEW,  /* Not enough devices match, even if all were free. */
    DEVICES_TOO_MANY, /* More devices match a request for all of them than a claim can hold. */
    DEVICES_IN_USE,
    DEVICES_TAINTED,
    DEVICES_NO_CAPACITY,
    DEVICES_NO_COUNTERS,
    DEVICES_POOL_INCOMPLETE,
    DEVICES_POOL_INVALID,
    DEVICES_CONSTRAINT,
    DEVICES_CONFLICT,    /* Each request has enough devices, but together they do not. */
    DEVICES_TOO_COMPLEX, /* The search reached its limit without an answer. */
    DEVICE_VERDICTS
};

struct device_outcome {
    enum device_verdict verdict;
    uint32_t claim; /* If the demand does not fit, the index of the claim that is to blame. */
    /* If it fits, the number of devices, and the sum of the positions of the chosen subrequests. Kubernetes prefers
     * nodes with a lower sum. */
    uint32_t devices, fallbacks;
};

/* Searches without occupying anything. A typical call takes a few microseconds. The longest takes about
 * 15 ms and one evaluation of a selector, so check the turn's budget between calls. */
struct device_outcome device_allocate(struct device_inventory *inv, struct device_demand *demand,
                                      const struct object *node);

/* The next two functions describe the last call of device_allocate. Its demand and node must still exist, and the
 * inventory must not have changed since. */

/* Appends the status.allocation of the claim with this index. Share IDs are derived from `uid` and `now_s`. */
void device_allocation_write(const struct device_inventory *inv, uint32_t claim,
                             const struct uid *uid, int64_t now_s, struct buf *out);
/* Appends why the demand does not fit, such as `request "gpu": all 8 matching devices are in use`. The text names
 * neither the claim nor the node, so that equal nodes give equal texts, unless a pool or one device is to blame. */
void device_allocation_explain(const struct device_inventory *inv, struct buf *out);

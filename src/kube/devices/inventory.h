/* The devices of a cluster for dynamic resource allocation: the ResourceSlices that publish them, the DeviceClasses
 * that select them, the DeviceTaintRules that taint them, and the allocations that occupy them. The owner reports
 * every change, in any order.
 *
 * An inventory belongs to one thread. It reads no clock and draws no random numbers, and what it allocates depends only
 * on its contents, not on the order in which they arrived. */
#pragma once

#include "proto/object/object.h"

struct device_inventory;

/* Reports that the devices of a node have changed, or those of any node if `node` is NULL. `may_help` is false if
 * devices were only occupied, so that nothing fits now that did not fit before. The callback must not call into the
 * inventory. */
typedef void device_change_fn(void *ctx, istr node, bool may_help);

/* `changed` may be NULL. */
struct device_inventory *device_inventory_new(device_change_fn *changed, void *ctx);
void device_inventory_free(struct device_inventory *inv);

/* These functions add or replace the object with this name, or remove it if `body` is NULL. The inventory copies
 * the spec. An unchanged spec is not reported as a change. */
void device_inventory_set_slice(struct device_inventory *inv, struct str name, struct doc *body);
void device_inventory_set_class(struct device_inventory *inv, struct str name, struct doc *body);
void device_inventory_set_rule(struct device_inventory *inv, struct str name, struct doc *body);

/* Marks the devices in a claim's status.allocation as occupied, until it is released with an equal value. Both calls
 * accept a missing value, and devices that no slice publishes. Calls are counted, so to replace an allocation in flight
 * with the committed one, occupy the new one and then release the old one. */
void device_inventory_occupy(struct device_inventory *inv, struct mp allocation);
void device_inventory_release(struct device_inventory *inv, struct mp allocation);

struct device_counts {
    uint32_t total;
    uint32_t free; /* The devices that are in no allocation. */
    /* The free devices, and those in use that allow multiple allocations. */
    uint32_t available;
};
/* Counts the devices that name this node, in complete pools. It takes one lookup, and a step for each of its slices.
 * `has_driver` selects the drivers to count, and is NULL for all. */
struct device_counts device_inventory_count(struct device_inventory *inv, istr node,
                                            bool (*has_driver)(struct str));
/* Returns whether any device has a node selector or is on all nodes. The counts do not include such devices. */
bool device_inventory_has_network_devices(const struct device_inventory *inv);

/* Returns the work done so far, in steps of about 10 ns. The count is deterministic, and is also added to the thread's
 * work (base/work.h). */
uint64_t device_inventory_steps(const struct device_inventory *inv);
/* Forgets the cached texts of selectors and their errors, which may come from deleted objects. Their results stay. */
void device_inventory_sweep(struct device_inventory *inv);

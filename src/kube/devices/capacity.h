/* The amounts of capacities and counters, and the request policies of devices that allow multiple allocations. */
#pragma once

#include "proto/codec/mp.h"

/* Returns a quantity in thousandths, or 0 if it is missing. */
int64_t device_amount(struct mp quantity);

struct device_share {
    int64_t amount;
    struct str like; /* A quantity with the kind of suffix that the amount is written with. */
};
/* Computes how much of a DeviceCapacity a request consumes. `requested` is a quantity, or is missing. Returns false if
 * the policy does not allow that much. */
bool device_capacity_share(struct mp capacity, struct mp requested, struct device_share *out);

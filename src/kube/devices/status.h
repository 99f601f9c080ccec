/* Relates what drivers report in a ResourceClaim's status.devices to its allocation. */
#pragma once

#include "proto/codec/mp.h"

/* Returns the index of the result that an item of status.devices describes, which is below 32, or -1. */
int device_status_find(struct mp allocation, struct mp status);

/* The health of a DRA driver's devices, as one of its plugins has reported it. A report is valid for a limited time, so
 * that a driver that hangs does not keep a device healthy. These functions do no I/O. */
#pragma once

#include "base/error.h"
#include "base/map.h"
#include "base/str.h"

enum { HEALTH_MESSAGE_MAX = 1024, HEALTH_DEFAULT_TIMEOUT_S = 30 };

struct device_health {
    const char *health; /* This is "Healthy", "Unhealthy" or "Unknown". */
    char message[HEALTH_MESSAGE_MAX + 1];
};

/* A zeroed table is empty. */
struct health_table {
    struct map devices;
};

/* Takes a message of NodeWatchResources, and returns false if it is not valid. Sets *changed if a device now has
 * another health or message. */
MUST_CHECK bool health_table_update(struct health_table *t, struct str response, uint64_t now_ms,
                                    bool *changed);
/* Drops the reports that are no longer valid at this time, and returns whether there were any. UINT64_MAX empties the
 * table and frees its memory. */
bool health_table_expire(struct health_table *t, uint64_t now_ms);
/* Returns false, and leaves *out unchanged, if the table has no report about the device. */
bool health_table_find(const struct health_table *t, const char *pool, const char *device,
                       struct device_health *out);

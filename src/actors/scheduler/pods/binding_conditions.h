/* Some devices must be attached or configured after their allocation. Their driver reports the outcome as conditions in
 * the claim's status.devices, and no pod is bound before that. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

enum { BINDING_TIMEOUT_S = 600 };
enum binding_state { BINDING_READY, BINDING_WAITS, BINDING_TIMED_OUT, BINDING_FAILED };

struct binding_progress {
    enum binding_state state;
    /* Unless all devices are ready, these strings name a device and its condition. They point into the allocation. */
    struct str device, condition;
};
/* `allocation` and `devices` are the fields of a claim's status, and may be missing. */
struct binding_progress binding_progress_of(struct mp allocation, struct mp devices, int64_t now_s);

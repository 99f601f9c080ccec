/* Delivers the unsent notices of `what-broke --watch` to the webhook, in order, and retries while it is down. */
#pragma once

#include "client/incidents/receiver.h"
#include "client/incidents/state.h"

struct notice_delivery {
    struct notice_receiver receiver;
    unsigned failures;   /* The number of consecutive failed attempts. */
    unsigned rejections; /* How often the receiver has rejected the oldest notice as invalid. */
    uint64_t retry_ms;   /* The monotonic time of the next attempt. */
};

/* Appends a notice to the unsent ones. If there are too many, the oldest are dropped with a warning. */
void delivery_queue(struct incident_state *s, struct str json);
/* Makes one attempt to send the oldest notice, if one is due. Returns true if it was removed from the state. */
bool delivery_step(struct notice_delivery *d, struct incident_state *s);

/* Opens connections for blocking clients on worker threads. One deadline covers everything that a call does, and a
 * descriptor can cancel the call early. */
#pragma once

#include "base/error.h"

#include <stdint.h>

/* The deadline and the cancellation descriptor of one blocking call. */
struct patience {
    uint64_t end_ms; /* The deadline on the monotonic clock, or 0 for none. */
    /* A descriptor that cancels the call when it becomes readable, or -1 for none. */
    int cancel;
};
/* Returns a deadline that is timeout_ms from now. A timeout_ms of 0 means no deadline, and a `cancel` of 0 means that
 * the call cannot be canceled. */
struct patience patience_of(unsigned timeout_ms, int cancel);

/* Waits until `fd` is ready for one of the poll(2) `events`, or until most_ms have passed. With an `fd` of -1 it only
 * sleeps, and a most_ms of -1 sets no limit. *ready receives the events that occurred, which may be none. Returns
 * E_TIMEOUT if the call's deadline has passed, and E_GONE if the call was canceled. */
int dial_wait(const struct patience *p, int fd, short events, int most_ms, short *ready,
              struct error *err);
/* Connects to the path of a Unix socket, or to an address such as "10.1.2.3:80" or "[fd00::1]:80", and stores a
 * non-blocking socket in *fd. Returns E_CLOSED, with the system's error text, if nothing listens there. */
int dial(const char *address, const struct patience *p, int *fd, struct error *err);

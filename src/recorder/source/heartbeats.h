/* Thins out versions of Leases and Nodes in which only a renewal or heartbeat time has changed. Such a version is held
 * back, and is recorded only if no other follows it soon. This code does no I/O. */
#pragma once

#include "recorder/changes/observation.h"

/* An object that never stops renewing is still recorded once per HEARTBEAT_EVERY_MS. */
enum { HEARTBEAT_QUIET_MS = 15 * 1000, HEARTBEAT_EVERY_MS = 10 * 60 * 1000 };

struct heartbeats {
    struct map objects; /* All of them have the same kind. */
    size_t held;
};

/* Returns true if the observation is not to be recorded now. It must see all observations of the kind, in order. */
bool heartbeats_hold(struct heartbeats *h, const struct observation *o, int64_t now_ms);
/* Appends a struct observation for each held version that no other has followed. The caller owns their objects. */
void heartbeats_release(struct heartbeats *h, int64_t now_ms, struct buf *out);
void heartbeats_free(struct heartbeats *h);

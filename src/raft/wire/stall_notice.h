/* A stall notice tells the other masters that the sender's core thread has been in one turn for a long time, and
 * whether they should wait for it. A watchdog thread sends it, because the core cannot. This code does no I/O.
 *
 * A notice only postpones timeouts. It acknowledges no entry and confirms no read, so safety does not depend on it. */
#pragma once

#include "base/buf.h"

enum {
    STALL_CULPRIT_TEXT = 96,
    /* Notices start when a turn has lasted this many heartbeats, and one follows in each further heartbeat. */
    STALL_FIRST_HEARTBEATS = 2,
    /* A turn that lasts this many election timeouts is taken for an endless loop. */
    STALL_LIMIT_ELECTIONS = 20,
};

struct stall_notice {
    char cluster[64];
    uint64_t member, term; /* The sender's ID and its current term. */
    bool leads;
    bool is_busy; /* The turn is making progress. Otherwise the sender hangs. */
    uint64_t turn_ms;
    char culprit[STALL_CULPRIT_TEXT]; /* The activity that holds the thread. */
};

void stall_notice_write(const struct stall_notice *n, struct buf *out);
/* Returns false if the frame is of another type or is damaged. */
MUST_CHECK bool stall_notice_read(struct str frame, struct stall_notice *out);

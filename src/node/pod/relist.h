/* Decides whether the runtime's lists may have changed since the agent last read them. An event is only a reason to
 * list: its content is never used, so a late, repeated or reordered one cannot mislead. This code does no I/O. */
#pragma once

#include <stdint.h>

/* The agent goes on listing for this long after an event or a new connection. A runtime may announce a change before
 * its lists show it, and does not say when a subscription has taken effect. */
enum { RELIST_AFTERMATH_MS = 10 * 1000 };

/* The state of the stream of the runtime's events. */
struct relist_stream {
    bool is_open;
    uint64_t news; /* The number of events and connections so far. */
};

struct relist {
    uint64_t news, news_ms; /* The latest `news`, and when it was first seen. */
    /* A listing has found an exit that no event announced. The caller sets this, and the next news clears it. */
    bool has_missed;
};

/* Returns whether the stream vouches that no container or sandbox has stopped. Call it before each possible listing. */
bool relist_is_quiet(struct relist *r, struct relist_stream stream, uint64_t now_ms);

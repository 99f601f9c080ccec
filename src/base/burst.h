/* Notices the end of a burst of writes, after which the caches that it has filled are not worth their memory. */
#pragma once

#include <stdint.h>

struct burst {          /* A zeroed burst is valid. */
    uint64_t ended_at;  /* The revision at which the last burst ended. */
    uint64_t looked_at; /* The revision at the last check. */
    uint64_t due_ms;
    bool is_busy; /* Writes were frequent at the last check. */
};

/* Returns true once for each burst, when writes have become rare. Call it regularly with the newest revision. */
static inline bool burst_has_ended(struct burst *b, uint64_t revision, uint64_t now_ms)
{
    enum { BURST_REVISIONS = 8192, CALM_REVISIONS = 200, CALM_MS = 2000 };
    if (now_ms < b->due_ms) return false;
    bool is_busy = revision - b->looked_at >= CALM_REVISIONS;
    bool has_ended = !is_busy && revision - b->ended_at >= BURST_REVISIONS;
    *b = (struct burst){has_ended ? revision : b->ended_at, revision, now_ms + CALM_MS, is_busy};
    return has_ended;
}

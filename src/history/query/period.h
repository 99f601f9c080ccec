/* Reads the log between two points in time: the state at the start of the period, and the events within it. Any thread
 * may use it. */
#pragma once

#include "actors/objects/world/world.h"
#include "history/index/past_log.h"

struct period {
    struct past_log log;
    /* The revision of the starting state, and the last revision in the period. */
    uint64_t before, last;
    int64_t from_ms, until_ms;
    /* Whether the period starts later than requested, because older history was dropped. */
    bool cut;
};

/* Resolves `since` and `until`, whose syntax is described in proto/scalar/moment.h. A NULL `until` means now. A NULL
 * `since` means the same as `until`, which gives a period without events. `left` is the client's disconnect flag, as in
 * struct past_log. */
int period_find(struct period *p, struct store *s, const char *since, const char *until,
                int64_t now_ms, const atomic_bool *left, struct error *err);
/* Returns the Unix time of a revision or a point in time, or `otherwise` if it is NULL or cannot be resolved. */
int64_t period_moment_ms(struct store *s, const char *moment, int64_t now_ms, int64_t otherwise);
/* Rebuilds the state at the start of the period. The caller owns the returned world. Returns E_GONE if
 * the state depends on entries of which no copy is left. */
int period_state(const struct period *p, struct world **out, struct error *err);
/* Works like period_state, but computes such a state without those entries, and then sets *is_doubtful. */
int period_state_across_loss(const struct period *p, struct world **out, bool *is_doubtful,
                             struct error *err);
/* Reads the period's events with the callbacks of entry_find. Every transaction passed to `fn` includes its caller
 * document. Returns E_CORRUPT if an entry is damaged, and E_GONE if one is lost. */
MUST_CHECK int period_read(const struct period *p, entry_wants_fn *wants, entry_event_fn *fn,
                           void *ctx, struct error *err);

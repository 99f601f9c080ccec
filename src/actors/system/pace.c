#include "actors/system/pace.h"

#include "actors/system/system_internal.h"

/* Writes also drain the lower half of the bucket, so that a lasting load does not flip between busy and quiet. */
bool pace_is_busy(struct system *s, uint64_t now_ms)
{
    return rate_limit_available(&s->own_writes, now_ms) < PACE_BUSY_BURST;
}

uint64_t pace_next_write(struct system *s, uint64_t *rested_ms, uint32_t interval_ms,
                         uint64_t now_ms)
{
    if (!interval_ms || pace_is_busy(s, now_ms)) return now_ms + interval_ms;
    *rested_ms = (*rested_ms > now_ms ? *rested_ms : now_ms) + interval_ms;
    uint64_t lead_ms = (uint64_t)(PACE_OBJECT_BURST - 1) * interval_ms;
    if (*rested_ms <= now_ms + lead_ms) return now_ms;
    if (*rested_ms > now_ms + lead_ms + interval_ms) *rested_ms = now_ms + lead_ms + interval_ms;
    return *rested_ms - lead_ms;
}

bool pace_holds(struct system *s, uint64_t *until_ms, uint64_t now_ms)
{
    if (!pace_is_busy(s, now_ms)) return false;
    if (!*until_ms) *until_ms = now_ms + PACE_HOLD_MS;
    return now_ms < *until_ms;
}

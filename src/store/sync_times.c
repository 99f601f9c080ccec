#include "store/store_internal.h"

#include "base/clock.h"

void sync_times_add(struct store *s, uint64_t began_us, uint64_t syncs)
{
    if (s->no_sync) return;
    const uint64_t ms = (clock_now_us() - began_us) / 1000 / syncs;
    s->sync_ms[s->sync_count++ % SYNC_SAMPLES] = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

struct sync_times store_sync_times(const struct store *s)
{
    const uint64_t count = s->sync_count;
    uint32_t sorted[SYNC_SAMPLES] = {0};
    for (size_t i = 0; i < SYNC_SAMPLES; i++) {
        const uint32_t ms = s->sync_ms[i];
        size_t at = i;
        for (; at && sorted[at - 1] > ms; at--) sorted[at] = sorted[at - 1];
        sorted[at] = ms;
    }
    return (struct sync_times){.count = count,
                               .latest_ms = s->sync_ms[(count + SYNC_SAMPLES - 1) % SYNC_SAMPLES],
                               .median_ms = sorted[SYNC_SAMPLES / 2]};
}

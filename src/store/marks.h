/* Counters for the store's rare code paths, which handle damage, a full disk or a crash. The simulation must reach each
 * of them. The counters are per process, not per store, and any thread may use them. Do not add one to a path that
 * every commit takes. */
#pragma once

#include <stdint.h>

/* clang-format off */
#define STORE_MARKS(X) \
    X(slot_replaced) X(slot_write_finished) X(slots_lost) X(past_replaced) X(past_lost) \
    X(leftover_swept) X(reset_finished) X(segment_rolled) X(segment_cut) X(pages_damaged) \
    X(record_damaged) X(log_shortened) X(append_full) X(write_failed) X(ballast_released) \
    X(ballast_refilled) X(keyframe_damaged) X(keyframe_full) X(backfill_noted) X(scrub_segment) \
    X(scrub_keyframe) X(scrub_gave_way) X(beginning_dropped) X(segment_compressed) \
    X(keyframe_compressed) X(segment_salvaged) X(segment_patched) X(end_damaged) X(newest_abandoned) \
    X(wal_recovered) X(wal_torn)
/* clang-format on */

enum store_mark {
#define X(name) STORE_MARK_##name,
    STORE_MARKS(X)
#undef X
        STORE_MARK_COUNT
};

void store_mark(enum store_mark which);
uint64_t store_marked(enum store_mark which);

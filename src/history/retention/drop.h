/* Carries out a drop (proto/log/past_drop.h) on the files of one master, and checks the result. Each step leaves a
 * directory from which the master starts, so it can end at any moment and begin again:
 *
 *   1. The new base keyframe is written.
 *   2. Older keyframes go; the base before is the last of them.
 *   3. The log begins behind the new base.
 *
 * Blocks for long; any thread, and not beside an erasure. */
#ifndef LOGSHIP_HISTORY_RETENTION_DROP_H
#define LOGSHIP_HISTORY_RETENTION_DROP_H

#include "proto/log/past_drop.h"
#include "store/store.h"

enum { DROP_BASE_LOST = E_EXISTS };

/* The log has the event, whose revision is drop->decided. erasures: the revisions of all, ascending. E_BUSY: entries
 * that go are in the newest segment (store_roll). E_FULL: there is no space for the keyframe, or for the rest of a
 * segment. E_CORRUPT: a file is damaged. DROP_BASE_LOST: its base keyframe is gone, so more is dropped already. */
int drop_carry_out(struct store *s, const struct past_drop *drop, const uint64_t *erasures,
                   size_t count, struct error *err);

/* For `logship verify`: reports which past is not kept. E_CORRUPT: the log has not decided on that base keyframe. */
int drop_check(struct store *s, store_report_fn *report, void *ctx, struct error *err);

#endif

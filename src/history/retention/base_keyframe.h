/* Writes the keyframe that takes the place of the entries which a drop names. Blocks for long; any thread. */
#ifndef LOGSHIP_HISTORY_RETENTION_BASE_KEYFRAME_H
#define LOGSHIP_HISTORY_RETENTION_BASE_KEYFRAME_H

#include "proto/log/past_drop.h"
#include "store/store.h"

/* `last`: the last entry that goes. E_CORRUPT: damage, or the log leads to another state than the drop names.
 * E_FULL: the keyframe does not fit, or would leave no room to cut the log behind `last`; nothing was written. */
int base_keyframe_write(struct store *s, const struct past_drop *drop, uint64_t last,
                        struct error *err);

/* The same without writing. Completes the drop: its state, and rules that leave out the oldest changes which have no
 * room in its kept_bytes. `bytes` (may be NULL): the size of the state, plus the kept changes if kept_bytes is set. */
int base_keyframe_measure(struct store *s, struct past_drop *drop, uint64_t last, uint64_t *bytes,
                          struct error *err);

#endif

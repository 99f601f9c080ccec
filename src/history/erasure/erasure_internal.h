/* Declarations shared by the files in history/erasure. */
#pragma once

#include "history/erasure/recorded.h"

/* Applies the erasures to the state in all keyframes that are older than them, and to the changes that base keyframes
 * retain. Keyframes before the revision `first` are left alone. It is defined in erase_keyframes.c. */
int erase_in_keyframes(struct store *s, uint64_t first, const struct recorded_erasure *erasures,
                       size_t count, struct error *err);

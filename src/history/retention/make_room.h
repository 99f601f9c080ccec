/* Frees space on a nearly full disk without losing any history. Keyframes only save time, so one besides the base is
 * enough, and after deletions a new keyframe is smaller than the old one. It blocks for a long time. Any thread may
 * call it, but not while an erasure or a drop is running. */
#pragma once

#include "store/store.h"

/* Deletes all keyframes except the base and the newest, and replaces the newest with one at `revision` if that is much
 * smaller. `revision` and `index` identify the end of a committed entry that is in the log. */
int make_room(struct store *s, uint64_t revision, uint64_t index, struct error *err);

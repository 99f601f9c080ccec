/* What a master whose disk is nearly full can free without losing any of its past: keyframes only save time, so one is
 * enough beside the base, and after deletions a new one is smaller. Blocks for long; any thread, and not beside an
 * erasure or a drop. */
#ifndef LOGSHIP_HISTORY_RETENTION_MAKE_ROOM_H
#define LOGSHIP_HISTORY_RETENTION_MAKE_ROOM_H

#include "store/store.h"

/* revision, index: the end of an entry that is committed and in the log. */
int make_room(struct store *s, uint64_t revision, uint64_t index, struct error *err);

#endif

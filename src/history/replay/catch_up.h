/* Before a master starts whose log goes far beyond its newest usable keyframe: writes one at the last
 * committed entry. The quorum would load all these entries into memory and fold them one by one; a replay
 * streams them, on two threads. */
#ifndef LOGSHIP_HISTORY_REPLAY_CATCH_UP_H
#define LOGSHIP_HISTORY_REPLAY_CATCH_UP_H

#include "store/store.h"

struct world;

enum { CATCH_UP_EVENTS = 50000 };

/* Does nothing for fewer than `events`, or if writing the state would take longer than it saves. *out: the state of
 * the new keyframe, so that it need not be loaded, or NULL. After a failure the master can start all the same. */
int keyframe_catch_up(struct store *s, uint64_t events, struct world **out, struct error *err);

#endif

/* Speeds up the start of a master whose log extends far beyond its newest usable keyframe, by first writing a keyframe
 * at the last committed entry. Otherwise the Raft layer would load all those entries into memory and fold them one by
 * one, whereas a replay streams them on two threads. */
#pragma once

#include "store/store.h"

struct world;

enum { CATCH_UP_EVENTS = 50000 };

/* Writes the keyframe, unless fewer than `events` events follow the newest one, or writing the state would take longer
 * than it saves. Sets *out to the state of the new keyframe, so that it need not be loaded again, or to NULL. The
 * master can still start after a failure. */
int keyframe_catch_up(struct store *s, uint64_t events, struct world **out, struct error *err);

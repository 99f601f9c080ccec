/* Folds a long log quickly by leaving out what later events make needless: all events of objects that are gone, and
 * bodies and statuses that were replaced. The log is read twice: first the survey sees every entry, then the world
 * folds the few that are left. It ends in the same state as after a fold of all; the states between are none that the
 * cluster ever had. Pure.
 *
 * Only the documents of folded events are checked, and no callers: checksums and the hash chain protect the rest.
 *
 * Memory: some 200 bytes for each object that exists, and a bit for each event and entry. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_FAST_REPLAY_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_FAST_REPLAY_H

#include "actors/objects/world/entry_summary.h"
#include "actors/objects/world/selected_events.h"
#include "actors/objects/world/world.h"

struct fast_replay;

/* The world has no subscribers, and nobody looks at it until fast_replay_end. After an error it can only be freed. */
struct fast_replay *fast_replay_begin(struct world *w);
/* Each entry behind the world's, in order; frees it. */
int fast_replay_scan(struct fast_replay *s, uint64_t index, struct entry_summary *entry,
                     struct error *err);
void fast_replay_plan(struct fast_replay *s); /* after the last one */
/* The first entry from this index on that has to be folded; 0: none. Any thread, while the entries are folded. */
uint64_t fast_replay_next_needed(const struct fast_replay *s, uint64_t index);
/* What has to be folded of such an entry. Any thread, too. */
int fast_replay_select(const struct fast_replay *s, struct selected_events **out, struct str entry,
                       struct error *err);
void fast_replay_fold(struct fast_replay *s,
                      struct selected_events *entry); /* each of these, in order; frees it */
void fast_replay_end(struct fast_replay *s);          /* frees it */

#endif

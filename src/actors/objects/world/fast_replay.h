/* Fast replay folds a long log quickly by skipping events that later ones make irrelevant: all events of objects that
 * were removed, and bodies and statuses that were replaced. The log is read twice. The first pass scans every entry,
 * and the second pass folds the few events that are still needed. The final state is the same as after folding
 * everything, but the intermediate states never existed in the cluster. This code does no I/O.
 *
 * Only the documents of folded events are validated, and caller records are not validated at all. Checksums and the
 * hash chain protect the rest.
 *
 * A version on which a delta is based is never skipped.
 *
 * It needs about 200 bytes of memory for each existing object, plus one bit for each event and each entry. */
#pragma once

#include "actors/objects/world/entry_summary.h"
#include "actors/objects/world/selected_events.h"
#include "actors/objects/world/world.h"

struct fast_replay;

/* Starts a fast replay into a world that has no subscribers. The world must not be read until fast_replay_end. After an
 * error, the world can only be freed. */
struct fast_replay *fast_replay_begin(struct world *w);
/* Scans one entry summary and frees it. Call it in order for every entry after the last one that the world has
 * folded. */
int fast_replay_scan(struct fast_replay *s, uint64_t index, struct entry_summary *entry,
                     struct error *err);
/* Determines which events must be folded. Call it after the last entry has been scanned. */
void fast_replay_plan(struct fast_replay *s);
/* Returns the index of the first entry at or after `index` that must be folded, or 0 if there is none. Any thread may
 * call it, even while entries are being folded. */
uint64_t fast_replay_next_needed(const struct fast_replay *s, uint64_t index);
/* Decodes the events that must be folded from an entry that fast_replay_next_needed has returned. Any thread may call
 * it. */
int fast_replay_select(const struct fast_replay *s, struct selected_events **out, struct str entry,
                       struct error *err);
/* Folds one result of fast_replay_select and frees it. The results must be passed in log order. */
MUST_CHECK int fast_replay_fold(struct fast_replay *s, struct selected_events *entry,
                                struct error *err);
void fast_replay_end(struct fast_replay *s); /* Completes the world and frees the replay. */

/* Turns a standby master into a voter of the branch that names it as a founder.
 *
 * A branch begins with its founding entries, directly after the fork: an entry that skips revisions if the branch comes
 * from a promotion, and the list of its founders. Every founder derives them from the view alone, so all have the same
 * log without asking each other, and these bytes must never change between versions. A founder takes part in Raft only
 * once it has those entries on its disk. The branch therefore gets a leader only when a majority of the founders has
 * the whole log up to the fork. */
#pragma once

#include "history/sites/site_file.h"
#include "store/store.h"

/* Returns whether the standby master is a founder of the current branch and its log, which ends at `last_index`, has
 * reached the fork. */
bool site_founding_is_due(const struct site_file *f, uint64_t last_index);
/* Completes the log, writes the files that Raft needs, and finally saves `f` as that of a voter. Nothing else may use
 * the store. It can be repeated after a crash. */
int site_found(struct store *s, const char *dir, struct site_file *f, struct error *err);

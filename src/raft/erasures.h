/* What the application tells the quorum about erasures of values in a log that has deltas (snapshot/horizon.h). */
#pragma once

#include "base/error.h"

#include <stdint.h>

struct quorum;

/* This must succeed before an erasure at or before the applied entry `index` changes any file. The entries that it
 * changes must have been passed to quorum_forget_entries. */
MUST_CHECK int quorum_begin_erasures(struct quorum *q, uint64_t index, struct error *err);
/* Reports that the files reflect all erasures up to the entry `index`. */
void quorum_set_erased(struct quorum *q, uint64_t index);
/* Returns whether another master accepts no entries from this one until it has carried out an erasure. */
bool quorum_erasure_is_awaited(const struct quorum *q);

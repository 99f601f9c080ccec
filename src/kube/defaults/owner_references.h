/* Removes the repetitions from a list of owner references. */
#pragma once

#include "proto/codec/mp.h"

/* If the list repeats a reference, appends it without the repetitions and returns true. Unless `uids` is NULL, it gets
 * the UIDs of the dropped references, separated by commas. */
bool owner_references_deduplicate(struct mp list, struct buf *out, struct buf *uids);

/* Merges two edits of the same value, as `git merge` does for files: text by line, lists by element, and maps by key.
 * It needs no schema, and is meant for the values that a schema treats as one field. These functions do no I/O.
 *
 * Unlike Git, it merges edits of adjacent lines, and elements that both sides added to a list at the same position. */
#pragma once

#include "proto/codec/mp.h"

/* `ours` and `theirs` are both edits of `base`. Any of them may be MP_END. */
struct three_way {
    struct mp base, ours, theirs;
};

/* Appends the value that has both edits, or nothing if that value is missing. Returns false, and appends nothing, if
 * the edits conflict. */
bool three_way_merge(struct three_way v, struct buf *out);
/* Works like three_way_merge for text that is encoded in Base64, such as a file in a Secret. */
bool three_way_merge_base64(struct three_way v, struct buf *out);

/* Returns whether the value is a text with a line break. */
bool value_has_lines(struct mp value);
/* Returns the percentage of fields that are equal in two maps, or 0 if either value is not a map. */
unsigned values_likeness(struct mp a, struct mp b);

/* Finds the parts of one change that make sense only together, so that an undo reverts all of them or none. These
 * functions do no I/O.
 *
 * A renamed container is one removed and one added element, and reverting only the removal would leave both. Parts are
 * tied in the same way if one takes the other's place, like a probe's `httpGet` and `tcpSocket`, or if one refers to
 * the other by name, like a volume and its mount. */
#pragma once

#include "history/versions/members.h"

/* A member (members.h) that the change added, removed, or replaced as a whole. */
struct half {
    struct str path, key;
    struct mp before, after, now;
    /* If the part must not be reverted, this is the tied part that others have changed since. */
    const struct half *held_by;
    /* If others have edited a renamed member, it gets its old name back and keeps their edits. This is then set in the
     * added half, and points to the removed one, whose `restored` is the value to put in the added one's place. */
    const struct half *renamed_from;
    struct mp restored;

    /* The index of a tied part. Following it leads to the same part for the whole group. */
    size_t group;
    /* Whether others have changed the part in a way that keeps it from being reverted. */
    bool disturbed;
};

struct halves {
    struct half *items;
    size_t count, ties;
    /* Maps the path of each part that is held or renamed to the part, and each path above it to this struct. */
    struct map by_path;
    struct arena *memory;
};

/* Examines the change from `before` to `after`. `now` is the current version, and `type` the schema or NULL. The
 * results point into the documents. */
void halves_find(struct halves *h, const struct type *type, struct mp before, struct mp after,
                 struct mp now);
/* Returns the part with this path if it is held or renamed, and NULL otherwise. */
const struct half *halves_at(const struct halves *h, struct str path);
/* Returns whether a part at or below this path is held or renamed. */
bool halves_within(const struct halves *h, struct str path);
void halves_free(struct halves *h);

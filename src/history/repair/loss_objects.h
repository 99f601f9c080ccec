/* The set of objects that lost entries are known to have changed, and its file (loss.h). */
#pragma once

#include "proto/log/event.h"
#include "store/repair.h"

struct world;

struct lost_objects {
    struct buf lines;
    bool is_changed;
};

/* A file that cannot be read counts as empty. */
void lost_objects_load(struct lost_objects *l, struct store *s);
/* Saves the set if it has changed, and frees it. A failure is only logged, because it must not prevent a repair. */
void lost_objects_close(struct lost_objects *l, struct store *s);
void lost_objects_add(struct lost_objects *l, uint64_t index, const struct kind *kind,
                      struct str ns, struct str name);
/* Adds the objects that the damaged bytes of these entries name. `before` is the state before the entries, or NULL. A
 * name may itself be damaged, so a change is skipped if `before` lacks its object or, for a creation, its namespace. */
void lost_objects_add_damaged(struct lost_objects *l, struct store *s, struct log_range entries,
                              struct world *before);
/* These two functions record and test that the keyframe after this entry has been compared. */
void lost_objects_mark_compared(struct lost_objects *l, uint64_t index);
bool lost_objects_are_compared(const struct lost_objects *l, uint64_t index);
/* Appends the distinct objects of these entries, each followed by a newline, and returns their number. */
size_t lost_objects_list(const struct lost_objects *l, const struct log_range *holes, size_t count,
                         struct buf *out);

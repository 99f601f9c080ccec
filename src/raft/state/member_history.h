/* Tracks the member lists in this master's log: the one in effect at the last applied entry, and all later ones. Raft
 * uses the last list in the log, committed or not. If that list's entry is truncated, the previous list takes effect
 * again. These functions do no I/O. */
#pragma once

#include "raft/wire/member_list.h"

struct member_history {
    struct member_list *lists; /* The lists, in the order of their log indexes. */
    unsigned count;            /* The number of lists, which is 0 if the log has none. */
};

/* Returns the last list at or before `index`, or NULL if there is none. */
const struct member_list *member_history_at(const struct member_history *h, uint64_t index);
static inline const struct member_list *member_history_last(const struct member_history *h)
{
    return h->count ? &h->lists[h->count - 1] : NULL;
}
/* Records a list that was appended to the log. */
void member_history_push(struct member_history *h, const struct member_list *l);
/* Removes the lists at index `from` and later, whose entries were truncated. */
void member_history_cut(struct member_history *h, uint64_t from);
/* Removes the lists that are older than the one in effect at the applied `index`. */
void member_history_applied(struct member_history *h, uint64_t index);
void member_history_free(struct member_history *h);

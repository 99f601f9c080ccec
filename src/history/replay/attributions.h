/* Shows the changes of a recording with the users that audit records named later.
 *
 * The log is a hash chain, so a change is never rewritten. Instead, an Attributed event follows, at any distance. The
 * transaction of that event has the real user, caller and request ID, and its cause is the revision of the change. Its
 * body is {cause}, which is the cause that the change keeps, if any. The newest attribution of a change wins.
 *
 * Only the positions of the attributions stay in memory, at less than one byte per revision. They are found by reading
 * the log from the oldest requested change to the end. Only one thread may use a struct attributions. */
#pragma once

#include "history/replay/log_documents.h"
#include "proto/log/event.h"
#include "store/store.h"

struct attributions {                /* A zeroed struct is ready for use. */
    bool is_ordinary;                /* The log is known not to be a recording. */
    struct attribution_table *table; /* This is NULL until the log is known to be a recording. */
};
void attributions_clear(struct attributions *a);

/* Works like log_documents_read, but replaces the transactions of attributed changes. The
 * callbacks may call it again. Attributed events are delivered too, with their own transactions. */
MUST_CHECK int attributions_read_entry(struct attributions *a, struct log_documents *documents,
                                       struct store *s, const struct record *r,
                                       entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                                       struct error *err);
/* Does a part of the search that reading this entry needs, for a thread that must not block for long. It reads at most
 * `entries` older entries, and returns whether work is left. `r` may be NULL for the oldest entry. */
bool attributions_prepare(struct attributions *a, struct store *s, const struct record *r,
                          unsigned entries);

/* Adds an event to the entry that gives `txn` to the change at `revision`. `object` has the kind and the names. */
void attribution_write(struct entry_writer *w, uint64_t revision, const struct event *object,
                       const struct txn *txn);

/* Reads the log ahead of a replay: a thread of its own reads the records, checks them and opens their
 * entries, which takes about as long as folding them. */
#ifndef LOGSHIP_MASTER_HISTORY_READ_AHEAD_H
#define LOGSHIP_MASTER_HISTORY_READ_AHEAD_H

#include "proto/log/event.h"
#include "store/store.h"

struct read_ahead;

/* The next record; its payload stays until the next call. Called on the thread until it fails. */
typedef int read_ahead_source(void *ctx, struct record *out, struct error *err);

/* entry_open, or entry_open_outline. */
typedef int read_ahead_opener(struct opened_entry **out, struct str bytes, struct error *err);

struct read_ahead *read_ahead_start(read_ahead_source *next, void *ctx, read_ahead_opener *opener);
/* The next entry, which the caller closes before the next call. What the source returned at its end comes
 * behind the last entry. */
int read_ahead_next(struct read_ahead *a, uint64_t *index, struct opened_entry **out,
                    struct error *err);
void read_ahead_stop(struct read_ahead *a); /* the source is not called any more */

#endif

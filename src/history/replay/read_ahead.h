/* Reads the log ahead of a replay: a thread of its own reads the records and checks them. Their entries
 * are opened by that thread while it is ahead, and else by the one that waits for them, so that both have work.
 * Pieces of a keyframe are read in the same way, as records with index 0. */
#ifndef LOGSHIP_HISTORY_REPLAY_READ_AHEAD_H
#define LOGSHIP_HISTORY_REPLAY_READ_AHEAD_H

#include "store/store.h"

struct read_ahead;

/* The next record; its payload stays until the next call. Called on the thread until it fails. */
typedef int read_ahead_source(void *ctx, struct record *out, struct error *err);

/* Decodes a record's payload, on either thread. The bytes stay valid until the result is closed. */
struct read_ahead_opener {
    int (*open)(void *ctx, void **out, struct str bytes,
                struct error *err); /* ctx: the source's, to be read only */
    void (*close)(void *entry);
};

struct read_ahead *read_ahead_start(read_ahead_source *next, void *ctx,
                                    const struct read_ahead_opener *opener);
/* The next entry, which the caller closes before the next call. What the source returned at its end comes
 * behind the last entry. */
int read_ahead_next(struct read_ahead *a, uint64_t *index, void **out, struct error *err);
void read_ahead_stop(struct read_ahead *a); /* the source is not called any more */

#endif

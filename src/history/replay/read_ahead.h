/* Reads the log ahead of a replay. A dedicated thread reads and verifies the records. That thread also decodes them
 * while it is ahead, and otherwise the consuming thread does, so that both stay busy. The pieces of a keyframe are read
 * in the same way, as records with index 0. */
#pragma once

#include "store/store.h"

struct read_ahead;

/* Returns the next record, whose payload must stay valid until the next call. The read-ahead thread calls this function
 * until it fails. */
typedef int read_ahead_source(void *ctx, struct record *out, struct error *err);

/* Decodes a record's payload, on either thread. The bytes stay valid until the result is closed. */
struct read_ahead_opener {
    /* `ctx` is the source's context, and must not be modified. */
    int (*open)(void *ctx, void **out, struct str bytes, struct error *err);
    void (*close)(void *entry);
};

struct read_ahead *read_ahead_start(read_ahead_source *next, void *ctx,
                                    const struct read_ahead_opener *opener);
/* Returns the next decoded entry, which the caller closes before the next call. After the last entry, it returns the
 * error with which the source ended. */
MUST_CHECK int read_ahead_next(struct read_ahead *a, uint64_t *index, void **out,
                               struct error *err);
/* Stops and frees the reader. The source is not called afterward. */
void read_ahead_stop(struct read_ahead *a);

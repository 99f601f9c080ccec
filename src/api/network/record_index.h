/* An index that holds the latest network record (kube/network/network_record.h) of each object that nodes need, ordered
 * by the revision of its last change. A reader that is up to date as of some revision receives each object that has
 * changed since then exactly once, however often it changed. Slow readers therefore cost no memory.
 *
 * A deleted object leaves a tombstone, which is a record without a body. When there are many tombstones, the oldest are
 * dropped, and readers that have not seen them must start from scratch. The index does no I/O. */
#pragma once

#include "base/map.h"
#include "base/tree.h"
#include "proto/object/object.h"

struct record_index {
    struct map by_object;
    struct tree by_revision;
    uint64_t revision; /* The index reflects every change up to this revision. */
    /* The index has a tombstone for every object that was deleted after this revision. */
    uint64_t since;
    uint64_t forgotten; /* The revision of the last tombstone that was dropped. */
    size_t gone;        /* The number of tombstones. */
    struct buf scratch;
};

void record_index_init(struct record_index *x);
void record_index_free(struct record_index *x);

/* These two functions fill an empty index. Call record_index_load for each object, and then record_index_loaded with
 * the revision at which the objects were read. */
void record_index_load(struct record_index *x, const struct object *o);
void record_index_loaded(struct record_index *x, uint64_t revision);
/* Applies a change that is newer than x->revision. `after` is NULL if the object was deleted. Returns false if the
 * object's record stays the same, so that nodes need no update. */
bool record_index_change(struct record_index *x, const struct ident *id, const struct object *after,
                         uint64_t revision);
void record_index_advance(struct record_index *x, uint64_t revision);

/* These two functions add tombstones for objects that were deleted before the index was loaded. Call
 * record_index_add_earlier for each change after the revision `from` up to x->since. Then call
 * record_index_earlier_done, which moves x->since back to `from`, but not past a tombstone that was dropped in the
 * meantime. */
void record_index_add_earlier(struct record_index *x, const struct ident *id, uint64_t revision);
void record_index_earlier_done(struct record_index *x, uint64_t from);

/* The position of a reader. A reader that starts from scratch is {x->revision, 0}; one that resumes is {0, its
 * revision}. */
struct record_reader {
    /* The reader never saw the objects that were deleted up to this revision, so their tombstones are skipped. */
    uint64_t unborn;
    uint64_t at; /* The reader has received all changes up to this revision. */
};
/* Returns whether the index lacks tombstones that the reader still needs. */
bool record_index_reader_is_stale(const struct record_index *x, const struct record_reader *r);
/* Appends the reader's next records to `out`, up to about `limit` bytes. Returns true if no records remain. */
MUST_CHECK bool record_index_read(const struct record_index *x, struct record_reader *r,
                                  size_t limit, struct buf *out);

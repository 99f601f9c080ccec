/* The newest record of each object that nodes have to know (kube/network/network_record.h), in the
 * order of their last changes. A reader who has everything up to some revision gets each object that
 * has changed since once, however often it changed; so slow readers cost no memory.
 *
 * Objects that have gone leave a record without body. The oldest of these are forgotten when there
 * are many: readers from before that have to begin anew. Pure. */
#ifndef LOGSHIP_API_NETWORK_RECORD_INDEX_H
#define LOGSHIP_API_NETWORK_RECORD_INDEX_H

#include "base/map.h"
#include "base/tree.h"
#include "proto/object/object.h"

struct record_index {
    struct map by_object;
    struct tree by_revision;
    uint64_t revision;  /* every change up to it is in here */
    uint64_t since;     /* all objects that have gone after this revision are known */
    uint64_t forgotten; /* the last that was forgotten went at this revision */
    size_t gone;        /* records without body */
    struct buf scratch;
};

void record_index_init(struct record_index *x);
void record_index_free(struct record_index *x);

/* Fills an empty index: each object, and then the revision at which they were like this. */
void record_index_load(struct record_index *x, const struct object *o);
void record_index_loaded(struct record_index *x, uint64_t revision);
/* A change after x->revision; `after` NULL: the object has gone. False: it is none for nodes, whose
 * record would be the same. */
bool record_index_change(struct record_index *x, const struct ident *id, const struct object *after,
                         uint64_t revision);
void record_index_advance(struct record_index *x, uint64_t revision);

/* Learns of objects that went before the index was made, from the changes after an earlier revision
 * `from` up to x->since: each of them, and then `from`, to which x->since goes back if none was
 * forgotten meanwhile. */
void record_index_add_earlier(struct record_index *x, const struct ident *id, uint64_t revision);
void record_index_earlier_done(struct record_index *x, uint64_t from);

/* A reader's place: {x->revision, 0} for one that begins anew, else {0, the revision that it
 * has}. */
struct record_reader {
    uint64_t unborn; /* what went up to this revision it has never heard of */
    uint64_t at;     /* it has all changes up to this revision */
};
/* Has the index forgotten objects of which the reader must hear that they are gone? */
bool record_index_lost(const struct record_index *x, const struct record_reader *r);
/* Appends the next records, up to about `limit` bytes. True: these were all. */
bool record_index_read(const struct record_index *x, struct record_reader *r, size_t limit,
                       struct buf *out);

#endif

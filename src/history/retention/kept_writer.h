/* Writes the records about the past into a new base keyframe (proto/log/kept_change.h): of the base before, and of the
 * entries that go. Used by base_keyframe.c, in the order of the functions. */
#ifndef LOGSHIP_HISTORY_RETENTION_KEPT_WRITER_H
#define LOGSHIP_HISTORY_RETENTION_KEPT_WRITER_H

#include "actors/objects/world/world.h"
#include "history/replay/caller_finder.h"
#include "history/replay/kept_past.h"

struct kept_size {
    int64_t time_ms;
    uint64_t bytes;
};

struct kept_writer {
    struct store *store;
    struct keyframe_writer *out; /* NULL: it only measures */
    struct buf sizes;            /* then a struct kept_size for each change, from the oldest on */
    struct past_drop drop;       /* its rules say since when this master really has such changes */
    struct error *err;
    const struct kind *kinds[KEPT_RULES_MAX]; /* by rule; NULL: people */
    struct caller_finder callers;
    struct buf record;
    /* While an entry is folded: */
    struct subscriber subscriber;
    int64_t time_ms;
    struct buf entries; /* its events that are kept, each a record without versions */
    struct mp_cursor next;
    int status;
};

/* Writes all but the changes of the entries that go. */
int kept_writer_begin(struct kept_writer *k);
/* Folds a command entry, and writes its changes that are kept. */
int kept_writer_fold(struct kept_writer *k, struct world *w, const struct record *r);
void kept_writer_free(struct kept_writer *k);

#endif

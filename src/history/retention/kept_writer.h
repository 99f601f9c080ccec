/* Writes the retained history records (proto/log/kept_change.h) into a new base keyframe. They come from the previous
 * base and from the entries being dropped. base_keyframe.c calls the functions in the order in which they are
 * declared. */
#pragma once

#include "actors/objects/world/world.h"
#include "history/replay/attributions.h"
#include "history/replay/caller_finder.h"
#include "history/replay/kept_past.h"

struct kept_size {
    int64_t time_ms;
    uint64_t bytes;
    /* How much larger the change would be as the oldest one, and how much later changes save through it. */
    uint64_t saves, lets_save;
};

struct kept_writer {
    struct store *store;
    struct keyframe_writer *out; /* The new keyframe, or NULL to only measure sizes. */
    struct buf sizes; /* When measuring, a struct kept_size for each change, oldest first. */
    /* The drop, with its rules limited to the changes that this master actually has. */
    struct past_drop drop;
    bool packs; /* The cluster has FEATURE_KEPT_DELTAS. */
    struct error *err;
    struct kept_deltas deltas;
    /* The kind of each rule, or NULL for the rule about people. */
    const struct kind *kinds[KEPT_RULES_MAX];
    struct caller_finder callers;
    struct attributions attributions;
    struct log_documents documents;
    struct buf record;
    /* The remaining fields are used while an entry is being folded. */
    struct subscriber subscriber;
    int64_t time_ms;
    /* The entry's retained events, each as a record without object versions. */
    struct buf entries;
    struct mp_cursor next;
    int status;
};

/* Writes all records except the changes in the entries being dropped. */
int kept_writer_begin(struct kept_writer *k);
/* Subscribes to the world into which the next entries are folded. Any previous one must have been freed. */
void kept_writer_follow(struct kept_writer *k, struct world *w);
/* Folds a command entry, and writes those of its changes that are retained. */
int kept_writer_fold(struct kept_writer *k, struct world *w, const struct record *r,
                     bool is_after_loss);
void kept_writer_free(struct kept_writer *k);

/* Determines the Raft configuration (the list of masters) to record in a keyframe that is built by replaying the log,
 * rather than by the running Raft layer. */
#pragma once

#include "store/keyframe/keyframe.h"

struct keyframe_masters {
    struct buf configuration; /* The Raft configuration, encoded as in a keyframe. */
    uint64_t configuration_index;
    /* The revision, index and record count of the starting keyframe, or 0 if there is none. */
    uint64_t revision, index, records;
};

/* Starts from the newest keyframe at or before this revision, or else from the beginning of the log. */
int keyframe_masters_begin(struct keyframe_masters *m, struct store *s, uint64_t revision,
                           struct error *err);
/* Processes the next entry after the starting keyframe. Entries must be passed in order, but those with events may be
 * skipped. */
int keyframe_masters_note(struct keyframe_masters *m, const struct record *r, struct error *err);
/* Fills in the term, the hash chain value and the configuration for meta->index. The configuration points into `m`. */
int keyframe_masters_describe(const struct keyframe_masters *m, struct store *s,
                              struct keyframe_meta *meta, struct error *err);
/* Reads the log from the previous keyframe up to meta->index, and fills in the term, the hash chain value and the Raft
 * configuration in `meta`. The configuration points into `m`, which the caller frees, even after an error. */
int keyframe_masters_find(struct keyframe_masters *m, struct store *s, struct keyframe_meta *meta,
                          struct error *err);
void keyframe_masters_free(struct keyframe_masters *m);

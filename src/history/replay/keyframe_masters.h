/* Which masters a keyframe names, for one that is made from the log and not by the quorum. */
#ifndef LOGSHIP_HISTORY_REPLAY_KEYFRAME_MASTERS_H
#define LOGSHIP_HISTORY_REPLAY_KEYFRAME_MASTERS_H

#include "store/keyframe/keyframe.h"

struct keyframe_masters {
    struct buf configuration; /* as a keyframe has it */
    uint64_t configuration_index;
    uint64_t revision, index, records; /* of the keyframe that it began with; 0: none */
};

/* Begins with the newest keyframe at or before this revision, or with the log. */
int keyframe_masters_begin(struct keyframe_masters *m, struct store *s, uint64_t revision,
                           struct error *err);
/* Takes the entries behind it, in order; those with events may be left out. */
int keyframe_masters_note(struct keyframe_masters *m, const struct record *r, struct error *err);
/* Fills in all that follows from meta->index. It points into `m`. */
int keyframe_masters_describe(const struct keyframe_masters *m, struct store *s,
                              struct keyframe_meta *meta, struct error *err);
/* All three for a keyframe of this revision and index. Free `m` also after an error. */
int keyframe_masters_find(struct keyframe_masters *m, struct store *s, struct keyframe_meta *meta,
                          struct error *err);
void keyframe_masters_free(struct keyframe_masters *m);

#endif

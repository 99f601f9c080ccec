/* States that replays have passed, from which the next ones begin.
 *
 * Who looks at one moment of the past mostly wants others near it, and earlier ones. A replay from a checkpoint shares
 * its objects, so it neither loads a keyframe nor folds much. All checkpoints stem from one keyframe, and so take the
 * memory of one state and of what changed in between. One thread at a time. */
#ifndef LOGSHIP_HISTORY_REPLAY_CHECKPOINTS_H
#define LOGSHIP_HISTORY_REPLAY_CHECKPOINTS_H

#include "history/replay/replay.h"

enum { CHECKPOINTS_MAX = 8 };

struct checkpoints {
    struct world_image *images[CHECKPOINTS_MAX]; /* the one that was used last comes last */
    unsigned count;
};

struct checkpoint_replay {
    struct store *store;
    uint64_t revision;
    uint64_t trusted;        /* as replay_trust takes it */
    const atomic_bool *left; /* as replay_open_for takes it */
};
/* The world at a revision, which may only be read. Errors are those of replay_open and replay_to. */
int checkpoints_replay(struct checkpoints *c, const struct checkpoint_replay *wanted,
                       struct world **out, struct error *err);
void checkpoints_clear(struct checkpoints *c);

#endif

/* Caches states that earlier replays passed through, so that later replays can start from them.
 *
 * A user who looks at one point in time usually wants nearby and earlier ones next. A replay from a checkpoint shares
 * the checkpoint's objects, so it loads no keyframe and folds few events. All checkpoints derive from one keyframe, so
 * together they use the memory of one state plus the changes between them. Only one thread at a time may use them. */
#pragma once

#include "history/replay/replay.h"

enum { CHECKPOINTS_MAX = 8 };

struct checkpoints {
    /* The checkpoints, with the most recently used one last. */
    struct world_image *images[CHECKPOINTS_MAX];
    unsigned count;
};

struct checkpoint_replay {
    struct store *store;
    uint64_t revision;
    uint64_t trusted;        /* An index that is known to be committed (see replay_trust). */
    const atomic_bool *left; /* The cancellation flag, or NULL (see replay_open_for). */
};
/* Sets *out to the world at the wanted revision, and *lost as replay_lost does. The caller owns that world but must not
 * modify it. The errors are those of replay_open and replay_to. */
int checkpoints_replay(struct checkpoints *c, const struct checkpoint_replay *wanted,
                       struct world **out, struct log_range *lost, struct error *err);
void checkpoints_clear(struct checkpoints *c);

/* Internal declarations that the source files of the replay share. */
#pragma once

#include "history/replay/replay.h"

struct replay {
    struct store *store;
    struct world *world;
    struct store_cursor *cursor;
    uint64_t committed;
    bool accepts_loss;
    struct log_range lost;            /* See replay_lost. */
    const atomic_bool *left;          /* The cancellation flag, or NULL. */
    struct keyframe_masters *masters; /* The tracker of the Raft configuration, or NULL. */
};

/* Returns E_CLOSED once the cancellation flag is set. */
int replay_check_canceled(const atomic_bool *left, struct error *err);
MUST_CHECK int replay_load_keyframe_for(struct world *w, struct keyframe *k,
                                        const atomic_bool *left, struct error *err);
/* Reopens the cursor, if it is closed, at the entry after the world's index. */
int replay_reopen_cursor(struct replay *r, struct error *err);
/* Reads the next command entry that is known to be committed. `ctx` is the replay. */
int replay_next(void *ctx, struct record *out, struct error *err);

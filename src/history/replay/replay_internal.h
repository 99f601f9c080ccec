/* What the files of a replay share. */
#ifndef LOGSHIP_HISTORY_REPLAY_REPLAY_INTERNAL_H
#define LOGSHIP_HISTORY_REPLAY_REPLAY_INTERNAL_H

#include "history/replay/replay.h"

struct replay {
    struct store *store;
    struct world *world;
    struct store_cursor *cursor;
    uint64_t committed;
    const atomic_bool *left;          /* or NULL */
    struct keyframe_masters *masters; /* or NULL */
};

int replay_check_left(const atomic_bool *left, struct error *err); /* E_CLOSED once it is set */
int replay_load_keyframe_for(struct world *w, struct keyframe *k, const atomic_bool *left,
                             struct error *err);
int replay_go_on(struct replay *r,
                 struct error *err); /* opens the cursor behind the world, if it is closed */
/* The next command entry that is known to be committed. ctx: the replay. */
int replay_next(void *ctx, struct record *out, struct error *err);

#endif

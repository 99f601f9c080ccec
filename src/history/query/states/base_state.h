/* The objects as a log that lacks its beginning finds them: their creation is not in it. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_STATES_BASE_STATE_H
#define LOGSHIP_HISTORY_QUERY_STATES_BASE_STATE_H

#include "history/index/past_log.h"

/* Zeroed at the beginning. The state is loaded when the first object is asked for. */
struct base_state {
    struct world *world;
};

/* *out: a reference, or NULL. E_GONE: the base keyframe was dropped meanwhile. */
int base_state_get(struct base_state *b, struct past_log *log, const struct kind *kind,
                   struct str ns, struct str name, struct object **out, struct error *err);
void base_state_free(struct base_state *b);

#endif

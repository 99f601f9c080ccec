/* The whole state at earlier moments, for /logship/at/. Internal to history.
 *
 *   replayed_states.c    keeps the states, and counts who reads them
 *   past_queries.c   clients wait there until their moment is found and replayed
 *
 * A client asks many questions about one moment, so a replayed state is kept for a while after its last
 * reader. Those without readers make room when other moments are asked for. Everything but the work on
 * bulk threads belongs to the core's thread. */
#ifndef LOGSHIP_MASTER_QUERIES_REPLAYED_STATES_H
#define LOGSHIP_MASTER_QUERIES_REPLAYED_STATES_H

#include "history/replay/checkpoints.h"
#include "master/core.h"

struct replayed_states {
    struct list states;     /* struct replayed_state; the one that was used last comes last */
    unsigned state_count;   /* of these */
    uint64_t opened;        /* states so far */
    struct list questions;  /* struct past_job: clients whose moment is not found yet */
    struct list replays;    /* struct past_replay, in the order in which they were asked for */
    unsigned waiting_count; /* clients in both */
    bool finds;             /* the first question's moment is being looked up */
    struct checkpoints checkpoints; /* none while a replay has them */
    uint64_t checkpoints_erased;    /* the last erasure that their log had been through */
    uint64_t checkpoints_used_ms;
};

struct replayed_states *replayed_states_of(struct core *core);

/* Records how far the log was erased and dropped, so that a state can tell when it is outdated. */
struct replayed_log {
    uint64_t erased; /* the last erasure that it has been through */
    uint64_t first_index;
};
struct replayed_log replayed_log_of(struct core *core);

/* NULL: no such state is kept. */
struct replayed_state *replayed_state_find(struct core *core, uint64_t revision);
/* Is there room for another one? Drops a state without readers if need be. */
bool replayed_states_make_room(struct core *core);
/* The new state owns `w` and `gate`. `log` is what replayed_log_of returned before the replay. */
struct replayed_state *replayed_state_new(struct core *core, struct world *w, struct gate *gate,
                                          struct replayed_log log);
/* Makes the client that asks a reader. */
void replayed_state_give(struct replayed_state *s, struct past_query *q);

/* A replay takes the checkpoints, and gives them back when it has ended. */
struct checkpoints replayed_states_lend(struct core *core);
void replayed_states_take_back(struct core *core, struct checkpoints c, uint64_t erased);

/* Lets those go who have left, and ends the replays that nobody waits for. */
void past_queries_tick(struct core *core);

#endif

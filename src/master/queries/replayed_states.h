/* A cache of earlier states of the cluster, or parts of them, which serves /logship/at/. This header is internal to
 * master/queries:
 *
 *   replayed_states.c   Caches the states and counts their readers.
 *   past_queries.c      Queues clients until their point in time has been resolved and replayed.
 *
 * A client usually sends many requests about the same point in time, so a state is kept for a while after its last
 * reader has finished. States without readers are evicted when other states are needed. Everything runs on the core
 * thread, except for the jobs on bulk threads. */
#pragma once

#include "history/repair/loss_effect.h"
#include "history/replay/checkpoints.h"
#include "master/core.h"

struct replayed_states {
    /* The cached struct replayed_state objects, with the most recently used last. */
    struct list states;
    unsigned state_count; /* The length of `states`. */
    uint64_t opened;      /* The number of states created so far, which is used to number them. */
    /* The clients (struct past_job) whose point in time has not been resolved yet. */
    struct list questions;
    /* The pending and running struct past_replay objects, in the order in which they were requested. */
    struct list replays;
    /* The number of clients that are in `questions` or waiting for one of `replays`. */
    unsigned waiting_count;
    /* A bulk thread is resolving the point in time of the first client in `questions`. */
    bool finds;
    /* The checkpoints from which a replay can start. This is empty while a replay has borrowed them. */
    struct checkpoints checkpoints;
    /* The last erasure that had been applied to the log from which the checkpoints were made. */
    uint64_t checkpoints_erased;
    uint64_t checkpoints_used_ms;
};

struct replayed_states *replayed_states_of(struct core *core);

/* Records how far the log had been erased and dropped, so that a cached state can be recognized as outdated. */
struct replayed_log {
    uint64_t erased; /* The revision of the last erasure that was applied to the log. */
    uint64_t first_index;
};
struct replayed_log replayed_log_of(struct core *core);

/* Returns a cached state at this revision that covers the scope, or NULL if there is none or it is outdated. */
struct replayed_state *replayed_state_find(struct core *core, uint64_t revision,
                                           const struct state_scope *scope);
/* Returns whether another state can be cached. If necessary, it evicts a state that has no readers. */
bool replayed_states_make_room(struct core *core, uint64_t revision);
/* Adds a state to the cache. It takes ownership of `w`, `gate` and `loss`. `log` is the value that replayed_log_of
 * returned before the replay. */
struct replayed_state *replayed_state_new(struct core *core, struct world *w, struct gate *gate,
                                          struct loss_effect loss, struct replayed_log log,
                                          const struct state_scope *scope);
/* Hands the state to the query, and counts its client as a reader until replayed_state_release. */
void replayed_state_add_reader(struct replayed_state *s, struct past_query *q);

/* Lends the checkpoints to a replay, which returns them with replayed_states_return_checkpoints when it has
 * finished. */
struct checkpoints replayed_states_lend_checkpoints(struct core *core);
void replayed_states_return_checkpoints(struct core *core, struct checkpoints c, uint64_t erased);

/* Completes the queries of disconnected clients, and cancels the replays for which nobody is waiting. */
void past_queries_tick(struct core *core);

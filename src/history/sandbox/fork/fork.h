/* Makes a sandbox out of a moment of a cluster's past: a cluster of its own, with one master, which begins
 * with that state.
 *
 * Its log begins there as well, so it holds no older versions of objects. Its id is new, so that new objects
 * get other uids than those of the original. */
#ifndef LOGSHIP_HISTORY_SANDBOX_FORK_FORK_H
#define LOGSHIP_HISTORY_SANDBOX_FORK_FORK_H

#include "history/replay/replay.h"

/* Takes out of the state what is good for the original only. Secrets lose their data; a Node becomes what a
 * simulated one reports (proto/node/simulated_node.h); CronJobs have no missed runs. Jobs and Deployments have
 * as much time left until their deadlines as they had at the moment `then`. Webhook configurations and
 * aggregated APIs go, and definitions lose their conversion webhooks: a sandbox calls no server of the original.
 * `cluster`: the id of the new one. */
struct fork_times {
    int64_t then_ms, now_ms;
};
int fork_detach(struct world *w, const char *cluster, struct fork_times times, struct error *err);
/* Appends the entry that does this, and leaves the state as it is. */
void fork_put_detachment(struct world *w, struct fork_times times, struct buf *out);
/* How many webhook configurations, aggregated APIs and conversion webhooks it would take out. */
unsigned fork_count_extensions(struct world *w);

struct fork_options {
    const char *path;    /* the directory of the new master, m1; it does not exist */
    const char *address; /* at which it would meet other masters */
};
int fork_write(struct world *state, const struct fork_options *options, struct error *err);
/* The same with a log behind the state: `entries` are binary values. */
int fork_write_log(struct world *state, struct mp_iter entries, const struct fork_options *options,
                   struct error *err);

#endif

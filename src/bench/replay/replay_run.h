/* The state of one round of a replay, which replay_run.c, replay_requests.c and replay_waits.c share. */
#pragma once

#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/idle_limit.h"
#include "bench/replay/bench_replay.h"
#include "bench/run/pod_tracker.h"

enum { REPLAY_HEARTBEAT_S = 10 };
#define REPLAY_PROBE_PREFIX ARRIVAL_POD_PREFIX "warm-up-"

struct replayed_pod {
    uint64_t sent_us;
    unsigned restarts;
    bool is_terminating;
    char *reason; /* The scheduler's first message about a pod that is not bound, or NULL. */
};

struct replayed_node {
    char name[ARRIVAL_NAME_SIZE];
    /* The state in the cluster, or NULL before the node exists. */
    const struct arrival_node_state *state;
};

struct replay_run {
    const struct bench_replay *replay;
    struct replay_results *results;
    const struct arrivals *arrivals;
    struct test_cluster *cluster;
    struct api_client api;
    struct api_job events, heartbeats, removals;
    /* The paths of the pods that were evicted with a grace period. `removals` deletes them, as a kubelet would. */
    char **terminating;
    size_t terminating_cap;
    struct pod_tracker tracker;
    struct pacer *pacer;
    struct replayed_pod *pods;
    struct replayed_node *nodes;
    struct map nodes_by_name;
    uint64_t progress_us; /* The time at which something last happened. */
    uint64_t event_us;    /* When the latest event was sent. */
    /* The state of replay_waits.c. */
    struct idle_limit idle_limit;
    uint64_t sampled_us, barriers;
    double sampled_cpu_s;
    const char *probe; /* The name of the pod for which the warm-up waits, or NULL. */
    /* The measurement, which has started once `recorder` is set. */
    struct bench_recorder *recorder;
    uint64_t start_ns;
    double cpu_before_s, scheduler_cpu_before_s;
    double *latencies_ms;
    size_t latency_cap;
};

/* --- replay_requests.c --- */
int replay_create_prerequisites(struct replay_run *r);
/* Returns the path with which to delete the pod at once. The caller frees it with mem_free. */
char *replay_deletion_path(const struct replay_run *r, uint32_t pod);
/* These are the `next` functions of the jobs, whose owner is the run. */
void replay_removal_next(struct api_task *t);
void replay_event_next(struct api_task *t);
void replay_heartbeat_next(struct api_task *t);
/* Deletes everything that has the label of a replay, including what an aborted one has left. */
int replay_cleanup(struct api_client *api, unsigned connections, bool await_namespaces);

/* --- replay_waits.c --- */
/* Starts the outside scheduler, if there is one, and waits until it works. */
int replay_warm_up(struct replay_run *r);
/* Ends a wait for the scheduler that has lasted long enough, or fails the replay. */
void replay_check_wait(struct replay_run *r, enum pacer_state state);

/* Implements `logship bench replay`, which sends recorded arrivals to a cluster and measures how well and how fast its
 * scheduler places them. */
#pragma once

#include "bench/arrivals/placement_quality.h"
#include "bench/servers/test_cluster.h"

struct bench_replay {
    const struct arrivals *arrivals;
    const char *name; /* The file or directory that the arrivals came from. */
    double speed;     /* Seconds of the trace per second, or 0 for as fast as possible. */
    unsigned connections;
    /* What really happened, or NULL if the trace does not say. */
    const struct placement_quality *recorded;
    struct bench_report *report;
};

/* The measurement starts once the nodes and the pods that were already running exist. */
struct replay_results {
    bool finished; /* The results are complete, even if the cleanup has failed afterwards. */
    struct placement_quality quality;
    double seconds;
    uint64_t scheduled;         /* The number of pods that the scheduler bound. */
    double bound_s;             /* The time until it bound the last of them. */
    struct bench_times latency; /* The time from sending a pod until it was seen to be bound. */
    double cpu_us;   /* The control plane's CPU time per scheduled pod, or 0 if it is unknown. */
    double behind_s; /* The longest time by which an event was late for `speed`. */
    /* Lines with the first unplaced pods and the scheduler's reasons. The caller frees the buffer. */
    struct buf unplaced;
};

/* Runs the replay once, and then deletes its objects unless the cluster is temporary. */
int bench_replay_run(const struct bench_replay *replay, const struct test_cluster *cluster,
                     struct replay_results *out, struct error *err);

/* --- replay_results.c --- */

void replay_show(const struct bench_replay *replay, const struct replay_results *results,
                 bool json);
/* Prints the comparison of two sides. `results` has the rounds of the first side, followed by those of the second. */
void replay_show_comparison(const struct bench_replay *replay, const struct replay_results *results,
                            size_t rounds, bool json);
/* Finishes the recorder of a run with its results. */
void replay_report(const struct bench_replay *replay, const struct replay_results *results,
                   struct bench_recorder *recorder);
/* Adds what really happened to the report, if the trace says so. */
void replay_report_recorded(const struct bench_replay *replay);

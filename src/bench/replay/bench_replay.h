/* Implements `logship bench replay`, which sends recorded arrivals to a cluster and measures how well and how fast its
 * scheduler places them. */
#pragma once

#include "bench/arrivals/placement_quality.h"
#include "bench/measure/latencies.h"
#include "bench/report/bench_report.h"
#include "bench/servers/test_cluster.h"

struct bench_replay {
    const struct arrivals *arrivals;
    const char *name; /* The file or directory that the arrivals came from. */
    double speed;     /* Seconds of the trace per second, or 0 for as fast as possible. */
    unsigned connections;
    bool json;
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

/* Runs the replay once on sides[0], or for `rounds` on both sides unless that is 0, and prints the results. */
int bench_replay_measure(const struct bench_replay *replay, struct cluster_choice sides[2],
                         size_t rounds, struct error *err);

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

/* The benchmarks of `logship bench`. Most of them start a cluster, put load on its API, and measure the result. */
#pragma once

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "bench/bench_log.h"
#include "bench/builtin/failures.h"
#include "bench/measure/cost.h"
#include "bench/measure/latencies.h"
#include "bench/report/bench_report.h"
#include "client/access.h"
#include "setup/local/cluster_dir.h"

#include <stdint.h>

struct tls_config;

struct bench_request {
    /* The directory of a running cluster. If it is NULL, the benchmark starts a cluster in a temporary directory and
     * removes it afterwards. */
    const char *dir;
    const char *program; /* The logship binary that starts the cluster, or NULL for this one. */
    struct passed_options passed; /* Options that are passed on to the cluster's masters. */
    /* The scoring strategy for the benchmarks that run without a cluster. */
    enum scoring_strategy strategy;
    /* If this names a kubeconfig, context or server, the benchmark uses that cluster. */
    struct access_options access;
    /* The process names of an external cluster's control plane, such as "etcd,kube-apiserver", or NULL. */
    const char *processes;
    /* How pods are created: "api" sends one request per pod, while "replicaset" and "deployment" send one request for
     * all. */
    const char *workload;
    unsigned long long nodes, pods, connections, sim_delay, port, watchers, events;
    /* The shapes of the simulated nodes (bench_nodes.h). If it is empty, all nodes are identical. */
    struct option_list shapes;
    /* The manifest files from which pod specs are taken (bench_pods.h). */
    struct option_list templates;
    /* The maximum number of pods to create per second, or 0 for no limit. */
    unsigned long long rate;
    struct failures failures; /* The node and pod failures to inject during the run. */
    bool http2;               /* All requests and the watch share one HTTP/2 connection. */
    bool memory;              /* After the run, measure the masters' memory once they are idle. */
    bool json;
    struct bench_report *report; /* The report of --report, or NULL. */
    /* Variants of `bench place`: all nodes are full; the pods of each Deployment have anti-affinity; they are spread
     * evenly; these rules are preferred instead of required. */
    bool full, anti_affinity, spread, preferred;
    /* The number of replicas per Deployment, if anti_affinity or spread is set. */
    unsigned long long replicas;
};

/* The cluster under test, as bench_cluster.c passes it to a benchmark. */
struct bench_target {
    char *address; /* The API address to which the load is sent, normally the leader's. */
    struct tls_config *tls;
    const char *tls_name;    /* The name to expect in the server's certificate, or NULL. */
    const char *credentials; /* The header lines that authenticate a request, or "". */
    /* The control plane's processes, with the leader first. */
    struct control_plane control_plane;
};
typedef int bench_load_fn(const struct bench_request *b, const struct bench_target *t,
                          void *results, struct error *err);
/* Starts a cluster unless `b` names an existing one, waits for its nodes, and runs `load`. Afterwards, it stops the
 * cluster if it started it. Prints any errors and returns the exit status. */
int bench_on_cluster(const struct bench_request *b, bench_load_fn *load, void *results);
/* Finds the masters' processes and the leader's address. The load is sent to the leader, because it responds
 * fastest. */
void bench_find_masters(const struct cluster_dir *d, struct bench_target *out);
/* Returns whether the benchmark targets an external cluster, given by a kubeconfig, context or server. Only `bench
 * schedule` and `bench rollout` can measure such a cluster. */
bool bench_is_external(const struct bench_request *b);

struct failure_results {
    uint64_t nodes;           /* The number of nodes that were lost. */
    uint64_t displaced;       /* The number of pods that were on lost nodes. */
    uint64_t failed;          /* The number of pods whose containers failed. */
    uint64_t placed;          /* The number of replacement pods that were bound. */
    struct bench_times after; /* The time from a failure until the replacement pod was bound. */
};

/* The masters count as idle once no pod has changed for this many seconds. */
enum { BENCH_REST_S = 10 };

struct bench_results {
    /* The rates up to the time when the last pod was created or bound, respectively. */
    double created_per_s, bound_per_s;
    /* The time from the first request until the last pod was seen to be bound. */
    double bound_s;
    /* The time from a pod's creation to its binding, as seen through a watch. */
    struct bench_times waited;
    uint64_t created, bound, failed;
    struct failure_results failures;
    struct pod_cost cost;
    struct log_growth log; /* How much the log grew until the last pod was bound. */
    /* The cost of the idle masters. It is measured only if bench_request.memory is set. */
    struct cost at_rest;
};

/* Creates pods through the API and watches until all are bound (bench_load.c). `results` is a struct bench_results. */
bench_load_fn bench_load;

/* The list benchmark (bench_list.c) lists all pods LIST_RUNS times in each response format. */
enum { LIST_FORMS = 2, LIST_RUNS = 5 };
struct list_results {
    struct {
        double mb, first_ms, mb_per_s[LIST_RUNS];
        uint64_t items;
    } forms[LIST_FORMS];
    double rss_mb, peak_mb;
};
bench_load_fn bench_list;
void bench_list_show(const struct bench_request *b, const struct list_results *f);

/* The results of the watch benchmark (bench_watch.c), which opens many watches on one namespace. */
struct watch_results {
    uint64_t delivered; /* The total number of events that all watches received. */
    double seconds, cpu_s, kb_each;
    /* The latency from sending a write to receiving its watch event. */
    double p50_ms, p99_ms, max_ms;
};
bench_load_fn bench_watch;
void bench_watch_show(const struct bench_request *b, const struct watch_results *f);

/* The results of the rollout benchmark (bench_rollout.c), which performs a rolling update of a Deployment. */
struct rollout_results {
    double seconds; /* The time from the template change until all old pods are gone. */
    /* The lowest number of available pods during the update, and the lowest that maxUnavailable allows. */
    uint64_t least, least_allowed;
    /* The highest number of pods that were not terminating, and the highest that maxSurge allows. */
    uint64_t most, most_allowed;
    struct pod_cost cost;
};
bench_load_fn bench_rollout;
void bench_rollout_show(const struct bench_request *b, const struct rollout_results *f);

struct place_results {
    double per_s, selector_per_s, shapes_per_s;
};
/* Measures the scheduler's placement loop alone, inside this process (bench_place.c). */
void bench_place(const struct bench_request *b, struct place_results *out);
/* Measures placement inside this process when all nodes are full, so that pods must preempt others (bench_preempt.c).
 * Returns pods per second. */
double bench_preempt(uint64_t nodes, uint64_t pods);
/* Measures placement inside this process for pods with anti-affinity or topology spread constraints (bench_rules.c).
 * Returns pods per second. */
double bench_rules(const struct bench_request *b);

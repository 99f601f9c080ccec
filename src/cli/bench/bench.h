/* Benchmarks: start a cluster, put load on its API, and measure. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_H
#define LOGSHIP_CLI_BENCH_BENCH_H

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "cli/access/access.h"
#include "cli/bench/bench_cost.h"
#include "cli/bench/bench_failures.h"
#include "cli/bench/bench_log.h"
#include "cli/bench/bench_times.h"
#include "cli/cluster/cluster_dir.h"

#include <stdint.h>

struct tls_config;

struct bench_request {
    /* a running cluster; NULL: start one in a temporary directory, then remove it */
    const char *dir;
    const char *program;            /* starts that cluster; NULL: this one */
    struct passed_options passed;   /* to its masters */
    enum scoring_strategy strategy; /* for benchmarks without a cluster */
    struct access_options access;   /* with a kubeconfig or context: that cluster */
    const char *processes;          /* of its control plane, "etcd,kube-apiserver", or NULL */
    /* "api": a request for each pod; "replicaset" or "deployment": one request for all */
    const char *workload;
    unsigned long long nodes, pods, connections, sim_delay, port, watchers, events;
    struct option_list shapes;    /* of the simulated nodes (bench_nodes.h); none: all alike */
    struct option_list templates; /* manifests (bench_pods.h) */
    unsigned long long rate;      /* pods a second at most; 0: as fast as possible */
    struct failures failures;     /* of nodes and pods meanwhile */
    bool http2;                   /* all requests and the watch share one connection */
    bool memory;                  /* afterwards, measure the masters at rest */
    bool json;
    /* bench place: no node has room; the pods of one deployment stand apart, or are spread */
    bool full, anti_affinity, spread, preferred;
    unsigned long long replicas; /* of each deployment, with these rules */
};

/* bench_cluster.c: the cluster under load. */
struct bench_target {
    char *address; /* of the leader's API */
    struct tls_config *tls;
    const char *tls_name;               /* in the server's certificate, or NULL */
    const char *credentials;            /* header lines, or "" */
    struct control_plane control_plane; /* the leader first */
};
typedef int bench_load_fn(const struct bench_request *b, const struct bench_target *t,
                          void *results, struct error *err);
/* Starts a cluster (unless b->dir names one), waits for its nodes, runs the load and stops it.
 * Prints errors; returns the exit status. */
int bench_on_cluster(const struct bench_request *b, bench_load_fn *load, void *results);
/* Is a cluster named by a kubeconfig? Only `bench schedule` can measure these. */
bool bench_is_foreign(const struct bench_request *b);

struct failure_results {
    uint64_t nodes;           /* that were lost */
    uint64_t displaced;       /* pods that were on them */
    uint64_t failed;          /* pods whose containers have failed */
    uint64_t placed;          /* pods that were placed in the place of others */
    struct bench_times after; /* the failure, until then */
};

enum { BENCH_REST_S = 10 }; /* without a change of a pod: then the masters are at rest */

struct bench_results {
    double created_per_s, bound_per_s; /* until the last pod was created, or bound */
    double bound_s;            /* from the first request until the last pod was seen bound */
    struct bench_times waited; /* from a pod's creation to its binding, as a watcher sees it */
    uint64_t created, bound, failed;
    struct failure_results failures;
    struct pod_cost cost;
    struct log_growth log; /* until the last pod was bound */
    struct cost at_rest;   /* with `memory` */
};

/* bench_load.c: creates pods through the API and watches until all are bound. */
bench_load_fn bench_load; /* figures: struct bench_results */

/* bench_list.c: lists all pods, LIST_RUNS times in each format. */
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

/* bench_watch.c: many watches of one namespace. */
struct watch_results {
    uint64_t delivered; /* events, over all watches */
    double seconds, cpu_s, kb_each;
    double p50_ms, p99_ms, max_ms; /* from a write's request to an event of it */
};
bench_load_fn bench_watch;
void bench_watch_show(const struct bench_request *b, const struct watch_results *f);

/* bench_rollout.c: a rolling update of a Deployment. */
struct rollout_results {
    double seconds;                /* from the change of the template until all old pods are gone */
    uint64_t least, least_allowed; /* available pods meanwhile, and what maxUnavailable allows */
    uint64_t most, most_allowed;   /* pods that are not being deleted; maxSurge */
    struct pod_cost cost;
};
bench_load_fn bench_rollout;
void bench_rollout_show(const struct bench_request *b, const struct rollout_results *f);

struct place_results {
    double per_s, selector_per_s, shapes_per_s;
};
/* bench_place.c: the placement loop alone, in this process. */
void bench_place(const struct bench_request *b, struct place_results *out);
/* bench_preempt.c: the same, but all nodes are full, and others have to go for each pod. Per
 * second. */
double bench_preempt(uint64_t nodes, uint64_t pods);
/* bench_rules.c: the same for pods with rules about each other. */
double bench_rules(const struct bench_request *b);

#endif

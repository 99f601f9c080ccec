/* Runs a Kubernetes control plane from the programs on PATH, on loopback addresses only. It is tuned for throughput: no
 * component has a client-side rate limit, and only the controllers that the workload needs run. */
#pragma once

#include "base/error.h"
#include "bench/measure/flush_counter.h"

enum kubernetes_program {
    KUBE_ETCD,
    KUBE_APISERVER,
    KUBE_SCHEDULER,
    KUBE_CONTROLLERS,
    KUBE_PROGRAMS
};

enum kubernetes_controllers {
    CONTROLLERS_OF_PODS = 1, /* The controllers that create pods and endpoints. */
    CONTROLLERS_OF_CLAIMS = 2,
    CONTROLLERS_OF_GARBAGE = 4,
};

/* How kube-scheduler scores nodes. Without a strategy, it has its default configuration. */
struct kubernetes_scoring {
    const char *strategy;
    unsigned gpu_weight; /* CPU and memory have the weight 1. */
};
bool kubernetes_has_strategy(const char *name);
/* Appends a KubeSchedulerConfiguration as msgpack. With a strategy, it scores all nodes. */
void kubernetes_put_scheduler_config(struct kubernetes_scoring scoring, struct buf *out);
/* Writes a configuration to a file, with this kubeconfig, without leader election, and without a limit on the rate of
 * requests unless it sets one. */
MUST_CHECK int kubernetes_write_scheduler_config(struct mp config, const char *kubeconfig,
                                                 const char *path, struct error *err);

struct kubernetes {
    /* The caller sets these three fields. `controllers` has the bits of enum kubernetes_controllers. */
    unsigned controllers;
    struct kubernetes_scoring scoring;
    struct flush_counter *flushes; /* The counter for etcd, or NULL. */
    const char *dir;
    pid_t pids[KUBE_PROGRAMS];
    unsigned ports[KUBE_PROGRAMS], peer_port;
};

/* Returns an error that names the programs that are not on PATH. */
int kubernetes_check_programs(bool controllers, struct error *err);

/* Writes DIR/kubeconfig, starts the programs, waits for them, and adds them to `out`, with etcd first.
 * `dir` must outlive them. */
int kubernetes_start(struct kubernetes *k, const char *dir, struct control_plane *out,
                     struct error *err);
void kubernetes_stop(struct kubernetes *k);

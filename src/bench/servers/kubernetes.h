/* Runs a Kubernetes control plane from the programs on PATH, on loopback addresses only. It is tuned for throughput: no
 * component has a client-side rate limit, and only the controllers that create pods and endpoints run. */
#pragma once

#include "bench/builtin/builtin.h"

enum kubernetes_program {
    KUBE_ETCD,
    KUBE_APISERVER,
    KUBE_SCHEDULER,
    KUBE_CONTROLLERS,
    KUBE_PROGRAMS
};

struct kubernetes {
    const char *dir;
    pid_t pids[KUBE_PROGRAMS];
    unsigned ports[KUBE_PROGRAMS], peer_port;
};

/* Returns an error that names the programs that are not on PATH. */
int kubernetes_check_programs(bool controllers, struct error *err);

/* Starts etcd and kube-apiserver, and writes DIR/kubeconfig. `dir` must outlive the cluster. */
int kubernetes_start_api(struct kubernetes *k, const char *dir, struct error *err);
/* Waits for the API server, starts the other programs, waits for them, and adds all processes to the target. */
int kubernetes_start_rest(struct kubernetes *k, struct bench_target *target, bool controllers,
                          struct error *err);
void kubernetes_stop(struct kubernetes *k);

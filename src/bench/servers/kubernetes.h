/* Runs a Kubernetes control plane from the programs on PATH, on loopback addresses only. It is tuned for throughput: no
 * component has a client-side rate limit, and only the controllers that create pods and endpoints run. */
#pragma once

#include "base/error.h"
#include "bench/measure/cost.h"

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

/* Writes DIR/kubeconfig, starts the programs, waits for them, and adds them to `out`. `dir` must outlive them. */
int kubernetes_start(struct kubernetes *k, const char *dir, bool controllers,
                     struct control_plane *out, struct error *err);
void kubernetes_stop(struct kubernetes *k);

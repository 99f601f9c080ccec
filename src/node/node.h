/* The node agent: connects to the masters as a node and runs the pods that are bound to it.
 *
 * node_run is one node, with real containers. simnodes_run is any number of simulated nodes, which
 * share connections to the masters; their pods run no containers, only their statuses are reported.
 * Both block until SIGTERM or SIGINT. A stopped node leaves its containers running, and takes them
 * over when it starts again with the same directory. */
#ifndef LOGSHIP_NODE_NODE_H
#define LOGSHIP_NODE_NODE_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

struct node_options {
    const char *name;
    /* Addresses "host:port" where the masters listen for nodes; NULL-terminated. */
    const char *const *masters;
    const char *token;      /* the join token; NULL: read it from token_file */
    const char *token_file; /* its first token counts; it is read before each join */
    /* In the place of `masters` and the token: what `logship join` has written (identity/identity.h). */
    const char *certificate_file, *masters_file;
    const char *ca_file;       /* certificate of the cluster's CA */
    const char *const *labels; /* "key=value", NULL-terminated, may be NULL */
    const char *driver;        /* "oci" (default) or "sim" */
    const char *dir;           /* the node's files; created if missing */
    const char *address;       /* the node's IP address; NULL: from which it reaches the masters */
    unsigned port;             /* of the node's server; 0: any free port */
    /* Of the oci driver: */
    const char *images;   /* an OCI layout directory; NULL: DIR/images */
    const char *pod_cidr; /* of its pods; NULL: the masters give it one */
    const char *cni_conf; /* a CNI configuration list that replaces the default network */
    const char *cni_bin;  /* directory of the CNI plugins; NULL: /usr/lib/cni */
    const char *runtime;  /* runc, crun or a path; NULL: the first of these two that works */
    const char *cri;      /* socket of a container runtime; NULL: a containerd of its own */
    const char
        *cgroup_driver;      /* of that runtime: cgroupfs or systemd; NULL: the runtime is asked */
    const char *manifests;   /* a directory of static pods, or NULL */
    const char *kubelet_dir; /* where storage drivers find the node; NULL: see csi_root_open */
    const char *eviction_hard; /* thresholds, as kubelets take them; NULL: a kubelet's own */
    /* The node's capacity. NULL: what the machine has; pods 0: 110. */
    const char *cpu, *memory;
    unsigned pods;
};
int node_run(const struct node_options *options, struct error *err);

/* Removes what a stopped node left on this machine: its containers with their mounts, cgroups,
 * iptables rules, addresses and bridge, and the saved state of its pods. Keeps images and logs.
 * Blocking; needs root. */
int node_wipe(const char *dir, struct error *err);

/* Can nodes run containers on this machine? Tries it with an empty container in `dir`, which is
 * removed again. The text says what is missing. Blocking. */
int node_check_machine(const char *dir, struct error *err);

struct simnodes_options {
    unsigned count;
    /* A JSON file with Nodes, as kubectl prints them: those that are ready are simulated, too, under their
     * own names, with their labels, taints and resources. Or NULL. */
    const char *like;
    const char *prefix; /* the nodes are called PREFIX0, PREFIX1 ...; NULL: "sim-" */
    unsigned first;     /* number of the first node */
    const char *const *masters;
    const char *token, *token_file, *ca_file, *certificate_file, *masters_file;
    const char *const *labels;
    const char *cpu, *memory;           /* NULL: 32 and 64Gi */
    unsigned pods;                      /* 0: 110 */
    unsigned start_ms, start_jitter_ms; /* from bound to Running */
    unsigned stop_ms;                   /* from deleted to stopped */
    /* So many nodes have a connection each, as real ones do, as far as this process may have so many. More nodes
     * share connections. 0: 5000 */
    unsigned own_connections;
    bool exact_name; /* count is 1, and the node is called `prefix`, without a number */
};
int simnodes_run(const struct simnodes_options *options, struct error *err);
/* E_INVALID: more than this machine carries. The text says why. */
int simnodes_count_check(unsigned long long count, struct error *err);

#endif

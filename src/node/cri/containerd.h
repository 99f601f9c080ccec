/* A containerd of the agent's own, from Debian's package, for nodes that are given no runtime by
 * --cri. It has its own directories, socket, network configuration and pause image, so that several
 * nodes fit on one machine, beside a containerd of the system.
 *
 * It outlives the agent: containers write their logs through it. The next agent with the same
 * directory finds it again. Blocking. */
#ifndef LOGSHIP_NODE_CRI_CONTAINERD_H
#define LOGSHIP_NODE_CRI_CONTAINERD_H

#include "base/error.h"
#include "node/host/pod_network/pod_device.h"

/* The addresses of the node's pods, in the default network. */
struct pod_network {
    struct ip_range ranges[2]; /* one of each family */
    unsigned range_count;      /* 0: not known yet */
    unsigned mtu;              /* 0: the kernel's default */
};
struct containerd_options {
    const char *dir;     /* of the node; containerd's files are below DIR/containerd */
    const char *runtime; /* runc, crun or a path; NULL: runc */
    struct pod_network network;
    const char *cni_conf; /* a CNI configuration list that replaces the default network, or NULL */
    const char *cni_bin;  /* directory of the CNI plugins; NULL: /usr/lib/cni */
};
/* Starts containerd unless it runs, and waits until it answers. One that has other proxy variables than
 * this process is restarted. Called again by the agent when the runtime has gone.
 * *socket (mem_free): where it listens. The error says what is missing and what to
 * install. */
int containerd_ensure(const struct containerd_options *options, char **socket, struct error *err);
/* Gives a running one its network, once the addresses are known, and waits until it uses it. */
int containerd_set_network(const struct containerd_options *options, struct error *err);
/* Moves its log to containerd.log.1 once it is large. Called now and then. */
void containerd_trim_log(const char *dir);
/* Ends it, with all that it runs and has mounted. Keeps its images. */
int containerd_stop(const char *dir, struct error *err);

#endif

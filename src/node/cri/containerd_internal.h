/* What the files about the agent's own containerd share: where its files are, and its process.
 *
 *   DIR/containerd/config.toml, containerd.log, root/ (images), cni/ (network configuration)
 *   DIR/cni                 addresses in use, a directory for each network
 *   DIR/certs.d             registries' certificates and mirrors, written by users
 *   /run/logship/ID         socket, process id, containers' state; ID is made from DIR, since a
 *                           socket's path must be short */
#ifndef LOGSHIP_NODE_CRI_CONTAINERD_INTERNAL_H
#define LOGSHIP_NODE_CRI_CONTAINERD_INTERNAL_H

#include "base/buf.h"
#include "node/cri/containerd.h"
#include "node/cri/cri.h"

#include <stdbool.h>
#include <sys/types.h>

struct containerd {
    char *node, *dir, *run; /* DIR, DIR/containerd, /run/logship/ID */
    char *config, *log, *pid_file, *socket;
    struct cri *cri;
    int lock; /* held while one process starts or stops it */
};
/* E_NOTFOUND if the node has none and `create` is false. */
int containerd_open(const char *node_dir, bool create, struct containerd *out, struct error *err);
void containerd_close(struct containerd *c);

/* containerd_process.c */
pid_t containerd_pid(const struct containerd *c); /* 0: it does not run */
bool containerd_answers(const struct containerd *c);
/* The name of a variable that affects image pulls, and has another value in this process than in the running
 * containerd. NULL: there is none. */
const char *containerd_stale_variable(const struct containerd *c);
/* Starts it with its configuration and waits until it answers. */
int containerd_start(const struct containerd *c, struct error *err);
void containerd_end(const struct containerd *c); /* its containers run on */

/* containerd_config.c: writes the configuration and the network. *changed: containerd has to start
 * again to use it. */
int containerd_configure(const struct containerd *c, const struct containerd_options *options,
                         bool *changed, struct error *err);

/* network_conf.c: the default network as a CNI configuration list, JSON: each pod has a link of its
 * own to the node, which routes between them. The network is called after the node's device
 * (pod_device.h), so that nodes on one machine have networks of their own. Pure. */
void network_conf(const struct pod_network *n, const char *addresses_dir, struct buf *json);

#endif

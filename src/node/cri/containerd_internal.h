/* Declarations that are shared by the source files that manage the agent's private containerd. For a node with the
 * directory DIR, containerd uses these locations:
 *
 *   DIR/containerd    config.toml, containerd.log, root/ (images) and cni/ (network configuration)
 *   DIR/cni           the IP addresses in use, with one directory for each network
 *   DIR/certs.d       the certificates and mirrors of registries, which users provide
 *   /run/logship/ID   the socket, the PID file and the state of containers; ID is a hash of DIR, because
 *                     the path of a socket must be short
 *
 * On an installed node, STABLE_SOCKET is a link to the socket. */
#pragma once

#include "base/buf.h"
#include "node/cri/containerd.h"
#include "node/cri/cri.h"

#include <sys/types.h>

#define STABLE_SOCKET "/run/logship/containerd.sock"

struct containerd {
    char *node, *dir, *run; /* The directories DIR, DIR/containerd and /run/logship/ID. */
    char *config, *log, *pid_file, *socket;
    struct cri *cri;
    int lock; /* A file lock that lets only one process at a time start or stop containerd. */
};
/* Fills in *out for a node's containerd and takes its lock. Returns E_NOTFOUND if the node has no containerd and
 * `create` is false. */
int containerd_open(const char *node_dir, bool create, struct containerd *out, struct error *err);
void containerd_close(struct containerd *c);

/* --- containerd_process.c --- */
pid_t containerd_pid(const struct containerd *c); /* Returns 0 if containerd is not running. */
bool containerd_is_responsive(const struct containerd *c);
/* Returns the name of an environment variable that affects image pulls and has a different value in this process than
 * in the running containerd, or NULL if there is none. */
const char *containerd_stale_variable(const struct containerd *c);
/* Returns the path of the machine's CA bundle if it has changed since containerd started, and otherwise NULL. */
const char *containerd_stale_trust(const struct containerd *c);
/* Finds containerd, and checks that `ctr` is installed too. The caller frees *program with mem_free. */
int containerd_find_program(char **program, struct error *err);
/* Starts containerd with its configuration file, and waits until it responds. */
int containerd_start(const struct containerd *c, struct error *err);
/* Terminates the containerd process. Its containers keep running. */
void containerd_terminate(const struct containerd *c);

/* Writes config.toml and the CNI configuration (containerd_config.c). It sets *changed if containerd must be restarted
 * to apply them. */
int containerd_configure(const struct containerd *c, const struct containerd_options *options,
                         bool *changed, struct error *err);

/* Appends the default pod network as a CNI configuration list in JSON (network_conf.c). Each pod has its own link to
 * the node, which routes between the pods. The network is named after the node's device (pod_device.h), so that nodes
 * on the same machine have separate networks. The function does no I/O. */
void network_conf(const struct pod_network *n, const char *addresses_dir, struct buf *json);

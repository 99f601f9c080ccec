/* Runs a private containerd, from Debian's package, for a node that is not given a runtime with --cri. It has its own
 * directories, socket, network configuration and pause image, so that several nodes can share one machine, even with a
 * system-wide containerd.
 *
 * The containerd process outlives the agent, because containers write their logs through it. The next agent with the
 * same directory finds it again. All functions block. */
#pragma once

#include "base/error.h"
#include "node/host/pod_network/pod_device.h"

/* The address ranges and the MTU of the node's pods in the default network. */
struct pod_network {
    struct ip_range ranges[2]; /* There is at most one range for each IP family. */
    unsigned range_count;      /* The count is 0 while the ranges are not known yet. */
    unsigned mtu;              /* The MTU of the pods' interfaces, or 0 for the kernel's default. */
    unsigned providers;        /* A mask of enum network_providers. */
};
struct containerd_options {
    const char *dir; /* The node's directory. containerd's files are in DIR/containerd. */
    bool installed;  /* The socket is also offered as /run/logship/containerd.sock. */
    /* The OCI runtime: "runc", "crun" or a path. NULL selects the first of runc and crun that works. */
    const char *runtime;
    struct pod_network network;
    /* A file with a CNI configuration list that replaces the default network, or NULL. */
    const char *cni_conf;
    const char *cni_bin; /* The directory of the CNI plugins, or NULL to search the usual ones. */
};
/* Returns the directory of the CNI plugins, given the value of --cni-bin or NULL. */
const char *containerd_cni_bin(const char *given);
/* Takes the steps of containerd_ensure that find mistakes, without touching the node's files or its containerd. */
MUST_CHECK int containerd_check(const struct containerd_options *options, struct error *err);
/* Starts containerd unless it is running, waits until it responds, and imports the pause image. A running containerd is
 * restarted if it hangs, if its configuration has changed, if the machine's CAs have changed, or if its proxy or CA
 * variables differ from those of this process. The agent calls this again when the runtime has disappeared.
 *
 * On success, *socket is the path of containerd's socket, which the caller frees with mem_free. On failure, the error
 * says what is missing and what to install. */
int containerd_ensure(const struct containerd_options *options, char **socket, struct error *err);
/* Configures the pod network of a running containerd once the ranges are known, and waits until it has been loaded.
 * containerd is restarted if it needs other CNI directories. */
int containerd_set_network(const struct containerd_options *options, struct error *err);
/* Rotates containerd's log to containerd.log.1 if it has become large. It is called periodically. */
void containerd_trim_log(const char *dir);
/* Stops the node's containerd with all of its containers, and removes its mounts. The images are kept. */
int containerd_stop(const char *dir, struct error *err);
/* Lets other users than root pass through containerd's state directory, as they can through the usual /run/containerd.
 * A pod with a user namespace could not reach its root file system otherwise. */
int containerd_allow_user_namespaces(const char *node_dir, struct error *err);

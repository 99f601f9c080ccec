/* Keeps the logs of a pod in the layout that log collectors know from the kubelet:
 *
 *   PODS/NS_POD_UID/CONTAINER/N.log        the log of run N; PODS is usually /var/log/pods
 *   LINKS/POD_NS_CONTAINER-ID.log          a link to it; LINKS is /var/log/containers
 *
 * DIR/logs/NS_POD_UID, the pod's "entry", is then a link to the pod's directory in PODS. Other programs share PODS and
 * LINKS, so only entries of the given pod are ever removed there. The functions block. */
#pragma once

#include "base/error.h"

#include <stdint.h>

/* Returns the bytes that the files below `dir` take on the disk. */
int64_t pod_logs_size(const char *dir);

/* A pod's logs on their way from the node's directory to PODS. */
struct pod_logs_move {
    const char *entry;  /* DIR/logs/NS_POD_UID, which a new pod does not have yet. */
    const char *target; /* PODS/NS_POD_UID */
    /* A path next to `entry`, at which the files wait until they have been copied to another file system. */
    const char *waiting;
    /* Makes the runtime reopen the logs of the pod's running containers. */
    int (*reopen)(void *ctx, struct error *err);
    void *ctx;
};
/* Moves the logs without losing a line, even while containers write to them. If they have to be copied, the current
 * file of a running container becomes a rotated one. After a failure or a crash, another call finishes the work.
 * Returns E_BUSY if the runtime has not closed an old file yet. */
int pod_logs_move(const struct pod_logs_move *move, struct error *err);

/* One run of a container. */
struct pod_logs_run {
    const char *dir; /* PODS/NS_POD_UID */
    const char *ns, *pod, *container, *id;
    unsigned attempt;
};
/* Creates the run's link in `links`, unless the link exists or the run has no log. */
int pod_logs_link(const char *links, const struct pod_logs_run *run, struct error *err);
/* Prepares `links` for a new run. It removes the container's links whose logs are gone, and those of an earlier
 * container with the same attempt number, through which collectors would read the log twice. */
void pod_logs_unlink_earlier(const char *links, const struct pod_logs_run *run);
/* Removes the pod's directory `dir` in PODS, and all links into it. */
void pod_logs_remove(const char *links, const char *dir);

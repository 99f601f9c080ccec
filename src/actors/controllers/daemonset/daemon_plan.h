/* Decides what a DaemonSet does with its pods on one node. It does no I/O.
 *
 * Without maxSurge, a node has at most one pod, so the old pod is deleted before the new one is created. With maxSurge,
 * the new pod starts alongside the old one, which is deleted when the new one is available. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct object;

struct daemon_pod {
    struct object *object;
    bool finished; /* The pod has failed or succeeded. */
    bool deleting;
    bool ready;
    bool available; /* The pod has been ready for spec.minReadySeconds. */
    bool updated;   /* The pod has the set's current template. */
    bool doomed;    /* Set by daemon_plan if the pod must be deleted. */
};

struct daemon_view {
    bool wanted;  /* The node should run a pod of the set. */
    bool allowed; /* A pod that is already on the node may stay there. */
    /* Pods with an old template are replaced, because the strategy is RollingUpdate. */
    bool rolls;
    bool surge;
    /* The pods for this node. Bound pods come first, and each group is sorted oldest first. */
    struct daemon_pod *pods;
    size_t count;
};

/* The next action that a node needs. */
enum daemon_need {
    DAEMON_NOTHING,
    DAEMON_POD, /* The node needs a new pod immediately. */
    /* The node has a working old pod, which should be replaced when the rollout's limit allows it. */
    DAEMON_UPDATE,
    /* The node's pod is being replaced or is unavailable, which counts against the rollout's limit. */
    DAEMON_PROGRESS
};

/* Returns the next action that the node needs, and sets `doomed` on the pods that must be deleted. */
enum daemon_need daemon_plan(const struct daemon_view *v);

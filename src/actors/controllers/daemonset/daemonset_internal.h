/* Declarations that the files of the DaemonSet controller share.
 *
 * For each set, the leader keeps an index of the nodes that have or need one of its pods (daemon_index.c). A change of
 * a node or pod marks that node. When the set is reconciled, only the marked nodes are evaluated (daemon_look.c), using
 * the rules for a single node (daemon_rules.c, daemon_plan.c). The evaluation maintains totals and lists of nodes.
 * These determine which nodes get a pod (daemon_pod.c), how a rolling update proceeds, and the status (daemonset.c).
 *
 * A new leader or a new spec requires a scan of all nodes, which can take many turns. */
#pragma once

#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/revisions.h"
#include "actors/controllers/common/work_batch.h"
#include "actors/controllers/daemonset/daemon_plan.h"

/* The counts in the status of a DaemonSet. The struct also holds the contribution of one node, where each count is 0 or
 * 1. */
struct daemon_counts {
    int32_t desired, current, misscheduled, ready, available, updated;
    /* The number of nodes that count against the maxUnavailable or maxSurge of a rolling update. */
    int32_t in_progress;
};

/* The parts of a pod template that determine which nodes are eligible. All fields except `tolerations` point into the
 * body of the DaemonSet. */
struct daemon_rules {
    struct str node;
    struct mp selector, affinity;
    struct buf tolerations; /* The template's tolerations together with the automatic ones. */
};

struct daemon_node {
    struct tree_node by_name; /* Links the node into set->nodes. */
    istr name;
    struct daemon_set *set;
    /* Links the node into set->looks while it is marked for evaluation. */
    struct delay_queue_item look;
    struct list link;     /* Links the node into one of the set's lists. */
    struct object **pods; /* The set's pods for this node, borrowed from the world. */
    uint32_t count, cap;
    /* Whether the node should run a pod, and whether an existing pod may stay. */
    bool wanted, allowed;
    bool exists; /* The Node existed at the last evaluation. */
    /* The revision at which the node was added or its eligibility last changed. */
    uint64_t cause;
    struct daemon_counts counted;
    /* The state of the backoff with which failed pods on this node are replaced. */
    uint32_t failures;
    uint32_t failed_generation; /* The set's generation at the last failure. */
    uint64_t retry_ms;
};

struct daemon_set {
    struct uid uid;
    struct list link; /* Links the set into daemon_sets.in_order or daemon_sets.removed. */
    struct world *world;
    istr ns;
    char *name;
    struct revisions revisions;
    struct tree nodes;        /* The entries of type struct daemon_node, by name. */
    struct delay_queue looks; /* The nodes that are marked for evaluation. */
    struct list missing;      /* The nodes that need a new pod immediately. */
    struct list outdated;     /* The nodes that have a working pod with an old template. */
    /* With maxSurge, outdated nodes that may not get a new pod are in this list instead. */
    struct list unwanted;
    struct daemon_counts counts;
    bool is_scanning;   /* The counts and lists are incomplete until the scan ends. */
    struct buf scanned; /* The name of the last node that the scan has evaluated. */
    /* The body of the DaemonSet at its last reconciliation, or NULL before the first one. */
    struct doc *body;
    /* The REVISION_LABEL value of up-to-date pods at the last reconciliation. */
    char *label;
    struct daemon_rules rules;
    /* --- creating pods --- */
    uint32_t failures;       /* The number of consecutive pod creations that were rejected. */
    uint64_t next_create_ms; /* No pod is created before this time. */
    /* The number of Events about created or deleted pods that may still be recorded for this reconciliation. */
    uint32_t events_left;
    uint64_t next_status_ms; /* The status is not written before this time. */
    uint64_t rested_ms;      /* The state of pace_next_write. */
};

struct daemon_sets { /* The state of the DaemonSet controller. */
    struct reconciler reconciler;
    struct dependents pods, revisions;
    struct recorder *recorder;
    uint32_t status_every_ms;
    struct map sets; /* Maps a UID to its struct daemon_set. */
    /* All entries of `sets`, in the order in which they were added. */
    struct list in_order;
    struct list removed; /* The sets that no longer exist, and whose nodes are still to be freed. */
};

/* --- daemon_index.c --- */
struct daemon_set *daemon_set_find_or_make(struct daemon_sets *c, const struct object *set);
void daemon_set_remove(struct daemon_sets *c, const struct uid *uid);
/* Frees the removed sets until the turn is over. */
void daemon_sets_collect(struct daemon_sets *c);
void daemon_set_start_scan(struct daemon_set *s);
void daemon_sets_clear(struct daemon_sets *c);
void daemon_pod_moved(struct dependents *d, const struct object *owner, const struct object *before,
                      struct object *after);
void daemon_revision_moved(struct dependents *d, const struct object *owner,
                           const struct object *before, struct object *after);
/* Marks the changed node for evaluation in every set that the change affects, and queues those sets. */
void daemon_node_changed(struct daemon_sets *c, struct str name, uint64_t revision);
struct daemon_node *daemon_node_find_or_make(struct daemon_set *s, struct str name);
/* Frees the index entry if the node neither has nor needs a pod. */
void daemon_node_release(struct daemon_node *n);

/* --- daemon_rules.c --- */
void daemon_rules_read(struct daemon_rules *r, const struct doc *set);
void daemon_rules_free(struct daemon_rules *r);
/* Sets *wanted if a new pod may start on the node, and *allowed if a pod that is already there may stay. */
void daemon_rules_apply(const struct daemon_rules *r, const struct object *node, bool *wanted,
                        bool *allowed);

/* The state of one reconciliation of a DaemonSet. */
struct daemon_turn {
    struct daemon_sets *controller;
    struct work_item *item;
    const struct object *object;
    struct daemon_set *set;
    struct work_batch batch;
    uint64_t now_ms;
    int64_t now_s, min_ready_s;
    bool rolls, surge;
    unsigned commands_left;
};

/* Evaluates all marked nodes of the set, and deletes the pods that must not stay (daemon_look.c). Returns false
 * if the item yields. */
bool daemon_look(struct daemon_turn *t);

/* daemon_pod_body returns the body that all new pods of the set share, and daemon_pod_create returns the command that
 * creates such a pod for one node (daemon_pod.c). `node` is the template's nodeName, or NULL. */
struct doc *daemon_pod_body(const struct daemon_turn *t, istr *node);
struct command *daemon_pod_create(const struct daemon_turn *t, const struct doc *body, istr node,
                                  const struct daemon_node *n);

/* The scheduler's table of nodes, with one compact row for each node, updated on every change.
 *
 * A row keeps its index as long as the node exists or pods are bound to its name. After that, another node may reuse
 * it. The index of every row that changes is appended to a change log, so that data derived from the table
 * (node_ranking.h) can catch up in time proportional to the number of changes. This code does no I/O and runs on the
 * core thread. */
#pragma once

#include "actors/scheduler/pods/pod_view.h"
#include "proto/object/object.h"

struct rule_group; /* Defined in topology.h. */
struct same_pods { /* The pods on one node that share a pod_view. */
    const struct pod_view *view;
    struct rule_group *group; /* The pods' rule group, or NULL if it has not been needed yet. */
    uint32_t count;
    uint32_t leaving; /* How many of these pods are being deleted. */
    uint32_t gone;    /* How many of these pods are hypothetically removed (topology_suppose). */
};

/* The numbers of devices that ResourceSlices publish for one node. */
struct node_devices {
    uint32_t available; /* The devices of all drivers that can take another allocation. */
    uint32_t accelerators, free_accelerators;
};

struct node_row {
    istr name; /* The node's name, or NULL if the row is free. */
    /* A reference to the Node object. It is NULL if pods are bound to the name but no such Node exists. */
    struct object *object;
    /* Changes when the Node object changes in a way that matters for scheduling, and on node_table_renew. Adding or
     * removing pods does not change it. */
    uint64_t version;
    bool unschedulable, ready, tainted;
    bool unreachable; /* The status of the Ready condition is Unknown. */
    uint32_t zone;    /* The node's zone, as an index into node_table.zones. */
    uint32_t pods, pods_max;
    uint32_t next_free;
    struct node_devices devices;
    uint32_t lacking; /* The features that the node lacks (proto/node/node_features.h). */
    struct resource_row allocatable;
    struct resource_sum used;
    struct extended extended_allocatable, extended_used;
    struct host_ports ports;
    /* All pods that are counted on the node, grouped by view, in no particular order. */
    struct same_pods *same;
    uint32_t same_count, same_cap;
};

enum { NODE_LOG = 65536 /* Must be a power of two. */, ZONES_MAX = 64 };

struct node_table {
    struct node_row *rows;
    /* A hash of each row's node name, used to break ties between equally good nodes. */
    uint64_t *tiebreak;
    /* `count` includes free rows, while `present` is the number of nodes that exist. */
    uint32_t count, cap, present;
    /* The index of the first free row plus 1, or 0. Free rows are chained through next_free. */
    uint32_t free;
    struct hash_set by_name; /* The rows that have a name, hashed by its address. */
    /* The zone names. Index 0 stands for no zone, and for all zones that do not fit in the array. */
    istr zones[ZONES_MAX];
    uint32_t zone_nodes[ZONES_MAX]; /* The index of a zone without nodes can be reused. */
    uint32_t zone_count;
    uint32_t changed[NODE_LOG];
    uint64_t sequence; /* The sequence number of the next entry in the change log `changed`. */
    uint64_t versions;
    /* Every node counts as ready, so that only its taints keep pods away. Otherwise the Ready condition stands in for
     * the taint that the node lifecycle controller is about to set. */
    bool ignores_readiness;
};

void node_table_init(struct node_table *t);
void node_table_free(struct node_table *t);
void node_table_clear(struct node_table *t);
/* Makes space for this many rows, so that the table need not move while they are added. */
void node_table_reserve(struct node_table *t, size_t rows);
/* Adds or updates a node. Returns false if nothing that matters for scheduling has changed. */
bool node_table_put(struct node_table *t, struct object *node);
void node_table_drop(struct node_table *t, istr name);
/* Returns the index of the node's row, and creates the row if necessary. The caller must give a new row a Node
 * object or a pod, because an empty row would never be freed. */
uint32_t node_table_make(struct node_table *t, istr name);
/* Adds a pod to its node's usage. Set `is_first`, which saves a search, only if no pod there has this view. */
void node_table_add_pod(struct node_table *t, uint32_t index, const struct pod_view *pod,
                        bool is_first);
/* Subtracts a pod from its node's usage, and frees the row if it has neither a Node object nor pods. */
void node_table_remove_pod(struct node_table *t, uint32_t index, const struct pod_view *pod);
/* Logs the row as changed, so that all data derived from it is re-evaluated. */
void node_table_touch(struct node_table *t, uint32_t index);
/* Logs the node's row as changed and gives it a new version, which also invalidates results that are cached by version.
 * Call it when the node's volumes or CSI drivers have changed. */
void node_table_renew(struct node_table *t, istr name);
/* Sets the numbers of a node's devices, unless the node has no row. */
void node_table_set_devices(struct node_table *t, istr name, struct node_devices devices);
/* Adds `more` to the number of pods with this view that are being deleted. Such pods still use capacity. */
void node_table_leave(struct node_table *t, uint32_t index, const struct pod_view *pod, int more);
/* Returns a copy of the row from which pods can be removed hypothetically. The caller frees its `extended_used`. */
struct node_row node_row_copy(const struct node_row *row);
/* Adds the pod's slot and requests to the row's usage if `sign` is 1, or subtracts them if it is -1. */
void node_row_count(struct node_row *row, const struct pod_view *pod, int sign);
struct same_pods *node_row_same(const struct node_row *row, const struct pod_view *pod);
/* Returns the index of the node's row, or -1 if the name is unknown. */
int64_t node_table_index(const struct node_table *t, istr name);
/* Prefetches the node's row. Returns an index that is probably the row's, or -1. */
int64_t node_table_prefetch(const struct node_table *t, istr name);
/* Returns whether node `a` is preferred to node `b` when all else is equal. The result is the same on every master. */
bool node_table_before(const struct node_table *t, uint32_t a, uint32_t b);

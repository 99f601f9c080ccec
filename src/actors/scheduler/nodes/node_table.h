/* The nodes as the scheduler sees them: rows of integers, updated with every change.
 *
 * A row keeps its index for as long as the node exists or pods are bound to its name; then another
 * node may use it. The index of each row that changes is appended to a log, so that what is derived
 * from the table (node_ranking.h) catches up in time proportional to the changes. Pure; core
 * thread. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_NODES_NODE_TABLE_H
#define LOGSHIP_ACTORS_SCHEDULER_NODES_NODE_TABLE_H

#include "actors/scheduler/pods/pod_view.h"
#include "proto/object/object.h"

struct rule_group; /* topology.h */
struct same_pods { /* pods of a node that have the same view */
    const struct pod_view *view;
    struct rule_group *group; /* NULL: nobody asked for it yet */
    uint32_t count;
    uint32_t leaving; /* of them: being deleted */
    uint32_t gone;    /* of them: in thought only (topology_suppose) */
};

struct node_row {
    istr name; /* NULL: a free row */
    /* A reference; NULL: pods are bound to the node, but there is no Node object. */
    struct object *object;
    uint64_t version; /* changes with the node object, not with the pods */
    bool unschedulable, ready, tainted;
    uint32_t zone; /* index in `zones` */
    uint32_t pods, pods_max;
    uint32_t next_free;
    struct resource_row allocatable;
    struct resource_sum used;
    struct host_ports ports;
    struct same_pods *same; /* all pods that are counted, in no certain order */
    uint32_t same_count, same_cap;
};

enum { NODE_LOG = 65536 /* a power of two */, ZONES_MAX = 64 };

struct node_table {
    struct resource_names names;
    struct node_row *rows;
    uint64_t *tiebreak;           /* by row: decides between equal nodes; a hash of the name */
    uint32_t count, cap, present; /* rows in use or free; nodes that exist */
    uint32_t free;                /* the first free row + 1; chained by next_free */
    struct map by_name;           /* name -> row */
    istr zones[ZONES_MAX];        /* 0: no zone, and all zones beyond ZONES_MAX */
    uint32_t zone_count;
    uint32_t changed[NODE_LOG];
    uint64_t sequence; /* of the next change */
    uint64_t versions;
};

void node_table_init(struct node_table *t);
void node_table_free(struct node_table *t);
void node_table_clear(struct node_table *t);
/* Adds or updates a node. False: nothing changed that matters for placing. */
bool node_table_put(struct node_table *t, struct object *node);
void node_table_drop(struct node_table *t, istr name);
/* Counts a pod on its node (sign 1), or no longer (-1). */
void node_table_use(struct node_table *t, istr node, const struct pod_view *pod, int sign);
/* Whatever is derived from this row has to look at it again. */
void node_table_touch(struct node_table *t, uint32_t index);
/* The same, and also at what depends on the version: the node's volumes or drivers have changed. */
void node_table_renew(struct node_table *t, istr name);
/* So many more of the pods with this view are being deleted. They still take room. */
void node_table_leave(struct node_table *t, uint32_t index, const struct pod_view *pod, int more);
struct same_pods *node_row_same(const struct node_row *row, const struct pod_view *pod);
int64_t node_table_index(const struct node_table *t, istr name); /* -1: unknown */
/* Whether node a is preferred to b when all else is equal: the same on every master. */
bool node_table_before(const struct node_table *t, uint32_t a, uint32_t b);

#endif

/* Encodes objects as the rows of the web UI's overview. Each row is a short JSON array. This module does no I/O.
 *
 *   node       ["n1","Ready"], plus "SchedulingDisabled" if the node is cordoned
 *   workload   ["Deployment","default","web",OWNER,WANTED,READY], plus "Terminating", "Failed" or "Complete"
 *   pod        ["web-1-x",NODE,OWNER]; unless it is running, ready and never restarted, kubectl's columns follow:
 *              [..,STATE,READY,CONTAINERS,RESTARTS,SINCE]
 *   Service    ["default","web",READY,NOT_READY]; the address counts are omitted if it has no Endpoints
 *
 * OWNER is the row number of the workload that controls the object, and NODE is the row number of the pod's node; -1
 * means that there is none. NODE is a name if the node has no row. SINCE is the number of seconds since the pod's last
 * restart, and is omitted if unknown. Pod rows are grouped into one array per namespace.
 *
 * If the client may not see some objects, a "hidden" field after the rows gives their number for each array. */
#pragma once

#include "base/arena.h"
#include "kube/table/table.h"

enum overview_part { PART_NODES, PART_WORKLOADS, PART_SERVICES, PART_PODS, OVERVIEW_PARTS };

struct overview_rows {
    struct buf json;
    unsigned begun; /* The number of parts that have been opened. */
    bool empty;     /* The array that was opened last has no row yet. */
    size_t hidden[OVERVIEW_PARTS];
    struct map endpoints; /* The Endpoints objects that were added, by namespace and name. */
    istr ns;              /* The namespace of the last pod. */
    /* The row numbers of nodes by name, and of workloads by UID. The numbers are stored in `memory`. */
    struct map nodes, owners;
    struct arena *memory;
    struct table table;
    /* The body of the last pod. Pods of one owner share a body, so `owner` can be reused. */
    const struct doc *body;
    int64_t owner;
};

/* Enumerates the kinds in an overview, in the order in which their objects must be passed to overview_rows_add. Returns
 * NULL after the last kind. */
const struct kind *overview_kind(unsigned index);

void overview_rows_init(struct overview_rows *rows, int64_t now_s);
/* Adds the object to the overview. The object must stay alive as long as `rows`. */
void overview_rows_add(struct overview_rows *rows, const struct object *o);
/* Counts the object as hidden instead of adding a row. Endpoints, and workloads that have a controller, are not
 * counted. */
void overview_rows_hide(struct overview_rows *rows, const struct object *o);
/* Closes the arrays and appends the "hidden" counts. */
void overview_rows_end(struct overview_rows *rows);
void overview_rows_free(struct overview_rows *rows);

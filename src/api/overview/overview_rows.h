/* The rows of an overview: objects as short JSON arrays. Pure.
 *
 *   a node       ["n1","Ready"], and "SchedulingDisabled"
 *   a workload   ["Deployment","default","web",OWNER,WANTED,READY], and its state if it is not well
 *   a pod        ["web-1-x",NODE,OWNER], and what kubectl shows unless it runs and never restarted:
 *                [..,STATE,READY,CONTAINERS,RESTARTS,SINCE]
 *   a Service    ["default","web",READY,NOT_READY]: its addresses; missing if it has no Endpoints
 *
 * OWNER is the row of the workload that controls the object, and NODE that of the pod's node; -1:
 * there is none. NODE is a name if the node has no row. SINCE is how many seconds ago the pod restarted
 * last; missing: unknown. The rows of pods stand in an array for each namespace.
 *
 * Behind the rows, "hidden" says how many objects of each array the client may not see, if there are any. */
#ifndef LOGSHIP_API_OVERVIEW_OVERVIEW_ROWS_H
#define LOGSHIP_API_OVERVIEW_OVERVIEW_ROWS_H

#include "base/arena.h"
#include "kube/table/table.h"

enum overview_part { PART_NODES, PART_WORKLOADS, PART_SERVICES, PART_PODS, OVERVIEW_PARTS };

struct overview_rows {
    struct buf json;
    unsigned begun; /* parts */
    bool empty;     /* the last of them has no row yet */
    size_t hidden[OVERVIEW_PARTS];
    struct map endpoints;     /* by namespace and name: those that were added */
    istr ns;                  /* of the last pod */
    struct map nodes, owners; /* by name, and by uid: the number of the row, in `memory` */
    struct arena *memory;
    struct table table;
    const struct doc *body; /* of the last pod: pods of one owner share it */
    int64_t owner;
};

/* The kinds that an overview holds, in the order in which overview_rows_add needs their objects. */
const struct kind *overview_kind(unsigned index); /* NULL after the last one */

void overview_rows_init(struct overview_rows *rows, int64_t now_s);
/* The object must live as long as the rows. */
void overview_rows_add(struct overview_rows *rows, const struct object *o);
void overview_rows_hide(struct overview_rows *rows, const struct object *o); /* only counts it */
void overview_rows_end(struct overview_rows *rows);                          /* closes the arrays */
void overview_rows_free(struct overview_rows *rows);

#endif

/* Objects as rows of a Table (meta.k8s.io/v1), which kubectl prints. Columns come from columns.tsv,
 * cells from the layouts in table_kinds.c. A kind that has neither shows Name and Created At. */
#ifndef LOGSHIP_KUBE_TABLE_TABLE_H
#define LOGSHIP_KUBE_TABLE_TABLE_H

#include "kube/crd/definition.h"
#include "proto/object/object.h"

/* Appends the JSON array of columnDefinitions. `without_legacy` leaves out the columns that Kubernetes has removed. */
void table_put_columns(const struct kind *kind, bool without_legacy, struct buf *json);

/* The state while rows are written; begins as {.now_s = ...}. It keeps what was found for one row
 * for the next, since pods of one owner share their body; so the objects must live as long as the
 * table. */
struct table {
    int64_t now_s;       /* for ages */
    bool without_legacy; /* as for table_put_columns */
    const struct kind *kind;
    const struct cell *layout; /* of kind */
    const struct doc *pod_body;
    struct mp pod_gates;
    struct mp pod_init_list;
    uint32_t pod_containers, pod_inits, pod_sidecars;
    const char *completed; /* of the last row: the JSON of its condition Completed, or NULL */
};
/* Appends one row's JSON array of cells. */
void table_put_cells(struct table *t, const struct object *o, struct buf *json);
/* What the row of a pod says, for summaries of many pods. */
struct table_pod_state {
    char text[64]; /* the word of the column STATUS */
    unsigned ready, containers;
    int64_t restarts, restarted_s; /* the last time; 0: unknown */
};
void table_read_pod(struct table *t, const struct object *pod, struct table_pod_state *out);
/* Append the columns, and the cells, of the Scale of an object. */
void table_put_scale_columns(struct buf *json);
void table_put_scale_cells(struct table *t, const struct object *o, struct mp scale,
                           struct buf *json);
/* Like table_put_cells, for a custom object as this version of its definition shows it. */
void table_put_custom_cells(const struct definition_version *v, const struct object *o,
                            int64_t now_s, struct buf *json);

#endif

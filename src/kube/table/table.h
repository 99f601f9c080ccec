/* Formats objects as rows of a Table (meta.k8s.io/v1), which kubectl prints. The columns come from columns.tsv, and the
 * cells from the layouts in table_kinds.c. A kind that has neither shows the columns Name and Created At. */
#pragma once

#include "kube/crd/definition.h"
#include "proto/object/object.h"

/* Appends the JSON array of columnDefinitions. `without_legacy` omits the columns that Kubernetes has removed. */
void table_put_columns(const struct kind *kind, bool without_legacy, struct buf *json);

/* The state for writing the rows of one table. Initialize it as {.now_s = ...}. It caches information from one row for
 * the next, because pods of the same owner share their body. The objects must therefore live as long as the table. */
struct table {
    int64_t now_s;       /* The current time, from which ages are computed. */
    bool without_legacy; /* Omits the cells of the columns that Kubernetes has removed. */
    const struct kind *kind;
    const struct cell *layout; /* The cached layout for `kind`. */
    const struct doc *pod_body;
    struct mp pod_gates;
    struct mp pod_init_list;
    uint32_t pod_containers, pod_inits, pod_sidecars;
    /* The JSON of the row condition Completed for the row that was written last, or NULL if it has none. */
    const char *completed;
};
/* Appends the cells of one row as a JSON array. */
void table_put_cells(struct table *t, const struct object *o, struct buf *json);
/* The values in a pod's table row, for callers that summarize many pods. */
struct table_pod_state {
    char text[64]; /* The text of the STATUS column. */
    unsigned ready, containers;
    /* The number of restarts, and the time of the last one, which is 0 if it is unknown. */
    int64_t restarts, restarted_s;
};
void table_read_pod(struct table *t, const struct object *pod, struct table_pod_state *out);
/* These two functions append the columns and the cells for the Scale subresource of an object. */
void table_put_scale_columns(struct buf *json);
void table_put_scale_cells(struct table *t, const struct object *o, struct mp scale,
                           struct buf *json);
/* Works like table_put_cells for a custom resource, using the printer columns of the CRD version `v`. */
void table_put_custom_cells(const struct definition_version *v, const struct object *o,
                            int64_t now_s, struct buf *json);

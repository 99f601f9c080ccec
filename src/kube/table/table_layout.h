/* Layouts: the rows of a kind as a list of cells, each with the place of its value and its
 * format. */
#ifndef LOGSHIP_KUBE_TABLE_TABLE_LAYOUT_H
#define LOGSHIP_KUBE_TABLE_TABLE_LAYOUT_H

#include "kube/table/table_row.h"

enum cell_format {
    CELL_END,
    CELL_NAME,
    CELL_AGE,
    CELL_CREATED, /* the time, and not the age */
    CELL_TEXT,
    CELL_INT, /* or the fallback, if there is one */
    CELL_BOOL,
    CELL_TRUE_FALSE, /* "True" or "False" */
    CELL_BOOL_TEXT,  /* "true" or "false" */
    CELL_COUNT,      /* the number of items or pairs */
    CELL_ITEMS,      /* the texts in a list, with commas */
    CELL_LABELS,
    CELL_SELECTOR,
    CELL_SINCE,  /* the age of a time */
    CELL_NAMES,  /* the names of the containers in a pod spec */
    CELL_IMAGES, /* their images */
    CELL_CODE,   /* written by `put`, which may write several cells */
};

typedef void cell_fn(struct table_row *r);

struct cell {
    enum cell_format format;
    const char *path;     /* in the body; "status.x" is x in the status */
    const char *fallback; /* for a missing value; NULL: "" */
    cell_fn *put;
};

/* The cells of this kind, up to CELL_END. */
const struct cell *table_layout_of(const struct kind *kind, bool without_legacy);
void table_layout_write(struct table_row *r, const struct cell *cells);

/* Functions for CELL_CODE. */
cell_fn cells_pod, cells_node, cells_service, cells_event; /* whole rows */
cell_fn cell_controller, cell_ready, cell_job_status, cell_completions, cell_duration, cell_hosts,
    cell_addresses, cell_ingress_ports, cell_parameters, cell_volume_modes, cell_volume_class,
    cell_volume_status, cell_volume_claim, cell_claim, cell_scale_target, cell_targets,
    cell_subjects, cell_signing_state, cell_class_name, cell_quota, cell_slice_ports,
    cell_slice_endpoints, cell_role, cell_api_server, cell_available, cell_dangling,
    cell_storage_versions, cell_component, cell_endpoints, cell_namespace_phase,
    cell_configmap_count, cell_parent, cell_param_kind, cell_param_ref, cell_device_state,
    cell_signing_duration, cell_driver_tokens, cell_attributes_class;

#endif

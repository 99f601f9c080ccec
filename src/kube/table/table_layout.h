/* A layout describes the table row of a kind as a list of cells. Each cell has the path of its value and a format. */
#pragma once

#include "kube/table/table_row.h"

enum cell_format {
    CELL_END,
    CELL_NAME,
    CELL_AGE,
    CELL_CREATED, /* The creation time as a timestamp instead of an age. */
    CELL_TEXT,
    /* An integer. A missing value is shown as the fallback, or as 0 if there is no fallback. */
    CELL_INT,
    CELL_BOOL,
    CELL_TRUE_FALSE, /* A boolean as the string "True" or "False". */
    CELL_BOOL_TEXT,  /* A boolean as the string "true" or "false". */
    CELL_COUNT,      /* The number of items in a list or pairs in a map. */
    CELL_ITEMS,      /* The strings in a list, separated by commas. */
    CELL_LABELS,
    CELL_SELECTOR,
    CELL_SINCE,     /* The time that has passed since a timestamp. */
    CELL_NAMES,     /* The names of the containers in a pod spec. */
    CELL_IMAGES,    /* The images of the containers in a pod spec. */
    CELL_CONDITION, /* The type of the last condition in a list that is true. */
    CELL_RESOURCE,  /* A GroupResource, as in "deployments.apps". */
    CELL_CODE,      /* One or more cells that the function `put` writes. */
};

typedef void cell_fn(struct table_row *r);

struct cell {
    enum cell_format format;
    /* The path of the value in the object's body. A path "status.x" refers to x in the status. */
    const char *path;
    /* The text for a value that is missing or empty. NULL means the empty string. */
    const char *fallback;
    cell_fn *put;
};

/* Returns the layout for this kind, as an array of cells that ends with CELL_END. */
const struct cell *table_layout_of(const struct kind *kind, bool without_legacy);
void table_layout_write(struct table_row *r, const struct cell *cells);

/* These functions write CELL_CODE cells. Each cells_* function writes a whole row. */
cell_fn cells_pod, cells_node, cells_service, cells_event;
cell_fn cell_controller, cell_ready, cell_job_status, cell_completions, cell_duration, cell_hosts,
    cell_addresses, cell_ingress_ports, cell_parameters, cell_volume_modes, cell_volume_class,
    cell_volume_status, cell_volume_claim, cell_claim, cell_scale_target, cell_targets,
    cell_subjects, cell_signing_state, cell_class_name, cell_quota, cell_slice_ports,
    cell_slice_endpoints, cell_role, cell_api_server, cell_available, cell_dangling,
    cell_storage_versions, cell_component, cell_endpoints, cell_namespace_phase,
    cell_configmap_count, cell_parent, cell_param_kind, cell_param_ref, cell_device_state,
    cell_signing_duration, cell_driver_tokens, cell_attributes_class;

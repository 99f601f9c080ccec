/* The fields that a field selector can name. They are compiled from selectable_fields.tsv, and follow Kubernetes even
 * where its value is always empty, as for status.podIPs. */
#pragma once

#include "proto/schema/schema.h"

enum field_source {
    FROM_NAME,
    FROM_NAMESPACE,
    FROM_NODE,
    FROM_PHASE,
    FROM_BODY,
    FROM_STATUS,
    FROM_VOLUME, /* This Logship extension selects by the node that holds a volume's directory. */
    FROM_CUSTOM, /* A CRD declares the field. */
};

struct selectable_field {
    const struct kind *kind; /* This is NULL if every kind has the field. */
    const char *field;
    enum field_source from;
    const char *path;     /* The path of the value within the body or the status. */
    const char *missing;  /* The value that is assumed if the field is missing. */
    const char *fallback; /* The path to use for objects without a value at `path`, or NULL. */
};

extern const struct selectable_field schema_selectable_fields[];
extern const unsigned schema_selectable_field_count;

/* Writes Kubernetes Status objects, which are the body of every error response and of some successful ones. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"
#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

struct status {
    int code;
    const char *reason; /* The Status reason, or NULL for the default reason of the code. */
    const char *message;
    /* The fields from `name` to `causes` make up the Status details. Empty and NULL ones are omitted. */
    struct str name;
    const char *group, *kind;
    const char *uid;
    const struct causes *causes;
    /* If this is a map, it holds details from a webhook, which replace the name, group, kind, uid and causes. */
    struct mp foreign_details;
    bool detailed; /* The details are written even if they are empty. */
    unsigned retry_after_s;
    const char *next; /* A continue token for the rest of a list, or NULL. */
};

/* Appends the Status as JSON. A code below 400 produces the status "Success". For an invalid object, kubectl prints
 * only the causes, so if such a Status has none, its message is added as a cause. */
void status_put(const struct status *s, struct buf *json);
const char *status_reason(int code);
/* Appends a Warning header line with this text. */
void status_put_warning(struct str text, struct buf *headers);
/* Appends the resource's name as messages show it, such as "pods" or "replicasets.apps". */
void status_resource(const struct kind_version *v, struct buf *out);

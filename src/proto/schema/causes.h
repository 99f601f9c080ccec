/* A list of validation errors for a document, worded as in Kubernetes. Each error becomes a cause in the details of a
 * Status with the reason Invalid. The list grows up to a limit and owns its strings. {0} is an empty list. */
#pragma once

#include "proto/codec/mp.h"

struct cause {
    /* The cause type: FieldValueRequired, FieldValueInvalid, FieldValueNotSupported, FieldValueForbidden,
     * FieldValueDuplicate or FieldValueTooLong. */
    const char *reason;
    char *field;   /* The path of the field, such as "spec.containers[0].name". */
    char *message; /* The message in the wording of Kubernetes, such as "Required value". */
};
struct causes {
    struct cause *items;
    size_t count, cap;
};

/* Adds a cause, unless the list is full. It copies `field` and the formatted message, but not `reason`. */
void causes_add(struct causes *c, const char *reason, const char *field, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Returns whether the list is full, in which case callers can skip the work of composing a message. */
bool causes_full(const struct causes *c);
/* Appends the text in quotes, escaped as Go prints it. A long text is truncated. */
void causes_put_text(struct str text, struct buf *out);
/* Appends a value for use in a message: a string as causes_put_text does, and any other value as JSON. Appends nothing
 * if the list is full. */
void causes_put_value(const struct causes *c, struct mp value, struct buf *out);
/* Appends the message of the Status, such as 'Deployment.apps "x" is invalid: spec.replicas: Invalid value: -1: ...'.
 * Pass "" as `group` for the core group. */
void causes_put_message(const struct causes *c, const char *group, const char *kind,
                        struct str name, struct buf *out);
/* Keeps the first `count` causes and frees the rest. */
void causes_cut(struct causes *c, size_t count);
void causes_free(struct causes *c);

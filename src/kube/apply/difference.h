/* Lists the differences between two documents, field by field, in a form that is meant for people to read.
 *
 * Paths are written as in `kubectl explain`, plus the keys of list elements: "spec.replicas",
 * "spec.containers[name=web].image", "data[\"nginx.conf\"]". The schema determines which lists are matched by which
 * keys (typed_view.h); any other list is compared as one value. An added or removed value is reported as one
 * difference, including everything below it, except that top-level objects such as `spec` are always broken down into
 * their fields. This module does no I/O. */
#pragma once

#include "kube/apply/typed_view.h"

struct difference {
    struct str path; /* The path of the field. It is valid only during the callback. */
    /* The old and new values. A value that does not exist is MP_END. */
    struct mp before, after;
};
typedef void difference_fn(void *ctx, const struct difference *d);
/* Calls `fn` for each difference. `type` is the type of both documents, or NULL if it is unknown, as for custom
 * resources. MP_END stands for an empty document. */
void difference_each(const struct type *type, struct mp before, struct mp after, difference_fn *fn,
                     void *ctx);

/* These functions append one step to a path: a key as in ".replicas" or "[\"nginx.conf\"]", or a list element as in
 * "[name=web]" or "[port=80,protocol=TCP]". */
void difference_put_key(struct buf *path, struct str key);
void difference_put_element(struct buf *out, struct typed_view list, struct mp element);

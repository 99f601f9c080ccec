/* The differences of two documents, field by field, for people to read.
 *
 * Paths are written as `kubectl explain` does, with the keys of list elements: "spec.replicas",
 * "spec.containers[name=web].image", "data[\"nginx.conf\"]". Which lists are matched by which keys is the
 * schema's (typed_view.h); other lists are one value. What is new or gone is one difference with all below
 * it, except that the top of a document is always taken apart. Pure. */
#ifndef LOGSHIP_KUBE_APPLY_DIFFERENCE_H
#define LOGSHIP_KUBE_APPLY_DIFFERENCE_H

#include "kube/apply/typed_view.h"

struct difference {
    struct str path;         /* valid for the call */
    struct mp before, after; /* MP_END: there was, or is, none */
};
typedef void difference_fn(void *ctx, const struct difference *d);
/* `type`: of both documents; NULL: unknown, as for custom kinds. MP_END stands for an empty document. */
void difference_each(const struct type *type, struct mp before, struct mp after, difference_fn *fn,
                     void *ctx);

/* The steps of a path: ".replicas" or "[\"nginx.conf\"]"; "[name=web]" or "[port=80,protocol=TCP]". */
void difference_put_key(struct buf *path, struct str key);
void difference_put_element(struct buf *out, struct typed_view list, struct mp element);

#endif

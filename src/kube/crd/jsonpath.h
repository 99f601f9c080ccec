/* The subset of JSONPath that printer columns use: .a.b, ['a'], [0], [-1], [*], .*, and filters
 * such as [?(@.type=="Ready")]. A compiled path lives in its arena and may be used by any
 * thread. */
#ifndef LOGSHIP_KUBE_CRD_JSONPATH_H
#define LOGSHIP_KUBE_CRD_JSONPATH_H

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct jsonpath;

/* The leading dot of `text` is optional. E_INVALID: the path cannot be parsed. */
int jsonpath_compile(struct arena *memory, struct str text, const struct jsonpath **out,
                     struct error *err);
/* The first value that the path selects, or MP_END. */
struct mp jsonpath_first(const struct jsonpath *path, struct mp root);

#endif

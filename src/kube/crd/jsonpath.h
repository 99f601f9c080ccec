/* The subset of JSONPath that printer columns use: .a.b, ['a'], [0], [-1], [*], .*, and filters
 * such as [?(@.type=="Ready")]. A compiled path lives in its arena and may be used by any
 * thread. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct jsonpath;

/* Compiles the path `text`, whose leading dot is optional. Returns E_INVALID if it cannot be parsed. */
int jsonpath_compile(struct arena *memory, struct str text, const struct jsonpath **out,
                     struct error *err);
/* Returns the first value that the path selects in `root`, or MP_END if it selects none. */
struct mp jsonpath_first(const struct jsonpath *path, struct mp root);

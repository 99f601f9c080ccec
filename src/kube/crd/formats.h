/* Finds the values of `format` in a CRD's schemas that have no effect. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

typedef void crd_format_fn(void *ctx, struct str format);
/* Calls `fn` once for each such format that `crd` has and `old` does not. `old` is the stored CRD, or MP_END. */
void crd_formats_each_unrecognized(struct mp crd, struct mp old, crd_format_fn *fn, void *ctx);

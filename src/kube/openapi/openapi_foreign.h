/* Merges and converts the OpenAPI documents of aggregated API servers. These functions do no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends the document `own`, extended by the definitions, the parameters and the paths under /apis/ from `others`. All
 * of them are OpenAPI 2 documents. If a name occurs more than once, the first occurrence wins. */
void openapi_merge(struct mp own, const struct mp *others, size_t count, struct buf *out);

/* Converts the OpenAPI 2 document of a server that does not serve OpenAPI 3, and appends the result. It has the
 * server's definitions, and the operations of the paths that start with `prefix`. An operation has only the parts that
 * kubectl reads, which are its kind and its query parameters. */
void openapi_v3_from_v2(struct mp v2, const char *prefix, struct buf *out);

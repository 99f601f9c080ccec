/* OpenAPI documents of other servers, which serve aggregated APIs. Pure. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_FOREIGN_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_FOREIGN_H

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends `own` with the paths below /apis/, the definitions and the parameters of the others. All are OpenAPI 2
 * documents. Of equal names the first counts. */
void openapi_merge(struct mp own, const struct mp *others, size_t count, struct buf *out);

/* For a server without OpenAPI 3: appends such a document with its definitions, and with the operations of the
 * paths that begin with `prefix`, as far as kubectl reads them: their kinds and query parameters. */
void openapi_v3_from_v2(struct mp v2, const char *prefix, struct buf *out);

#endif

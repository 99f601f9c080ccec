/* OpenAPI documents: the kinds, their fields and their operations, for clients that validate,
 * explain or generate code. They are generated from the schema tables and the definitions of custom
 * kinds.
 *
 * One generator builds a document as msgpack, for OpenAPI 2 or 3. It is sent as JSON, or, for
 * version 2, as gnostic's protobuf messages, which kubectl requires.
 *
 * Pure functions, for any thread. The whole version 2 document takes some tens of milliseconds, so
 * the caller caches it. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_H

#include "base/buf.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* One version of a kind, and the schema if the kind is a custom one. */
struct openapi_kind {
    const struct kind_version *version;
    const char *list_kind; /* NULL: the kind's name with "List" appended */
    struct mp schema;      /* openAPIV3Schema of a custom kind; MP_END: none */
};

enum openapi_form { OPENAPI_JSON, OPENAPI_PROTOBUF };

/* Appends the OpenAPI 2 document with all built-in kinds and those in `more`. */
void openapi_v2_put(enum openapi_form form, const struct openapi_kind *more, size_t count,
                    struct buf *out);
/* The same, merged with the documents of other servers (openapi_foreign.h). It has the versions that Kubernetes has
 * removed only if `with_removed` is true. */
void openapi_v2_put_merged(enum openapi_form form, bool with_removed,
                           const struct openapi_kind *more, size_t count, const struct mp *others,
                           size_t other_count, struct buf *out);
/* Appends the OpenAPI 3 document (JSON) of one group and version: its built-in kinds, and those in
 * `more` that belong to it. */
void openapi_v3_put(struct str group, struct str version, const struct openapi_kind *more,
                    size_t count, struct buf *out);

#endif

/* A cache of OpenAPI documents. Documents without custom kinds are shared by the whole process; the
 * others belong to one instance of the API.
 *
 * A text is immutable and counted by references, so it can still be sent after a newer one has
 * replaced it. Shared texts are made under a lock, once each, in some ten milliseconds. */
#ifndef LOGSHIP_API_DISCOVERY_OPENAPI_CACHE_H
#define LOGSHIP_API_DISCOVERY_OPENAPI_CACHE_H

#include "base/digest.h"
#include "kube/openapi/openapi.h"

#include <stdatomic.h>

struct openapi_text {
    atomic_uint refs;
    char hash[DIGEST_HEX]; /* of the bytes */
    size_t len;
    char bytes[];
};
struct openapi_text *openapi_text_new(const struct buf *bytes); /* copies */
void openapi_text_unref(struct openapi_text *t);                /* NULL is fine */

enum openapi_document { OPENAPI_V2_JSON, OPENAPI_V2_PROTOBUF, OPENAPI_V3 };

/* The custom kinds that are served now. A stamp changes whenever the kind's definition does. */
struct openapi_custom_kinds {
    const struct openapi_kind *kinds;
    const uint64_t *stamps;
    size_t count;
    /* For OpenAPI 2 also the documents of aggregated APIs, with one stamp for all; 0: there are none. */
    const struct mp *others;
    size_t other_count;
    uint64_t others_stamp;
    bool without_removed; /* OpenAPI 2 leaves out the versions that Kubernetes has removed */
};

struct openapi_cache;
struct openapi_cache *openapi_cache_new(void);
void openapi_cache_free(struct openapi_cache *l); /* NULL is fine */
/* A reference to the document, which is made if it is not in the cache. OPENAPI_V3 has one for each
 * group and version; these must be served. One thread at a time for each cache. */
struct openapi_text *openapi_cache_get(struct openapi_cache *l, enum openapi_document which,
                                       struct str group, struct str version,
                                       const struct openapi_custom_kinds *customs);

#endif

/* A cache of OpenAPI documents. Documents without custom resources or aggregated APIs are shared by the whole process,
 * and the others belong to one API instance.
 *
 * A document's text is immutable and reference-counted, so it can still be sent after a newer one has replaced it. Each
 * shared text is generated once, under a lock, which takes some tens of milliseconds. */
#ifndef LOGSHIP_API_DISCOVERY_OPENAPI_CACHE_H
#define LOGSHIP_API_DISCOVERY_OPENAPI_CACHE_H

#include "base/digest.h"
#include "kube/openapi/openapi.h"

#include <stdatomic.h>

struct openapi_text {
    atomic_uint refs;
    char hash[DIGEST_HEX]; /* The digest of `bytes`, in hexadecimal. */
    size_t len;
    char bytes[];
};
/* Returns a new text with a copy of the bytes. */
struct openapi_text *openapi_text_new(const struct buf *bytes);
void openapi_text_unref(struct openapi_text *t); /* `t` may be NULL. */

enum openapi_document { OPENAPI_V2_JSON, OPENAPI_V2_PROTOBUF, OPENAPI_V3 };

/* The custom resources that are currently served. Each has a stamp, which changes whenever its CRD does. */
struct openapi_crd_kinds {
    const struct openapi_kind *kinds;
    const uint64_t *stamps;
    size_t count;
    /* The documents of aggregated APIs, which are merged into OpenAPI v2. They share one stamp, which is 0 if there are
     * none. */
    const struct mp *others;
    size_t other_count;
    uint64_t others_stamp;
    bool without_removed; /* OpenAPI v2 omits the API versions that Kubernetes has removed. */
};

struct openapi_cache;
struct openapi_cache *openapi_cache_new(void);
void openapi_cache_free(struct openapi_cache *l); /* `l` may be NULL. */
/* Returns a new reference to the document, generating it if it is not cached. OPENAPI_V3 has one document per group and
 * version, which must be served. Only one thread at a time may use a cache. */
struct openapi_text *openapi_cache_get(struct openapi_cache *l, enum openapi_document which,
                                       struct str group, struct str version,
                                       const struct openapi_crd_kinds *customs);

#endif

/* Support for custom resources that a conversion webhook converts between versions. This file determines which version
 * an object is in, writes the ConversionReview (apiextensions.k8s.io) that requests another version, and reads the
 * response. It does no I/O.
 *
 * The body of such an object records its version in the field apiVersion, which most other bodies lack. A converted
 * object is a copy with the same revision, whose body and status are in the new version. */
#pragma once

#include "kube/crd/definition.h"

/* Returns the API version that the object is in, such as "example.com/v1". An object that was written before the CRD
 * had a webhook does not record its version. It is assumed to be in the version that its last writer used according to
 * managedFields, or otherwise in the CRD's oldest stored version. */
struct str conversion_source(const struct definition *d, const struct object *o);
/* Returns the version of the definition that conversion_source names, or NULL if the CRD no longer has that version. */
const struct definition_version *conversion_version_of(const struct definition *d,
                                                       const struct object *o);
static inline bool conversion_is_needed(const struct definition_version *to, const struct object *o)
{
    return !str_is(conversion_source(to->definition, o), to->served.api_version);
}
/* Returns a new reference to a copy of `body` whose apiVersion names the version `v`. It consumes the caller's
 * reference to `body`. */
struct doc *conversion_set_api_version(struct doc *body, const struct definition_version *v);
/* Prepares a body that is written without a webhook for a later one. It records the storage version if
 * conversion_source would otherwise assume a former storage version or one that is no longer served, which the webhook
 * need not know. It consumes the caller's reference to `body`, and returns a new one. */
struct doc *conversion_note_storage(struct doc *body, const struct definition *d);

/* Returns a copy of the object with the given body and status. It takes over the caller's references to both. */
struct object *object_with_documents(const struct object *o, struct doc *body, struct doc *status);

struct conversion_review {
    const struct definition_version *to;
    /* The API version of the ConversionReview itself, "v1" or "v1beta1". */
    const char *version;
    const char *uid;
    struct object *const *objects;
    size_t count;
};
void conversion_review_put(const struct conversion_review *c, struct buf *json);
/* Reads the webhook's response and sets out[0..count) to new references to the converted objects, which are pruned for
 * their new version, but get none of its defaults. Only the labels and annotations are taken from the metadata in the
 * response. On failure, `out` holds no references, and the error text is worded to follow "conversion webhook for
 * VERSION, Kind=KIND". */
MUST_CHECK int conversion_review_read(const struct conversion_review *c, struct str json,
                                      struct object **out, struct error *err);

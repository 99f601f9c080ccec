/* Custom objects whose versions differ, so that a webhook has to convert between them: which version an object is in,
 * and the ConversionReview (apiextensions.k8s.io) that asks for another. Pure.
 *
 * The body of such an object names its version, in the field apiVersion that other bodies lack. A converted object is
 * a copy of the same revision with other documents, which name the new version. */
#ifndef LOGSHIP_KUBE_CRD_CONVERSION_H
#define LOGSHIP_KUBE_CRD_CONVERSION_H

#include "kube/crd/definition.h"

/* "example.com/v1". An object that was written before there was a webhook is in the form that its last writer used,
 * or else in the first version that was stored. */
struct str conversion_source(const struct definition *d, const struct object *o);
/* The same as a version of the definition; NULL: it no longer has it. */
const struct definition_version *conversion_version_of(const struct definition *d,
                                                       const struct object *o);
static inline bool conversion_is_needed(const struct definition_version *to, const struct object *o)
{
    return !str_is(conversion_source(to->definition, o), to->served.api_version);
}
/* Takes the reference to the body, and returns one to a body that names this version. */
struct doc *conversion_name_version(struct doc *body, const struct definition_version *v);

/* A copy of the object with these documents, whose references it takes. */
struct object *object_with_documents(const struct object *o, struct doc *body, struct doc *status);

struct conversion_review {
    const struct definition_version *to;
    const char *version; /* of the review: "v1" or "v1beta1" */
    const char *uid;
    struct object *const *objects;
    size_t count;
};
void conversion_review_put(const struct conversion_review *c, struct buf *json);
/* Sets out[0..count) to new references, pruned and with the defaults of their version. Of metadata only labels and
 * annotations are taken from the answer. On failure `out` has nothing, and the text follows the kind in a sentence. */
int conversion_review_read(const struct conversion_review *c, struct str json, struct object **out,
                           struct error *err);

#endif

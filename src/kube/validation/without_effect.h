/* What the API accepts and keeps, but nothing acts on yet.
 *
 * Whoever writes such an object is told, because objects are stored that Kubernetes would refuse or
 * change, or because nothing happens that it would do. Pods are not here: what nodes cannot do for a
 * pod is refused (validate_support). */
#ifndef LOGSHIP_KUBE_VALIDATION_WITHOUT_EFFECT_H
#define LOGSHIP_KUBE_VALIDATION_WITHOUT_EFFECT_H

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Adds one cause for each such part of a document in the stored form: the field, and a sentence for
 * its author. */
void without_effect_find(const struct kind *kind, struct mp doc, struct causes *out);

#endif

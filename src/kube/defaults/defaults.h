/* Fills in the fields that a document leaves out: the values and functions of defaults.tsv, or the
 * defaults in the schema of a custom kind. Pure. */
#ifndef LOGSHIP_KUBE_DEFAULTS_DEFAULTS_H
#define LOGSHIP_KUBE_DEFAULTS_DEFAULTS_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Appends the document, which has the stored form, with its defaults. */
void defaults_apply(const struct kind *kind, struct mp doc, struct buf *out);
/* The same with legacy behavior: a pod template in the host's network also gets host ports. If `old`, the stored
 * document or MP_END, has the same template without them, it gets none, because that would replace all pods. */
void defaults_apply_legacy(const struct kind *kind, struct mp doc, struct mp old, struct buf *out);
/* Applies the defaults to a document in the form of a version that is not the stored one: some versions have
 * defaults of their own. */
void defaults_apply_version(const struct kind_version *version, struct mp doc, struct buf *out);

#endif

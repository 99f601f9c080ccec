/* Documents of built-in and custom kinds, as a version of the kind serves them.
 *
 * A built-in kind has its type in the schema, a custom one the structural schema of its definition.
 * These functions hide the difference from the API. Pure. */
#ifndef LOGSHIP_KUBE_CRD_SERVED_H
#define LOGSHIP_KUBE_CRD_SERVED_H

#include "kube/crd/definition.h"
#include "proto/schema/causes.h"

/* As schema_prune. Of a custom object, only metadata has its types checked here; a value of the
 * wrong type elsewhere is left to validation. `applied`: the document is an apply configuration, in
 * which a null has a meaning and stays. */
int served_prune(const struct kind_version *served, struct mp doc, bool applied, struct buf *out,
                 struct causes *unknown, struct error *err);
/* As object_put_doc. A custom object is pruned and gets its defaults by the present schema, which
 * may be newer than the stored object. */
void served_put_doc(const struct object *o, const struct kind_version *served, struct buf *out);

#endif

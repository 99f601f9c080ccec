/* Prunes and writes documents for one served API version, whether the kind is built in or a custom resource.
 *
 * A built-in kind is described by a type in the schema tables, and a custom resource by the structural schema of its
 * CRD. These functions hide that difference from the API server. They do no I/O. */
#pragma once

#include "kube/crd/definition.h"
#include "proto/schema/causes.h"

/* Appends the document without its unknown fields, like schema_prune. For a custom resource, only the types in metadata
 * are checked here, and a value of the wrong type elsewhere is left to validation. `applied` says that the document is
 * an apply configuration, in which a null is meaningful and is kept. */
int served_prune(const struct kind_version *served, struct mp doc, bool applied, struct buf *out,
                 struct causes *unknown, struct error *err);
/* Works like served_prune, but skips what `doc` shares with `conforming`, which is empty or a document for which
 * served_put_doc returned true. */
int served_prune_changes(const struct kind_version *served, struct mp doc, struct str conforming,
                         bool applied, struct buf *out, struct causes *unknown, struct error *err);
/* Appends the whole object as a document, like object_put_doc. A custom resource also gets the defaults of its stored
 * version, and is pruned for the served one. Both schemas may be newer than the object. Returns true for a custom
 * resource that conforms to the schema, which means that neither step changed it, and that it has the served version's
 * defaults too. */
bool served_put_doc(const struct object *o, const struct kind_version *served, struct buf *out);
/* Makes later calls of served_put_doc for `after` cheaper, by checking only where it differs from `before`. Either may
 * be NULL. */
void served_note_change(const struct object *before, const struct object *after,
                        const struct kind_version *served);

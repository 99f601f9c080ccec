/* `kubectl apply` keeps a copy of the manifest in an annotation. After a change by other means the copy still
 * has the old values, and is part of what the object holds now. */
#ifndef LOGSHIP_HISTORY_ERASURE_PRESENT_H
#define LOGSHIP_HISTORY_ERASURE_PRESENT_H

#include "base/error.h"
#include "proto/object/object.h"

struct seal_keys;

/* Has the document another copy than the object now? */
bool applied_differs(const struct doc *d, const struct object *present);

/* E_CONFLICT: the copy has data that the object itself no longer has. `present` may be NULL. Looks at the data of
 * ConfigMaps and Secrets, and at the spec of custom objects. */
int present_check(struct object *present, const struct seal_keys *seal_key, struct error *err);

#endif

/* Checks the last-applied-configuration annotation, in which `kubectl apply` keeps a copy of the manifest. If the
 * object is changed by other means, the copy still has the old values. Since the copy is part of the current object, an
 * erasure would not remove them. */
#pragma once

#include "base/error.h"
#include "proto/object/object.h"

struct seal_keys;

/* Returns whether the document has a last-applied annotation that differs from that of the current object. */
bool applied_differs(const struct doc *d, const struct object *present);

/* Returns E_CONFLICT if the last-applied annotation has data that the object itself no longer has. It compares the data
 * of ConfigMaps and Secrets, and the spec of custom resources. `present` may be NULL. */
int present_check(struct object *present, const struct seal_keys *seal_key, struct error *err);

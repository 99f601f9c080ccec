/* Removes the namespace from the data sources of claims, because no volume can be filled from another namespace. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Removes the namespace from the dataSourceRef of each claim or claim template in `written`, and returns whether there
 * was one. As in Kubernetes, a reference to another namespace is dropped as a whole, which adds to `warnings` unless
 * that is NULL. If `old`, the stored document, has the reference, it stays: earlier versions dropped only the
 * namespace, and the field is immutable. */
bool data_source_drop_namespaces(const struct kind *kind, struct buf *written, struct mp old,
                                 struct causes *warnings);

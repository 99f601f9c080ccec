/* Reduces a new pod to what the admission plugins may read: its spec and the annotations that Kubernetes reserves.
 *
 * The plugins run on the reduced body, so their result cannot depend on anything else. It is therefore cached for all
 * pods that differ only in their labels, owners, managedFields or other annotations. These functions do no I/O. */
#pragma once

#include "proto/object/doc.h"

/* Returns a new document with the reduced body. */
struct doc *pod_input_of(const struct doc *body);
/* Returns a digest that identifies the reduced body. A spec that bodies share as a part is hashed only once. */
struct digest pod_input_key(const struct doc *body);
/* Returns a new document, which is `body` with the spec and the annotations of `admitted`, the result of running the
 * plugins on the reduced body. `admitted` must be in the table. */
struct doc *pod_input_merge(struct docs *table, const struct doc *body, const struct doc *admitted);

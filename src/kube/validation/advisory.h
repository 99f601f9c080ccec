/* Finds the settings that are valid but deprecated or probably a mistake, such as a duplicate variable or a memory
 * limit of 100m. Kubernetes warns about them, and the messages are the same. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Adds one cause for each warning. Its field is empty if the message stands alone. `doc` and `old` are valid documents
 * in the stored form, and `old` is MP_END for a new object. `is_status` says that only the status is written. */
void advisory_find(const struct kind *kind, struct mp doc, struct mp old, bool is_status,
                   struct causes *out);

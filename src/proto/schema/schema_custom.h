/* The table of custom resource identities, which are the permanent struct kind values behind the lookups in schema.h.
 * This header is private to schema*.c. */
#pragma once

#include "proto/schema/schema.h"

unsigned schema_custom_count(void);
const struct kind *schema_custom_at(unsigned i);
bool schema_custom_known(struct str key);
/* Returns the identity with this key, creating it if necessary. Returns NULL in the same cases as kind_by_key. */
const struct kind *schema_custom(struct str key);

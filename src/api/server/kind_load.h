/* Loads all objects of one kind from the core's state into one of the API server's tables. */
#pragma once

#include "api/server/api_internal.h"

/* Calls put(table, object) asynchronously for each object of the kind. The feed may deliver newer versions in the
 * meantime, so `put` must compare revisions. */
void kind_load(struct api *a, const struct kind *kind,
               void (*put)(void *table, const struct object *o), void *table);

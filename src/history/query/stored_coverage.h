/* Finds what a recording lacks (api/server/coverage.h) for the commands that read its files instead of its API. */
#pragma once

#include "api/server/coverage.h"
#include "store/store.h"

/* Reads the coverage from the end of the log. *out is NULL for an ordinary cluster. */
MUST_CHECK int stored_coverage_read(struct store *s, struct coverage **out, struct error *err);
/* Prints a warning for each thing that is missing between two points in time, and returns whether there was any. A NULL
 * time is the start or the end of the log. `scope` supplies the kind and the namespace. */
bool stored_coverage_warn(struct store *s, const char *since, const char *until,
                          struct coverage_scope scope);

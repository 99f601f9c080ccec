/* Reads the nodes and pods of a period from a cluster's log. The log is only read, so its master may be running. */
#pragma once

#include "bench/arrivals/arrivals.h"

struct store;

/* `since` and `until` are points in time as users enter them (proto/scalar/moment.h). NULL selects the start or the end
 * of the log. */
MUST_CHECK int log_arrivals_read(struct store *s, const char *since, const char *until,
                                 struct arrivals *out, struct error *err);

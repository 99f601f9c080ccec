/* `logship past diff --clusters a,b` shows how two clusters differ at one time, and who made each difference. */
#pragma once

#include "client/past/past_cli.h"

/* Returns an error, 1 if there are differences, SITES_EXIT_INCOMPLETE if there are none in what could be compared, and
 * otherwise 0. `as_of` is NULL for the current state. */
MUST_CHECK int comparison_run(struct past_cli *p, const struct past_target *t, const char *as_of,
                              struct error *err);

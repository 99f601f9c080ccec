/* `logship past diff --clusters a,b` shows how two clusters differ at one time, and who made each difference. */
#pragma once

#include "client/past/past_cli.h"

/* Returns an error, 1 if there are differences, SITES_EXIT_INCOMPLETE if there are none in what could be compared, and
 * otherwise 0. */
MUST_CHECK int comparison_run(struct past_cli *p, struct error *err);

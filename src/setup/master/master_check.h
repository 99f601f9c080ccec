/* Finds out whether a master would start, for `logship master --check` and `logship configure`. */
#pragma once

#include "master/master.h"

/* Calls the functions with which master_run reads the files that the options name, and tries its directories and
 * addresses. It changes nothing, and does not read the log, so the master may be running. Like master_run, it may be
 * called only once. */
MUST_CHECK int master_check_start(const struct master_options *options, struct error *err);

/* Selects the master's options that scheduled backups contain (history/archive/key_bundle.h). */
#pragma once

#include "terminal/options.h"

/* Returns the `shared` options, those that name files, and others that do not depend on the machine. The list is
 * NULL-terminated, and stays valid until the program exits. */
const char *const *backed_up_args(struct option_rows rows, const char *const *shared);

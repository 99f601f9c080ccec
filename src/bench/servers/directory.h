/* Chooses where a benchmark keeps the data of a temporary cluster. */
#pragma once

#include "base/error.h"

#include <stdbool.h>

/* Creates a new directory in $TMPDIR. Without that variable it uses /tmp, or /var/tmp if /tmp is in memory, because
 * syncs would cost nothing there. The caller frees *out with mem_free. */
int bench_directory_create(char **out, struct error *err);
/* Returns whether these directories are in memory nevertheless. */
bool bench_directory_is_in_memory(void);

/* Reads and writes kernel settings (sysctls) under /proc/sys. */
#pragma once

#include "base/error.h"

#include <stdint.h>

/* Returns the value of a numeric sysctl, or -1 if it cannot be read. */
int64_t setting_read(const char *file);
/* Writes a value to a sysctl file. The write is skipped if the file already has that value, because /proc/sys may be
 * read-only. */
int setting_write(const char *file, const char *value, struct error *err);

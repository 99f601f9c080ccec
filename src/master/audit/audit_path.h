/* Checks the path of an audit log that comes from the cluster's settings. Whoever writes those must not be able to make
 * a master append to or rotate other files on its machine. */
#pragma once

#include "base/error.h"

/* Creates the file and its directories if they are missing. Returns an error if it cannot be written, is among the
 * master's own data, is not a regular file, or holds something other than audit events. */
int audit_path_prepare(const char *path, const char *data_dir, struct error *err);
/* Makes the same checks without creating anything. */
MUST_CHECK int audit_path_check(const char *path, const char *data_dir, struct error *err);
/* Returns the path with the symbolic links in its existing directories resolved. The caller frees it. */
char *audit_path_resolve(const char *path);
/* Returns whether the open file is empty or begins like an audit log. */
bool audit_path_holds_events(int fd);

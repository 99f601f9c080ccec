/* Opens paths under a directory without ever leaving that directory, even if another process concurrently replaces
 * subdirectories with symlinks. The calls block. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <sys/types.h>

/* Returns whether the path is relative, is not empty, and contains neither a ".." component nor a NUL byte. */
bool inside_is_plain(struct str path);

enum { INSIDE_KEEP = -1 };
/* Returns an O_PATH descriptor for `path` under the directory `root`. Symlinks are followed as long as they stay under
 * `root`, which absolute ones never do. `make` is the mode with which missing directories are created, or INSIDE_KEEP
 * to create none. Returns E_DENIED if the path leaves `root`, and E_NOTFOUND if it does not exist. */
int inside_open(int root, struct str path, int make, struct error *err);

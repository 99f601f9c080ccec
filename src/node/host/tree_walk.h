/* Walks a directory tree that other processes may change concurrently, such as a pod's volume. The walk never follows a
 * symlink and never enters another mount, not even a mount of the same file system. It needs only two descriptors at
 * any depth. The functions block. */
#pragma once

#include "base/error.h"

#include <sys/stat.h>

/* The callback for the entry `name` in the directory `parent`. A directory is visited after its contents, and the
 * callback may remove the entry. It returns 0 to continue, or an E_* code to end the walk. */
typedef int (*tree_visit)(void *data, int parent, const char *name, const struct statx *st,
                          struct error *err);
/* Calls `visit` for everything under the directory whose descriptor is `root`, but not for that directory itself. An
 * entry that is moved during the walk may be missed or visited twice. */
int tree_walk(int root, tree_visit visit, void *data, struct error *err);

/* Removes the file or directory tree at the path. A missing path is not an error. Returns E_BUSY if the path is a mount
 * point, which is left untouched, or if the tree contains one. */
int tree_erase(const char *path, struct error *err);

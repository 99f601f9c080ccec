/* Reads, writes and removes whole files, directory trees and mounts. The functions block. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <sys/types.h>

/* Appends the contents of the file to *out. Returns E_NOTFOUND if the file does not exist, and E_IO for other
 * errors. */
MUST_CHECK int path_read(const char *path, struct buf *out, struct error *err);
/* Like path_read, but a missing file counts as empty, and other errors are logged. */
void path_read_optional(const char *path, struct buf *out);
int path_write(const char *path, struct str bytes, mode_t mode, struct error *err);
/* Writes a temporary file and renames it, so that readers see either the old or the new contents, never a part. */
int path_replace(const char *path, struct str bytes, mode_t mode, struct error *err);
bool path_exists(const char *path);
/* Returns whether both paths exist and are equal once their symbolic links are resolved. */
bool path_is_same(const char *a, const char *b);
/* Creates the directory and any missing parents. */
int path_make_dir(const char *path, mode_t mode, struct error *err);
/* Returns an error unless the path is a directory in which files can be created, or path_make_dir could create one. */
MUST_CHECK int path_check_dir(const char *path, struct error *err);
/* Removes a directory tree like tree_erase, but does not report errors. */
void path_remove_tree(const char *path);
/* Creates the directory and mounts a tmpfs on it, unless something is already mounted there. If the kernel supports it,
 * the contents are never written to swap. */
int mount_tmpfs(const char *path, const char *options, struct error *err);
/* Detaches the mount immediately, even if it is in use. A path that is not a mount point is ignored. */
void mount_remove(const char *path);
/* Detaches everything that is mounted under the directory. */
void mounts_remove_below(const char *dir);
/* Returns whether the path is on a different device than its parent directory, which means that it is a mount point. A
 * bind mount within one file system is not detected. */
bool mount_is(const char *path);

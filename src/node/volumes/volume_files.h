/* Writes the files of a configMap, secret, projected or downwardAPI volume atomically, as the kubelet does. Readers see
 * either the old or the new set of files, never a mixture. The layout is:
 *
 *   ..2026_12_20_07_40_00.x7Gq2L/key   the contents
 *   ..data -> ..2026_12_20_07_40_00.x7Gq2L
 *   key -> ..data/key
 *
 * An update writes a new directory and then replaces the link `..data`. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <sys/types.h>

enum { NOBODY = -1 }; /* This value means that no user or group is set. */

struct volume_file {
    char *path;
    struct buf bytes;
    mode_t mode;
    int64_t user; /* The file's owner, or NOBODY for root. */
};
struct volume_files {
    struct volume_file *items;
    size_t count, cap;
};
/* Adds a file to the set and returns it, so that the caller can set its contents and mode. It replaces an earlier file
 * with the same path. Returns NULL if the path is not allowed in a volume. */
struct volume_file *volume_files_add(struct volume_files *f, struct str path, struct error *err);
void volume_files_free(struct volume_files *f);

/* Updates the existing directory `dir` to contain exactly these files. No file is rewritten if all paths and contents
 * already match; modes and owners are not compared. `group` is the pod's fsGroup, which gets read access to all files,
 * or NOBODY. */
int volume_files_write(const struct volume_files *f, const char *dir, int64_t group,
                       struct error *err);
/* Returns whether volume_files_write has completed in this directory. */
bool volume_files_exist(const char *dir);

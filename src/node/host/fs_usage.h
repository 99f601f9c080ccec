/* Measures file systems, and the space that a directory takes in its file system. The functions block. */
#pragma once

#include <stdint.h>

struct fs_usage {
    int64_t time_s;  /* The Unix time of the measurement, or 0 if there is none. */
    uint64_t device; /* The device number of the file system, or 0 if it is unknown. */
    uint64_t size, free, inodes, inodes_free; /* These describe the whole file system. */
    uint64_t used, inodes_used;               /* These describe what was measured. */
};

/* Measures the whole file system that contains the path. On failure, it returns false and clears *out. */
bool fs_measure(const char *path, struct fs_usage *out);
/* Works like fs_measure, but counts as used only what the directory contains, and also the directory itself if
 * `with_root` is set. It follows no symbolic link and enters no other mount. Its cost grows with the number of
 * files. */
bool fs_measure_tree(const char *dir, bool with_root, struct fs_usage *out);

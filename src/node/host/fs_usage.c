#include "node/host/fs_usage.h"

#include "base/clock.h"
#include "node/host/tree_walk.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { STAT_BLOCK_BYTES = 512 };

bool fs_measure(const char *path, struct fs_usage *out)
{
    struct statvfs fs;
    struct stat st;
    *out = (struct fs_usage){0};
    if (statvfs(path, &fs) != 0 || stat(path, &st) != 0) return false;
    *out = (struct fs_usage){.time_s = clock_wall_s(),
                             .device = st.st_dev,
                             .size = (uint64_t)fs.f_blocks * fs.f_frsize,
                             .free = (uint64_t)fs.f_bavail * fs.f_frsize,
                             .used = (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize,
                             .inodes = fs.f_files,
                             .inodes_free = fs.f_ffree,
                             .inodes_used = fs.f_files - fs.f_ffree};
    return true;
}

/* Each hard link of a file counts for an equal part of its size. */
static int count_entry(void *data, int parent, const char *name, const struct statx *st,
                       struct error *err)
{
    (void)parent, (void)name, (void)err;
    struct fs_usage *sum = data;
    bool shared = !S_ISDIR(st->stx_mode) && st->stx_nlink > 1;
    sum->used += st->stx_blocks * STAT_BLOCK_BYTES / (shared ? st->stx_nlink : 1);
    sum->inodes_used++;
    return 0;
}

bool fs_measure_tree(const char *dir, bool with_root, struct fs_usage *out)
{
    struct stat root;
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    bool known = fd >= 0 && fstat(fd, &root) == 0 && fs_measure(dir, out);
    if (known) {
        out->used = with_root ? (uint64_t)root.st_blocks * STAT_BLOCK_BYTES : 0;
        out->inodes_used = with_root;
        known = tree_walk(fd, count_entry, out, NULL) == 0;
    }
    if (fd >= 0) close(fd);
    if (!known) *out = (struct fs_usage){0};
    return known;
}

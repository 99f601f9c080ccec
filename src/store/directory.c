/* Helpers for the files of a data directory: testing the lock, replacing a small file atomically, wiping a deleted
 * file, and removing the files that a crash left behind. */
#include "store/marks.h"
#include "store/store_internal.h"

#include "base/trace.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

bool store_is_in_use(const char *dir)
{
    mem_auto char *path = mem_printf("%s/lock", dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno != ENOENT;
    bool used = flock(fd, LOCK_SH | LOCK_NB) != 0;
    close(fd);
    return used;
}

bool store_is_stopped(const struct store *s)
{
    return !store_is_in_use(s->dir);
}

int store_replace_file(struct store *s, const char *name, const void *bytes, size_t n,
                       struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, name);
    return files_replace(path, bytes, n, 0600, !s->no_sync, err);
}

/* Returns whether another process still has the file open after a wait of up to two seconds. The kernel grants a write
 * lease only if no other process has the file open, so a refused lease reveals other readers. */
static bool is_read_elsewhere(int fd)
{
    enum { TRIES = 20, PAUSE_NS = 100 * 1000 * 1000 };
    for (int i = 0; i < TRIES; i++) {
        bool free = fcntl(fd, F_SETLEASE, F_WRLCK) == 0;
        if (free) fcntl(fd, F_SETLEASE, F_UNLCK);
        if (free || errno != EAGAIN) return false;
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    }
    return true;
}

void store_wipe(int fd, const char *name)
{
    static const char zeros[1 << 16];
    struct stat st;
    if (fstat(fd, &st) || st.st_nlink) return; /* Another hard link still refers to the file. */
    if (is_read_elsewhere(fd)) {
        trace_warn("store",
                   "%s: the old file was removed, but not overwritten: another process "
                   "reads it",
                   name);
        return;
    }
    int rc = 0;
    for (off_t at = 0; !rc && at < st.st_size; at += (off_t)sizeof zeros)
        rc = files_write_at(fd, zeros, sizeof zeros, (uint64_t)at);
    if (rc || fdatasync(fd))
        trace_warn("store", "%s: the old file was removed, but could not be overwritten", name);
}

int store_remove_leftovers(const char *dir, const char *suffix, struct error *err)
{
    DIR *d = opendir(dir);
    if (!d) return files_errno(err, "read directory", dir);
    int rc = 0;
    for (struct dirent *e; !rc && (e = readdir(d));) {
        if (!str_ends(str_of(e->d_name), suffix)) continue;
        mem_auto char *path = mem_printf("%s/%s", dir, e->d_name);
        store_mark(STORE_MARK_leftover_swept);
        rc = files_remove(path, err);
    }
    closedir(d);
    return rc;
}

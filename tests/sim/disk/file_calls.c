/* Replacements for the file functions of libc. The linker prefers the symbols of the executable,
 * so all code in the process uses them, LMDB included. Calls on files of a master go through its
 * medium, all others directly to the kernel. LMDB's lock files do not belong to the disk. */
#include "disk/medium.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { FILES_MAX = 8192 };

static struct opened {
    struct medium *medium;
    struct medium_file *file; /* NULL: a directory */
    char *dir;
    bool durable; /* O_DSYNC */
    bool skips_syncs;
} opened[FILES_MAX];
static struct sim *intercepted_sim;

void file_calls_begin(struct sim *s)
{
    intercepted_sim = s;
}

static struct medium *medium_by_path(const char *path)
{
    struct sim *s = intercepted_sim;
    size_t n = s ? strlen(s->root) : 0, length = strlen(path);
    if (!n || strncmp(path, s->root, n) != 0 || path[n] != '/') return NULL;
    if (length > 5 && strcmp(path + length - 5, "-lock") == 0) return NULL;
    if (length > 5 && strcmp(path + length - 5, "/lock") == 0) return NULL;
    for (unsigned i = 0; i < s->master_count; i++) {
        size_t k = strlen(s->masters[i].dir);
        if (strncmp(path, s->masters[i].dir, k) == 0 && (path[k] == '/' || path[k] == '\0'))
            return s->masters[i].medium;
    }
    return NULL;
}

static struct opened *opened_of(int fd)
{
    return fd >= 0 && fd < FILES_MAX && opened[fd].medium ? &opened[fd] : NULL;
}

static int fail_with(int number)
{
    errno = number;
    return -1;
}

void file_calls_close_all(struct medium *md)
{
    for (int fd = 0; fd < FILES_MAX; fd++)
        if (opened[fd].medium == md) close(fd);
}

/* These lies stand for wrong versions of the store, which leave out a sync. LMDB writes its meta pages through a
 * descriptor with O_DSYNC. */
static bool lie_skips_syncs(const struct sim *s, const char *path, int flags)
{
    const bool is_segment = strstr(path, "/log/") && str_ends(str_of(path), ".mdb");
    if (s->lie == LIE_UNSYNCED_WAL) return str_ends(str_of(path), "/wal");
    if (s->lie == LIE_UNSYNCED_META) return is_segment && (flags & O_DSYNC);
    return s->lie == LIE_UNSYNCED_PAGES && is_segment && !(flags & O_DSYNC);
}

static int open_on_medium(struct medium *md, const char *path, int flags, unsigned mode)
{
    bool makes = (flags & O_CREAT) && access(path, F_OK) != 0;
    if (makes && medium_before(md, MEDIUM_WRITES)) return fail_with(EIO);
    int fd = (int)syscall(SYS_openat, AT_FDCWD, path, flags & ~O_TRUNC, mode);
    if (fd < 0 || fd >= FILES_MAX) return fd;
    struct opened *o = &opened[fd];
    *o = (struct opened){.medium = md, .skips_syncs = lie_skips_syncs(md->sim, path, flags)};
    o->durable = (flags & O_DSYNC) && !o->skips_syncs;
    o->file = medium_file_of(md, fd, path);
    if (!o->file) o->dir = mem_strdup(path);
    if (makes) medium_note_change(md, CHANGE_MADE, path, NULL, NULL);
    if (!o->file || !(flags & O_TRUNC) || makes || ftruncate(fd, 0) == 0) return fd;
    int number = errno;
    close(fd);
    return fail_with(number);
}

int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    unsigned mode = flags & (O_CREAT | __O_TMPFILE) ? va_arg(args, unsigned) : 0;
    va_end(args);
    struct medium *md = medium_by_path(path);
    if (md) return open_on_medium(md, path, flags, mode);
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));

int close(int fd)
{
    struct opened *o = opened_of(fd);
    if (o) {
        mem_free(o->dir);
        *o = (struct opened){0};
    }
    return (int)syscall(SYS_close, fd);
}

static uint64_t fd_size(int fd)
{
    struct stat st;
    return fstat(fd, &st) ? 0 : (uint64_t)st.st_size;
}

/* How many bytes of [offset, offset + n) fit on the disk. Takes what the file grows by from its
 * free space. */
static size_t take_space(struct medium *md, int fd, uint64_t offset, size_t n)
{
    uint64_t size = fd_size(fd), grows = offset + n > size ? offset + n - size : 0;
    if (grows <= md->free_bytes) {
        md->free_bytes -= grows;
        return n;
    }
    size_t fits = n > grows - md->free_bytes ? n - (size_t)(grows - md->free_bytes) : 0;
    md->free_bytes = fits ? 0 : md->free_bytes;
    return fits;
}

ssize_t pwrite(int fd, const void *bytes, size_t n, off_t offset)
{
    struct opened *o = opened_of(fd);
    if (o && o->file) {
        if (medium_before(o->medium, MEDIUM_WRITES)) return fail_with(EIO);
        size_t fits = take_space(o->medium, fd, (uint64_t)offset, n);
        if (n && !fits) return fail_with(ENOSPC);
        medium_note(o->file, (uint64_t)offset, n = fits, o->durable, bytes);
        if (o->durable) o->medium->sim->synced_us += o->medium->sync_us;
    }
    return syscall(SYS_pwrite64, fd, bytes, n, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t n, off64_t offset)
    __attribute__((alias("pwrite")));

/* LMDB writes runs of pages with lseek and writev. If the disk is nearly full, only the first part
 * is written. */
ssize_t writev(int fd, const struct iovec *parts, int count)
{
    struct opened *o = opened_of(fd);
    if (!o || !o->file) return syscall(SYS_writev, fd, parts, count);
    uint64_t at = (uint64_t)syscall(SYS_lseek, fd, 0, SEEK_CUR);
    size_t n = 0;
    for (int i = 0; i < count; i++) n += parts[i].iov_len;
    if (medium_before(o->medium, MEDIUM_WRITES)) return fail_with(EIO);
    size_t fits = take_space(o->medium, fd, at, n);
    if (n && !fits) return fail_with(ENOSPC);
    assert(!o->durable); /* no caller combines writev with O_DSYNC */
    medium_note(o->file, at, fits, false, NULL);
    if (fits == n) return syscall(SYS_writev, fd, parts, count);
    size_t first = fits < parts[0].iov_len ? fits : parts[0].iov_len;
    return syscall(SYS_write, fd, parts[0].iov_base, first);
}

ssize_t write(int fd, const void *bytes, size_t n)
{
    struct opened *o = opened_of(fd);
    if (o && o->file) return writev(fd, &(struct iovec){(void *)bytes, n}, 1);
    return syscall(SYS_write, fd, bytes, n);
}

ssize_t pread(int fd, void *bytes, size_t n, off_t offset)
{
    struct opened *o = opened_of(fd);
    if (o && o->file && medium_before(o->medium, MEDIUM_READS)) return fail_with(EIO);
    return syscall(SYS_pread64, fd, bytes, n, offset);
}

ssize_t pread64(int fd, void *bytes, size_t n, off64_t offset) __attribute__((alias("pread")));

ssize_t read(int fd, void *bytes, size_t n)
{
    struct opened *o = opened_of(fd);
    if (o && o->file && medium_before(o->medium, MEDIUM_READS)) return fail_with(EIO);
    return syscall(SYS_read, fd, bytes, n);
}

int fdatasync(int fd)
{
    struct opened *o = opened_of(fd);
    if (!o) return (int)syscall(SYS_fdatasync, fd);
    if (medium_before(o->medium, MEDIUM_SYNCS)) return fail_with(EIO);
    o->medium->sim->synced_us += o->medium->sync_us;
    if (o->skips_syncs) return 0;
    if (o->file)
        medium_synced(o->file);
    else
        medium_directory_synced(o->medium, o->dir);
    return 0;
}

int fsync(int fd)
{
    return fdatasync(fd);
}

int ftruncate(int fd, off_t size)
{
    struct opened *o = opened_of(fd);
    if (o && o->file) {
        if (medium_before(o->medium, MEDIUM_WRITES)) return fail_with(EIO);
        medium_note_size(o->file, (uint64_t)size);
    }
    return (int)syscall(SYS_ftruncate, fd, size);
}

int ftruncate64(int fd, off64_t size) __attribute__((alias("ftruncate")));

int truncate(const char *path, off_t size)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) return -1;
    int rc = ftruncate(fd, size);
    close(fd);
    return rc;
}

int fallocate(int fd, int mode, off_t offset, off_t n)
{
    struct opened *o = opened_of(fd);
    if (!o || !o->file) return (int)syscall(SYS_fallocate, fd, mode, offset, n);
    if (medium_before(o->medium, MEDIUM_WRITES)) return fail_with(EIO);
    uint64_t size = fd_size(fd), end = (uint64_t)(offset + n);
    if (end <= size) return 0;
    if (end - size > o->medium->free_bytes) return fail_with(ENOSPC);
    o->medium->free_bytes -= end - size;
    medium_note_size(o->file, end);
    return (int)syscall(SYS_ftruncate, fd, end);
}

int posix_fallocate(int fd, off_t offset, off_t n)
{
    return fallocate(fd, 0, offset, n) ? errno : 0;
}

int rename(const char *from, const char *to)
{
    struct medium *md = medium_by_path(from);
    if (!md) return (int)syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to);
    if (medium_before(md, MEDIUM_WRITES)) return fail_with(EIO);
    char *saved = medium_keep_file(md, to);
    int rc = (int)syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to);
    if (rc)
        mem_free(saved);
    else
        medium_note_change(md, CHANGE_RENAMED, from, to, saved);
    return rc;
}

int unlink(const char *path)
{
    struct medium *md = medium_by_path(path);
    struct stat st;
    if (!md || stat(path, &st)) return (int)syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    if (medium_before(md, MEDIUM_WRITES)) return fail_with(EIO);
    char *saved = medium_keep_file(md, path);
    int rc = (int)syscall(SYS_unlinkat, AT_FDCWD, path, 0);
    if (rc) {
        mem_free(saved);
        return rc;
    }
    md->free_bytes += (uint64_t)st.st_size;
    medium_note_change(md, CHANGE_REMOVED, path, NULL, saved);
    return 0;
}

/* A disk of 16 GiB, whatever the real size of the free space is. */
int statvfs(const char *path, struct statvfs *out)
{
    struct medium *md = medium_by_path(path);
    if (!md) return fail_with(ENOSYS);
    *out = (struct statvfs){.f_bsize = 4096, .f_frsize = 4096, .f_blocks = 4 << 20};
    out->f_bfree = out->f_bavail = md->free_bytes / 4096;
    return 0;
}

/* With _FORTIFY_SOURCE, the compiler calls these instead of open, read and pread. The versions in libc would go
 * directly to the kernel, and no fault would reach the file. */
int __open_2(const char *path, int flags);
ssize_t __read_chk(int fd, void *bytes, size_t n, size_t capacity);
ssize_t __pread_chk(int fd, void *bytes, size_t n, off_t offset, size_t capacity);

int __open_2(const char *path, int flags)
{
    if (flags & O_CREAT) abort(); /* The caller has given no mode. */
    return open(path, flags, 0);
}

ssize_t __read_chk(int fd, void *bytes, size_t n, size_t capacity)
{
    if (n > capacity) abort();
    return read(fd, bytes, n);
}

ssize_t __pread_chk(int fd, void *bytes, size_t n, off_t offset, size_t capacity)
{
    if (n > capacity) abort();
    return pread(fd, bytes, n, offset);
}

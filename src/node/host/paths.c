#include "node/host/paths.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/tree_walk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

int path_read(const char *path, struct buf *out, struct error *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        int code = errno == ENOENT ? E_NOTFOUND : E_IO;
        return error_set(err, code, "%s: %s", path, strerror(errno));
    }
    ssize_t n;
    while ((n = read(fd, buf_reserve(out, 16384), 16384)) > 0) out->len += (size_t)n;
    int failure = errno;
    close(fd);
    buf_append(out, "", 0);
    return n < 0 ? error_set(err, E_IO, "%s: %s", path, strerror(failure)) : 0;
}

void path_read_optional(const char *path, struct buf *out)
{
    struct error err = {0};
    if (path_read(path, out, &err) == E_IO) trace_warn("node", "cannot read %s", err.text);
}

int path_write(const char *path, struct str bytes, mode_t mode, struct error *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    if (fd < 0) return error_set(err, E_IO, "%s: %s", path, strerror(errno));
    size_t at = 0;
    while (at < bytes.n) {
        ssize_t n = write(fd, bytes.p + at, bytes.n - at);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) break;
        at += (size_t)n;
    }
    int failure = errno;
    /* Set the mode explicitly, because open() applied the umask to it. */
    if (fchmod(fd, mode) < 0 && at == bytes.n) failure = errno, at = bytes.n + 1;
    if (close(fd) < 0 && at == bytes.n) failure = errno, at = bytes.n + 1;
    if (at == bytes.n) return 0;
    return error_set(err, failure == ENOSPC ? E_FULL : E_IO, "%s: %s", path, strerror(failure));
}

int path_replace(const char *path, struct str bytes, mode_t mode, struct error *err)
{
    mem_auto char *temporary = mem_printf("%s.new", path);
    int rc = path_write(temporary, bytes, mode, err);
    if (rc == 0 && rename(temporary, path) < 0) {
        rc = error_set(err, E_IO, "%s: %s", path, strerror(errno));
    }
    return rc;
}

bool path_exists(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0;
}

bool path_is_same(const char *a, const char *b)
{
    char x[PATH_MAX], y[PATH_MAX];
    return realpath(a, x) && realpath(b, y) && strcmp(x, y) == 0;
}

int path_check_dir(const char *path, struct error *err)
{
    mem_auto char *at = mem_printf("%s%s/", *path == '/' ? "" : "./", path);
    /* The slash at the end of each candidate makes the call fail for anything but a directory. */
    while (faccessat(AT_FDCWD, at, W_OK | X_OK, AT_EACCESS) < 0) {
        char *parent = errno == ENOENT ? memrchr(at, '/', strlen(at) - 1) : NULL;
        if (!parent) return error_set(err, E_IO, "%s: %s", path, strerror(errno));
        parent[1] = '\0';
    }
    return 0;
}

int path_make_dir(const char *path, mode_t mode, struct error *err)
{
    mem_auto char *at = mem_strdup(path);
    for (char *p = at + 1; *p; p++) {
        if (*p != '/') continue;
        *p = '\0';
        if (mkdir(at, 0755) < 0 && errno != EEXIST) break;
        *p = '/';
    }
    if (mkdir(path, mode) < 0 && errno != EEXIST) {
        return error_set(err, E_IO, "%s: %s", path, strerror(errno));
    }
    return 0;
}

void path_remove_tree(const char *path)
{
    (void)tree_erase(path, NULL);
}

bool mount_is(const char *path)
{
    mem_auto char *above = mem_printf("%s/..", path);
    struct stat here, up;
    if (stat(path, &here) < 0 || stat(above, &up) < 0) return false;
    return here.st_dev != up.st_dev;
}

int mount_tmpfs(const char *path, const char *options, struct error *err)
{
    int rc = path_make_dir(path, 0755, err);
    if (rc < 0) return rc;
    if (mount_is(path)) return 0;
    /* The noswap option exists since Linux 6.4. */
    mem_auto char *noswap = mem_printf("%s,noswap", options);
    if (mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, noswap) == 0 ||
        mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, options) == 0) {
        return 0;
    }
    return error_set(err, E_IO, "tmpfs on %s: %s", path, strerror(errno));
}

void mount_remove(const char *path)
{
    (void)umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
}

/* Decodes a path from /proc/self/mountinfo, which escapes whitespace and backslashes as three octal digits. */
static void octal_decode(struct str text, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        const char *p = text.p + i;
        bool escaped = *p == '\\' && text.n - i > 3;
        buf_putc(out, escaped ? (char)((p[1] - '0') << 6 | (p[2] - '0') << 3 | (p[3] - '0')) : *p);
        if (escaped) i += 3;
    }
}

/* The mounts are removed in reverse order, because later mounts may be on top of earlier ones. */
void mounts_remove_below(const char *dir)
{
    /* `below` collects the mount points as a sequence of NUL-terminated paths. */
    struct buf buf_auto all = BUF_INIT, below = BUF_INIT;
    path_read_optional("/proc/self/mountinfo", &all);
    struct str rest = {all.data, all.len}, line, field;
    size_t n = strlen(dir);
    while (rest.p && str_split(&rest, '\n', &line)) {
        struct buf buf_auto path = BUF_INIT;
        for (int i = 0; i < 5 && str_split(&line, ' ', &field);) i++;
        if (line.p) octal_decode(field, &path);
        if (path.len > n && memcmp(path.data, dir, n) == 0 && path.data[n] == '/')
            buf_append(&below, path.data, path.len + 1);
    }
    for (size_t end = below.len; end;) {
        size_t start = end - 1;
        while (start && below.data[start - 1]) start--;
        mount_remove(below.data + start);
        end = start;
    }
}

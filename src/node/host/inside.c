#include "node/host/inside.h"

#include "base/buf.h"
#include "base/files.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINKS_MAX = 40 }; /* The kernel follows the same number of symlinks. */

/* The state of resolving a path. Each component is opened without following symlinks, and this code resolves the
 * symlinks itself. That avoids openat2, which kernels before 5.6 and some sandboxes lack. */
struct route {
    int root, fd, make;
    struct buf done; /* The path from `root` to `fd`, such as "/a/b". */
    struct buf rest; /* The part of the path that is not resolved yet. */
    unsigned links;
};

bool inside_is_plain(struct str path)
{
    struct str part;
    if (path.n == 0 || path.p[0] == '/' || memchr(path.p, '\0', path.n)) return false;
    while (path.p && str_split(&path, '/', &part)) {
        if (str_is(part, "..")) return false;
    }
    return true;
}

static int denied(struct error *err)
{
    return error_set(err, E_DENIED, "the path leaves the volume");
}

static void route_move(struct route *r, int fd)
{
    if (r->fd != r->root) close(r->fd);
    r->fd = fd;
}

/* Moves to the parent directory by walking down from the root again. Opening ".." is unsafe, because it could lead
 * anywhere if the directory has been moved. */
static int route_up(struct route *r, struct error *err)
{
    if (!r->done.len) return denied(err);
    r->done.len = (size_t)(strrchr(r->done.data, '/') - r->done.data);
    r->done.data[r->done.len] = '\0';
    route_move(r, r->root);
    struct str way = {r->done.data, r->done.len}, name;
    str_split(&way, '/', &name);
    while (r->done.len && str_split(&way, '/', &name)) {
        mem_auto char *z = mem_strndup(name.p, name.n);
        int fd = openat(r->fd, z, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0) return files_errno(err, "open", z);
        route_move(r, fd);
    }
    return 0;
}

static int route_link(struct route *r, int link, struct error *err)
{
    char target[PATH_MAX];
    ssize_t n = readlinkat(link, "", target, sizeof target);
    if (n <= 0 || n == sizeof target) return error_set(err, E_IO, "a link cannot be read");
    if (target[0] == '/') return denied(err);
    if (++r->links > LINKS_MAX || r->rest.len > PATH_MAX) {
        return error_set(err, E_INVALID, "too many levels of symbolic links");
    }
    struct buf rest = BUF_INIT;
    buf_append(&rest, target, (size_t)n);
    buf_putc(&rest, '/');
    buf_append(&rest, r->rest.data, r->rest.len);
    buf_free(&r->rest);
    r->rest = rest;
    return 0;
}

/* Creates a directory. It also returns 0 if something with that name has appeared in the meantime. */
static int route_make(struct route *r, const char *name, struct error *err)
{
    if (mkdirat(r->fd, name, 0700) < 0)
        return errno == EEXIST ? 0 : files_errno(err, "create", name);
    int fd = openat(r->fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", name);
    int rc = fchmod(fd, (mode_t)r->make) < 0 ? files_errno(err, "set the mode of", name) : 0;
    close(fd);
    return rc;
}

static int route_step(struct route *r, const char *name, struct error *err)
{
    int fd = openat(r->fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT && r->make != INSIDE_KEEP) {
        int rc = route_make(r, name, err);
        if (rc < 0) return rc;
        fd = openat(r->fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    }
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0) {
        int rc = files_errno(err, "open", name);
        if (fd >= 0) close(fd);
        return rc;
    }
    if (S_ISLNK(st.st_mode)) {
        int rc = route_link(r, fd, err);
        close(fd);
        return rc;
    }
    route_move(r, fd);
    buf_printf(&r->done, "/%s", name);
    return 0;
}

int inside_open(int root, struct str path, int make, struct error *err)
{
    struct route r = {.root = root, .fd = root, .make = make};
    int rc = 0;
    if (path.n && (path.p[0] == '/' || memchr(path.p, '\0', path.n))) return denied(err);
    buf_append(&r.rest, path.p ? path.p : "", path.n);
    while (rc == 0 && r.rest.len) {
        size_t n = strcspn(r.rest.data, "/");
        mem_auto char *name = mem_strndup(r.rest.data, n);
        buf_consume(&r.rest, n < r.rest.len ? n + 1 : n);
        if (!*name || !strcmp(name, ".")) continue;
        rc = strcmp(name, "..") ? route_step(&r, name, err) : route_up(&r, err);
    }
    int fd = rc < 0 ? -1 : r.fd != root ? r.fd : openat(root, ".", O_PATH | O_CLOEXEC);
    if (rc < 0 && r.fd != root) close(r.fd);
    if (rc == 0 && fd < 0) rc = files_errno(err, "open", "the volume");
    buf_free(&r.done);
    buf_free(&r.rest);
    return rc < 0 ? rc : fd;
}

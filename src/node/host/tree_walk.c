#include "node/host/tree_walk.h"

#include "base/files.h"
#include "base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

enum { OPEN_DIR = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };

/* One directory on the path from the root to the current directory. */
struct level {
    struct buf names; /* The NUL-terminated names of the subdirectories. */
    size_t at;        /* The offset in `names` of the subdirectory that is being visited. */
    /* The inode and the device numbers identify the directory when the walk returns to it. */
    uint64_t inode;
    uint32_t major, minor;
};

struct tree_walk {
    struct level *levels;
    size_t depth, cap;
    int root;
    int fd; /* The descriptor of the current directory, which is the last of `levels`. */
    uint64_t mount;
    tree_visit visit;
    void *data;
};

/* Reads the mount ID of a file from /proc, which is the only place where kernels before 5.8 report it. */
static bool mount_of(int dir, const char *name, uint64_t *mount)
{
    int fd = openat(dir, *name ? name : ".", O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return false;
    mem_auto char *path = mem_printf("/proc/self/fdinfo/%d", fd);
    struct buf buf_auto text = BUF_INIT;
    int rc = files_read_all(path, &text, NULL);
    close(fd);
    const char *line = rc == 0 ? strstr(text.data, "mnt_id:") : NULL;
    return line && sscanf(line, "mnt_id: %" SCNu64, mount) == 1;
}

/* Reads the status and the mount ID of `name` in `dir`, or of `dir` itself if `name` is empty. */
static bool look(int dir, const char *name, struct statx *st, uint64_t *mount)
{
    int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | (*name ? 0 : AT_EMPTY_PATH);
    if (statx(dir, name, flags, STATX_BASIC_STATS | STATX_MNT_ID, st) < 0) return false;
    *mount = st->stx_mnt_id;
    return (st->stx_mask & STATX_MNT_ID) || mount_of(dir, name, mount);
}

/* Recognizes a mount point without asking its file system, which may hang if it is served by a pod or the network. */
static bool is_other_mount(const struct tree_walk *w, const struct dirent *entry)
{
    struct statx st;
    int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
    return entry->d_type == DT_DIR && statx(w->fd, entry->d_name, flags, STATX_MNT_ID, &st) == 0 &&
           (st.stx_mask & STATX_MNT_ID) && st.stx_mnt_id != w->mount;
}

static bool is_dot(const char *name)
{
    return !strcmp(name, ".") || !strcmp(name, "..");
}

/* Visits the files in the current directory, and records its subdirectories for later. */
static int walk_read(struct tree_walk *w, struct level *level, struct error *err)
{
    int copy = openat(w->fd, ".", OPEN_DIR), rc = 0;
    DIR *d = copy < 0 ? NULL : fdopendir(copy);
    if (!d) {
        if (copy >= 0) close(copy);
        return files_errno(err, "read", "a directory of the tree");
    }
    struct dirent *entry;
    while (rc == 0 && (entry = readdir(d))) {
        struct statx st;
        uint64_t mount;
        if (is_dot(entry->d_name) || is_other_mount(w, entry)) continue;
        if (!look(w->fd, entry->d_name, &st, &mount) || mount != w->mount) continue;
        if (S_ISDIR(st.stx_mode)) {
            buf_append(&level->names, entry->d_name, strlen(entry->d_name) + 1);
        } else {
            rc = w->visit(w->data, w->fd, entry->d_name, &st, err);
        }
    }
    closedir(d);
    return rc;
}

/* Returns the name of the subdirectory that is being visited at this level. */
static const char *level_name(const struct level *level)
{
    return level->names.data + level->at;
}

/* Descends into the directory `fd`, visits its files, and takes over the descriptor. A directory on another mount is
 * skipped. */
static int walk_down(struct tree_walk *w, int fd, struct error *err)
{
    struct statx st;
    uint64_t mount;
    if (!look(fd, "", &st, &mount) || (w->depth && mount != w->mount)) {
        close(fd);
        if (!w->depth) return files_errno(err, "read", "the root of the tree");
        struct level *above = &w->levels[w->depth - 1];
        above->at += strlen(level_name(above)) + 1;
        return 0;
    }
    if (w->fd >= 0) close(w->fd);
    w->fd = fd;
    w->mount = mount;
    mem_grow(w->levels, w->depth, w->cap, 16);
    struct level *level = &w->levels[w->depth++];
    *level =
        (struct level){.inode = st.stx_ino, .major = st.stx_dev_major, .minor = st.stx_dev_minor};
    return walk_read(w, level, err);
}

/* Returns whether `fd` is the directory of this level. If it is not, `fd` is closed. */
static bool is_level(int fd, const struct level *level)
{
    struct statx st;
    uint64_t mount;
    if (fd < 0) return false;
    if (look(fd, "", &st, &mount) && st.stx_ino == level->inode &&
        st.stx_dev_major == level->major && st.stx_dev_minor == level->minor) {
        return true;
    }
    close(fd);
    return false;
}

/* Recovers after a directory was moved, so that ".." no longer leads back. It walks down from the root, and returns a
 * descriptor of the deepest directory that is still in place, which becomes the last level. */
static int walk_again(struct tree_walk *w, struct error *err)
{
    int fd = openat(w->root, ".", OPEN_DIR);
    if (fd < 0) return files_errno(err, "open", "the root of the tree");
    size_t kept = 1;
    for (; kept < w->depth; kept++) {
        int next = openat(fd, level_name(&w->levels[kept - 1]), OPEN_DIR);
        if (!is_level(next, &w->levels[kept])) break;
        close(fd);
        fd = next;
    }
    while (w->depth > kept) buf_free(&w->levels[--w->depth].names);
    return fd;
}

/* Returns to the parent directory, and visits the directory that was just left. */
static int walk_up(struct tree_walk *w, struct error *err)
{
    buf_free(&w->levels[--w->depth].names);
    if (!w->depth) return 0;
    int fd = openat(w->fd, "..", OPEN_DIR), rc = 0;
    if (!is_level(fd, &w->levels[w->depth - 1])) fd = walk_again(w, err);
    if (fd < 0) return fd;
    close(w->fd);
    w->fd = fd;
    struct level *above = &w->levels[w->depth - 1];
    const char *name = level_name(above);
    struct statx st;
    uint64_t mount;
    if (look(fd, name, &st, &mount) && mount == w->mount) {
        rc = w->visit(w->data, fd, name, &st, err);
    }
    above->at += strlen(name) + 1;
    return rc;
}

int tree_walk(int root, tree_visit visit, void *data, struct error *err)
{
    struct tree_walk w = {.root = root, .fd = -1, .visit = visit, .data = data};
    int fd = openat(root, ".", OPEN_DIR);
    if (fd < 0) return files_errno(err, "open", "the root of the tree");
    int rc = walk_down(&w, fd, err);
    while (rc == 0 && w.depth) {
        struct level *level = &w.levels[w.depth - 1];
        if (level->at == level->names.len) {
            rc = walk_up(&w, err);
            continue;
        }
        const char *name = level_name(level);
        fd = openat(w.fd, name, OPEN_DIR);
        if (fd >= 0) {
            rc = walk_down(&w, fd, err);
        } else {
            /* Skip an entry that was removed or is no longer a directory. */
            level->at += strlen(name) + 1;
        }
    }
    while (w.depth) buf_free(&w.levels[--w.depth].names);
    mem_free(w.levels);
    if (w.fd >= 0) close(w.fd);
    return rc;
}

static int remove_one(void *data, int parent, const char *name, const struct statx *st,
                      struct error *err)
{
    (void)data, (void)err;
    (void)unlinkat(parent, name, S_ISDIR(st->stx_mode) ? AT_REMOVEDIR : 0);
    /* Errors are ignored here. A remaining entry prevents the removal of its parents, which remove_tree reports. */
    return 0;
}

/* Removes the entry `name` and its contents from the open directory `parent`. */
static int remove_tree(int parent, const char *name, struct error *err)
{
    struct statx above, st;
    uint64_t mount_above, mount;
    if (!look(parent, name, &st, &mount))
        return errno == ENOENT ? 0 : files_errno(err, "read", name);
    if (!look(parent, "", &above, &mount_above)) return files_errno(err, "read", "its directory");
    if (mount != mount_above) return error_set(err, E_BUSY, "it is a mount point");
    if (!S_ISDIR(st.stx_mode)) {
        return unlinkat(parent, name, 0) < 0 ? files_errno(err, "remove", name) : 0;
    }
    int fd = openat(parent, name, OPEN_DIR);
    if (fd < 0) return files_errno(err, "open", name);
    int rc = tree_walk(fd, remove_one, NULL, err);
    close(fd);
    if (rc < 0 || unlinkat(parent, name, AT_REMOVEDIR) == 0) return rc;
    if (errno != EBUSY && errno != ENOTEMPTY) return files_errno(err, "remove", name);
    return error_set(err, E_BUSY, "something in it cannot be removed, such as a mount");
}

int tree_erase(const char *path, struct error *err)
{
    const char *slash = strrchr(path, '/');
    mem_auto char *above = slash ? mem_strndup(path, (size_t)(slash - path) + 1) : mem_strdup(".");
    int parent = open(above, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0) return errno == ENOENT ? 0 : files_errno(err, "open", above);
    int rc = remove_tree(parent, slash ? slash + 1 : path, err);
    close(parent);
    return rc < 0 ? error_wrap(err, rc, "cannot remove %s", path) : 0;
}

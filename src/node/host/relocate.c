#include "node/host/relocate.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"
#include "node/host/tree_walk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mount.h>
#include <unistd.h>

static bool is_link(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISLNK(st.st_mode);
}

int relocate_move(const char *from, const char *to, const char *target, struct error *err)
{
    if (is_link(to)) (void)unlink(to); /* An interrupted call leaves its link here. */
    if (symlink(target, to) < 0) return files_errno(err, "create", to);
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_EXCHANGE) == 0) return 0;
    int rc = files_errno(err, "move", from);
    (void)unlink(to);
    return rc;
}

int relocate_move_back(const char *path, struct error *err)
{
    if (!is_link(path) || !path_exists(path)) return 0;
    mem_auto char *moved = relocate_resolve(path);
    if (renameat2(AT_FDCWD, moved, AT_FDCWD, path, RENAME_EXCHANGE) < 0)
        return files_errno(err, "move", moved);
    (void)unlink(moved);
    return 0;
}

char *relocate_resolve(const char *path)
{
    char target[PATH_MAX];
    ssize_t length = readlink(path, target, sizeof target);
    if (length <= 0 || length == sizeof target) return mem_strdup(path);
    return mem_strndup(target, (size_t)length);
}

void relocate_drop_broken_link(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0 && errno == ENOENT && is_link(path)) (void)unlink(path);
}

static int clear(const char *path, struct error *err)
{
    mount_remove(path);
    return tree_erase(path, err);
}

int relocate_bind(const char *from, const char *to, struct error *err)
{
    struct stat st;
    if (stat(from, &st) < 0) return files_errno(err, "read", from);
    int rc = clear(to, err);
    if (rc < 0) return rc;
    rc = S_ISDIR(st.st_mode) ? path_make_dir(to, 0700, err) : path_write(to, STR(""), 0600, err);
    if (rc < 0) return rc;
    /* Unmounting a slave mount does not unmount anything below the original. */
    if (mount(from, to, NULL, MS_BIND, NULL) == 0 && mount(NULL, to, NULL, MS_SLAVE, NULL) == 0)
        return 0;
    rc = files_errno(err, "mount", to);
    (void)clear(to, NULL);
    return rc;
}

int relocate_expose(const char *from, const char *to, bool may_move, struct error *err)
{
    struct stat source, shown;
    if (stat(from, &source) < 0) return files_errno(err, "read", from);
    if (lstat(to, &shown) == 0) {
        if (source.st_dev == shown.st_dev && source.st_ino == shown.st_ino) return 0;
    } else if (errno != ENOENT) {
        return files_errno(err, "read", to);
    }
    if (may_move && !is_link(from) && clear(to, NULL) == 0 &&
        relocate_move(from, to, to, NULL) == 0)
        return 0;
    return relocate_bind(from, to, err);
}

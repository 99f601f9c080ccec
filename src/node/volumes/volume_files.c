#include "node/volumes/volume_files.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "node/host/inside.h"
#include "node/host/paths.h"
#include "node/host/tree_walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define DATA     "..data"
#define DATA_NEW "..data_tmp"

/* --- the set of files --- */

/* Validates a path and removes empty and "." components, so that equal paths compare equal as strings. */
static int path_clean(struct str path, struct buf *out, struct error *err)
{
    int n = (int)path.n;
    const char *p = path.n ? path.p : "";
    if (!path.n) return error_set(err, E_INVALID, "invalid path: must not be empty");
    if (p[0] == '/')
        return error_set(err, E_INVALID, "invalid path: must be relative path: %.*s", n, p);
    if (!inside_is_plain(path)) {
        return error_set(err, E_INVALID, "invalid path: must not contain '..': %.*s", n, p);
    }
    struct str name;
    while (str_split(&path, '/', &name)) {
        if (!name.n || str_is(name, ".")) continue;
        if (name.n > NAME_MAX || out->len + name.n >= PATH_MAX) {
            return error_set(err, E_INVALID, "invalid path: too long: %.100s...", p);
        }
        if (!out->len && str_starts(name, "..")) {
            return error_set(err, E_INVALID, "invalid path: must not start with '..': %.*s", n, p);
        }
        if (out->len) buf_putc(out, '/');
        buf_append(out, name.p, name.n);
    }
    return out->len ? 0 : error_set(err, E_INVALID, "invalid path: names no file: %.*s", n, p);
}

struct volume_file *volume_files_add(struct volume_files *f, struct str path, struct error *err)
{
    struct buf buf_auto clean = BUF_INIT;
    if (path_clean(path, &clean, err) < 0) return NULL;
    for (size_t i = 0; i < f->count; i++) {
        if (strcmp(f->items[i].path, clean.data) != 0) continue;
        buf_clear(&f->items[i].bytes);
        return &f->items[i];
    }
    mem_grow(f->items, f->count, f->cap, 8);
    f->items[f->count] = (struct volume_file){.path = buf_detach(&clean), .user = NOBODY};
    return &f->items[f->count++];
}

void volume_files_free(struct volume_files *f)
{
    for (size_t i = 0; i < f->count; i++) {
        mem_free(f->items[i].path);
        buf_free(&f->items[i].bytes);
    }
    mem_free(f->items);
    *f = (struct volume_files){0};
}

/* --- detecting changes --- */

static int count_one(void *data, int parent, const char *name, const struct statx *st,
                     struct error *err)
{
    (void)parent, (void)name, (void)err;
    *(size_t *)data += !S_ISDIR(st->stx_mode);
    return 0;
}

static bool is_written(const struct volume_files *f, const char *data)
{
    int fd = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return false;
    size_t count = 0;
    int rc = tree_walk(fd, count_one, &count, NULL);
    close(fd);
    bool same = rc == 0 && count == f->count;
    for (size_t i = 0; same && i < f->count; i++) {
        const struct volume_file *file = &f->items[i];
        struct buf buf_auto old = BUF_INIT;
        mem_auto char *path = mem_printf("%s/%s", data, file->path);
        same = path_read(path, &old, NULL) == 0 && old.len == file->bytes.len &&
               (!old.len || !memcmp(old.data, file->bytes.data, old.len));
    }
    return same;
}

/* --- writing --- */

static int give_to(const char *path, int64_t user, int64_t group, mode_t mode, struct error *err)
{
    if ((user != NOBODY || group != NOBODY) && lchown(path, (uid_t)user, (gid_t)group) < 0) {
        return files_errno(err, "set the owner of", path);
    }
    /* chmod comes last, because chown clears the setuid and setgid bits. */
    return chmod(path, mode) < 0 ? files_errno(err, "set the mode of", path) : 0;
}

static mode_t dir_mode(int64_t group)
{
    return group == NOBODY ? 0755 : 02755;
}

/* Creates the parent directories of a file, for example "a" and "a/b" for "a/b/c". */
static int write_dirs(const char *dir, const char *path, int64_t group, struct error *err)
{
    int rc = 0;
    for (const char *slash = strchr(path, '/'); rc == 0 && slash; slash = strchr(slash + 1, '/')) {
        mem_auto char *at = mem_printf("%s/%.*s", dir, (int)(slash - path), path);
        if (mkdir(at, 0700) == 0) {
            rc = give_to(at, NOBODY, group, dir_mode(group), err);
        } else if (errno != EEXIST) {
            rc = files_errno(err, "create", at);
        }
    }
    return rc;
}

static int write_all(const struct volume_files *f, const char *dir, int64_t group,
                     struct error *err)
{
    int rc = give_to(dir, NOBODY, group, dir_mode(group), err);
    for (size_t i = 0; rc == 0 && i < f->count; i++) {
        const struct volume_file *file = &f->items[i];
        mem_auto char *path = mem_printf("%s/%s", dir, file->path);
        mode_t mode = group == NOBODY ? file->mode : file->mode | 0440;
        rc = write_dirs(dir, file->path, group, err);
        if (rc == 0) rc = path_write(path, buf_str(&file->bytes), 0600, err);
        if (rc == 0) rc = give_to(path, file->user, group, mode, err);
    }
    return rc;
}

/* --- the links that users see --- */

static size_t first_name(const char *path)
{
    return strcspn(path, "/");
}

static int make_links(const struct volume_files *f, const char *dir, struct error *err)
{
    for (size_t i = 0; i < f->count; i++) {
        int n = (int)first_name(f->items[i].path);
        mem_auto char *link = mem_printf("%s/%.*s", dir, n, f->items[i].path);
        mem_auto char *target = mem_printf(DATA "/%.*s", n, f->items[i].path);
        /* An existing entry is either the same link or the mount point of another volume. */
        if (symlink(target, link) < 0 && errno != EEXIST) return files_errno(err, "create", link);
    }
    return 0;
}

static bool is_shown(const struct volume_files *f, const char *name)
{
    for (size_t i = 0; i < f->count; i++) {
        const char *path = f->items[i].path;
        if (strlen(name) == first_name(path) && !strncmp(name, path, first_name(path))) return true;
    }
    return false;
}

/* Removes the links to files that no longer exist, and all content directories except the current one, including any
 * left by a crash. */
static void remove_old(const struct volume_files *f, const char *dir, const char *present)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        const char *name = entry->d_name;
        mem_auto char *path = mem_printf("%s/%s", dir, name);
        if (!strcmp(name, ".") || !strcmp(name, "..") || !strcmp(name, DATA)) continue;
        if (!strncmp(name, "..", 2)) {
            if (strcmp(name, present) != 0) (void)tree_erase(path, NULL);
        } else if (!is_shown(f, name)) {
            char target[sizeof DATA];
            /* An entry that is not a link is the mount point of another volume (volume_mount.c). */
            if (readlink(path, target, sizeof target) > 0) (void)unlink(path);
        }
    }
    if (d) closedir(d);
}

static char *new_directory(const char *dir, struct error *err)
{
    char stamp[40];
    struct tm tm;
    time_t now = clock_wall_s();
    strftime(stamp, sizeof stamp, "..%Y_%m_%d_%H_%M_%S", gmtime_r(&now, &tm));
    char *path = mem_printf("%s/%s.XXXXXX", dir, stamp);
    if (mkdtemp(path)) return path;
    files_errno(err, "create", path);
    mem_free(path);
    return NULL;
}

bool volume_files_exist(const char *dir)
{
    mem_auto char *data = mem_printf("%s/" DATA, dir);
    return access(data, F_OK) == 0;
}

int volume_files_write(const struct volume_files *f, const char *dir, int64_t group,
                       struct error *err)
{
    mem_auto char *data = mem_printf("%s/" DATA, dir), *link = mem_printf("%s/" DATA_NEW, dir);
    if (is_written(f, data)) {
        char present[NAME_MAX + 1] = "";
        if (readlink(data, present, NAME_MAX) > 0) remove_old(f, dir, present);
        return 0;
    }
    mem_auto char *contents = new_directory(dir, err);
    if (!contents) return err ? err->code : E_IO;
    const char *name = strrchr(contents, '/') + 1;
    int rc = write_all(f, contents, group, err);
    if (rc == 0) rc = make_links(f, dir, err);
    if (rc == 0) {
        (void)unlink(link);
        if (symlink(name, link) < 0 || rename(link, data) < 0)
            rc = files_errno(err, "replace", data);
    }
    if (rc == 0) {
        remove_old(f, dir, name);
    } else {
        (void)tree_erase(contents, NULL);
    }
    return rc;
}

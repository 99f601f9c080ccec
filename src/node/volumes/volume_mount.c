/* Resolves a container's volumeMounts to paths on the host. */
#include "base/files.h"
#include "base/mem.h"
#include "kube/references/pod_start.h"
#include "node/host/inside.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/named.h"
#include "proto/scalar/names.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- subPathExpr --- */

static bool is_set(const struct pod_env *env, struct str name)
{
    const char *value = env ? pod_env_get(env, name) : NULL;
    return value && *value;
}

/* Expands the $(VAR) references in a subPathExpr. Unlike in a container's command line, an unset or empty variable is
 * an error, because the resulting path could be that of another pod. */
static int expand(const struct pod_env *env, struct str text, struct buf *out, struct error *err)
{
    for (struct str rest = text, name; pod_start_next_variable(&rest, &name);)
        if (!is_set(env, name))
            return error_set(err, E_INVALID, "missing value for %.*s", STR_ARGS(name));
    pod_env_expand(env, text, out);
    return 0;
}

/* --- subPath --- */

static char *bound_dir(const struct volumes *v, struct str container)
{
    return mem_printf("%s/subpaths/%.*s", v->memory, STR_ARGS(container));
}

/* The name suffix of bind mounts that propagate their submounts to the host. */
#define SHARED "-shared"

/* Lazily unmounts a subPath bind mount and deletes its mount point. A shared (Bidirectional) mount is first made
 * private by mount_detach, so that its submounts stay mounted in the volume itself. Other mounts skip that step, which
 * could block on a dead file server. */
static void release(const char *path)
{
    if (str_ends(str_of(path), SHARED)) {
        mount_detach(path);
    } else {
        mount_remove(path);
    }
    if (unlink(path) < 0) (void)rmdir(path);
}

/* Releases the mount with this index that an earlier start of the container left behind. */
static void release_index(const char *dir, unsigned index)
{
    mem_auto char *path = mem_printf("%s/%u", dir, index);
    mem_auto char *shared = mem_printf("%s" SHARED, path);
    release(path);
    release(shared);
}

/* Bind-mounts the file or directory `fd` at `path`, which belongs to the node. Existing submounts are included.
 * `shared` must be set if the host should see what the container mounts there. */
static int bind_to(int fd, const char *path, bool shared, struct error *err)
{
    struct stat st;
    if (fstat(fd, &st) < 0) return files_errno(err, "read", "the subPath");
    int file = S_ISDIR(st.st_mode) ? -1 : open(path, O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (S_ISDIR(st.st_mode) ? mkdir(path, 0700) < 0 : file < 0) {
        return files_errno(err, "create", path);
    }
    if (file >= 0) close(file);
    mem_auto char *from = mem_printf("/proc/self/fd/%d", fd);
    int rc = mount(from, path, NULL, MS_BIND | MS_REC, NULL);
    /* Without this, unmounting a submount here would also unmount it in the original directory. */
    if (rc == 0 && !shared) rc = mount(NULL, path, NULL, MS_SLAVE | MS_REC, NULL);
    if (rc == 0) return 0;
    rc = files_errno(err, "mount the subPath at", path);
    release(path);
    return rc;
}

/* Returns the mode for missing subPath directories, which is that of the volume's root, or INSIDE_KEEP if they must not
 * be created. */
static int missing_mode(const struct volume *vol, int root)
{
    struct stat st;
    bool writable = volume_has_files(vol) || !volume_is_readonly(vol);
    return writable && fstat(root, &st) == 0 ? (int)(st.st_mode & 07777) : INSIDE_KEEP;
}

struct sub_path {
    struct str path, container;
    unsigned index;
    bool shared;
};

static int bind_sub_path(const struct volumes *v, const struct volume *vol,
                         const struct sub_path *sub, char **host_path, struct error *err)
{
    if (!inside_is_plain(sub->path)) {
        return error_set(
            err, E_INVALID,
            "unable to provision SubPath `%.*s`: must be relative and not contain '..'",
            STR_ARGS(sub->path));
    }
    mem_auto char *volume = volume_host_path(v, vol), *dir = bound_dir(v, sub->container);
    int root = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) return files_errno(err, "open", "the volume");
    int fd = inside_open(root, sub->path, missing_mode(vol, root), err);
    close(root);
    if (fd < 0) return fd;
    release_index(dir, sub->index);
    char *path = mem_printf("%s/%u%s", dir, sub->index, sub->shared ? SHARED : "");
    int rc = path_make_dir(dir, 0700, err);
    if (rc == 0) rc = bind_to(fd, path, sub->shared, err);
    close(fd);
    if (rc < 0) {
        mem_free(path);
    } else {
        *host_path = path;
    }
    return rc;
}

void volumes_release(const struct volumes *v, struct str container)
{
    mem_auto char *dir = bound_dir(v, container);
    DIR *d = opendir(dir);
    struct dirent *entry;
    while (d && (entry = readdir(d))) {
        if (entry->d_name[0] == '.') continue;
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        release(path);
    }
    if (d) closedir(d);
    (void)rmdir(dir);
}

/* --- nested volumes --- */

static struct str trim_slashes(struct str path)
{
    while (path.n > 1 && path.p[path.n - 1] == '/') path.n--;
    return path;
}

/* Returns the path of `inner` relative to `outer`, or {0} if it is not below `outer`. */
static struct str part_below(struct str inner, struct str outer)
{
    inner = trim_slashes(inner);
    outer = trim_slashes(outer);
    if (inner.n <= outer.n + 1 || memcmp(inner.p, outer.p, outer.n) != 0 ||
        inner.p[outer.n] != '/') {
        return (struct str){0};
    }
    return (struct str){inner.p + outer.n + 1, inner.n - outer.n - 1};
}

static void make_mount_point(const char *volume, struct str part, const char *host_path)
{
    struct stat st;
    int root = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd = -1;
    bool is_file = stat(host_path, &st) == 0 && !S_ISDIR(st.st_mode);
    if (root < 0 || !inside_is_plain(part)) {
        if (root >= 0) close(root);
        return;
    }
    const char *slash = is_file ? memrchr(part.p, '/', part.n) : NULL;
    struct str above = !is_file ? part
                       : slash  ? (struct str){part.p, (size_t)(slash - part.p)}
                                : STR("");
    fd = inside_open(root, above, 0755, NULL);
    if (fd >= 0 && is_file) {
        const char *name = slash ? slash + 1 : part.p;
        mem_auto char *z = mem_strndup(name, part.n - (size_t)(name - part.p));
        int file = openat(fd, z, O_RDONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
        if (file >= 0) close(file);
    }
    if (fd >= 0) close(fd);
    close(root);
}

/* A container may mount a volume inside a read-only one, such as a ConfigMap. The runtime cannot create the mount point
 * there, so this function does. If that fails, the runtime reports the error later. */
static void make_nested(const struct volumes *v, struct str container, struct mp mount,
                        const char *host_path)
{
    struct str path = mp_str(mp_get(mount, "mountPath"));
    struct mp mounts =
        mp_get(named_container(mp_get(v->pod->body, "spec"), container), "volumeMounts");
    mp_each(it, mounts) {
        struct str part = part_below(path, mp_str(mp_get(it.value, "mountPath")));
        struct volume outer;
        if (!part.n || mp_str(mp_get(it.value, "subPath")).n) continue;
        if (!volume_find(v, mp_str(mp_get(it.value, "name")), &outer) || !volume_has_files(&outer))
            continue;
        mem_auto char *dir = volume_host_path(v, &outer);
        make_mount_point(dir, part, host_path);
    }
}

static int cannot_find(struct error *err, struct str name, struct str container)
{
    return error_set(err, E_NOTFOUND,
                     "cannot find volume \"%.*s\" to mount into container \"%.*s\"", STR_ARGS(name),
                     STR_ARGS(container));
}

static bool is_block_device(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISBLK(st.st_mode);
}

/* Returns whether SELinux may relabel the volume. Host directories and file servers have their own labels, which must
 * not be changed. */
static bool volume_is_own(const struct volumes *v, const struct volume *vol)
{
    char path[PATH_MAX], storage[PATH_MAX];
    if (str_is(vol->type, "emptyDir") || volume_has_files(vol)) return true;
    if (str_is(vol->type, "hostPath") || str_is(vol->type, "nfs")) return false;
    mem_auto char *link = volume_host_path(v, vol);
    size_t n = v->storage && realpath(v->storage, storage) ? strlen(storage) : 0;
    return n && realpath(link, path) && strncmp(path, storage, n) == 0 && path[n] == '/';
}

static int whole_volume(const struct volumes *v, const struct volume *vol, char **host_path,
                        struct error *err)
{
    char *path = volume_host_path(v, vol);
    if (str_is(vol->type, "hostPath") || !is_block_device(path)) {
        *host_path = path;
        return 0;
    }
    mem_free(path);
    return error_set(err, E_INVALID,
                     "volume %.*s has volumeMode Block, but is specified in volumeMounts",
                     STR_ARGS(vol->name));
}

int volumes_mount(const struct volumes *v, struct str container, struct mp mount, unsigned index,
                  const struct pod_env *env, struct volume_mount *out, struct error *err)
{
    struct str name = mp_str(mp_get(mount, "name")), expr = mp_str(mp_get(mount, "subPathExpr"));
    struct sub_path sub = {.path = mp_str(mp_get(mount, "subPath")),
                           .container = container,
                           .index = index,
                           .shared = mp_is(mp_get(mount, "mountPropagation"), "Bidirectional")};
    struct buf buf_auto expanded = BUF_INIT;
    struct volume vol;
    char *path = NULL;
    int rc = 0;
    if (name_check_dns_label(container) || !volume_find(v, name, &vol)) {
        return cannot_find(err, name, container);
    }
    if (expr.n) {
        rc = expand(env, expr, &expanded, err);
        sub.path = buf_str(&expanded);
    }
    if (rc == 0) {
        rc = sub.path.n ? bind_sub_path(v, &vol, &sub, &path, err)
                        : whole_volume(v, &vol, &path, err);
    }
    if (rc < 0 && (sub.path.n || expr.n)) {
        error_wrap(err, rc,
                   "failed to prepare subPath for volumeMount \"%.*s\" of container \"%.*s\"",
                   STR_ARGS(name), STR_ARGS(container));
    }
    if (rc < 0) return rc;
    make_nested(v, container, mount, path);
    bool readonly = mp_bool(mp_get(mount, "readOnly"), false) || volume_is_readonly(&vol);
    *out = (struct volume_mount){path, readonly, volume_is_own(v, &vol), str_is(vol.type, "image")};
    return 0;
}

int volumes_device(const struct volumes *v, struct mp device, struct volume_mount *out,
                   struct error *err)
{
    struct str name = mp_str(mp_get(device, "name"));
    struct volume vol;
    if (!volume_find(v, name, &vol)) return cannot_find(err, name, (struct str){0});
    char *path = volume_host_path(v, &vol);
    if (str_is(vol.type, "hostPath") || !is_block_device(path)) {
        mem_free(path);
        return error_set(err, E_INVALID,
                         "volume %.*s has volumeMode Filesystem, but is specified in volumeDevices",
                         STR_ARGS(name));
    }
    *out = (struct volume_mount){.host_path = path, .readonly = volume_is_readonly(&vol)};
    return 0;
}

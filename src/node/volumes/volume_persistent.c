/* Makes persistent volumes available to a pod on its node. A directory or device is reached through a symbolic link in
 * the pod's directory, so that removing the pod's volumes can never delete the data. A file system is mounted in the
 * pod's directory. */
#include "base/files.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/volumes/volumes_internal.h"
#include "proto/node/local_path.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MOUNT_MS = 150000 }; /* mount.nfs keeps retrying for two minutes. */

/* --- links --- */

static char *place_of(const struct volumes *v, struct str name)
{
    return mem_printf("%s/volumes/%.*s", v->memory, STR_ARGS(name));
}

bool volume_is_linked(const char *pods, const char *except, const char *target)
{
    DIR *all = opendir(pods);
    struct dirent *pod, *volume;
    bool used = false;
    while (all && !used && (pod = readdir(all))) {
        if (pod->d_name[0] == '.' || !strcmp(pod->d_name, except)) continue;
        mem_auto char *volumes = mem_printf("%s/%s/volumes", pods, pod->d_name);
        DIR *d = opendir(volumes);
        while (d && !used && (volume = readdir(d))) {
            char there[PATH_MAX] = "";
            mem_auto char *link = mem_printf("%s/%s", volumes, volume->d_name);
            used = readlink(link, there, sizeof there - 1) > 0 && !strcmp(there, target);
        }
        if (d) closedir(d);
    }
    if (all) closedir(all);
    return used;
}

/* Returns whether another pod on this node uses the same volume. The directories of all pods have the same parent. */
static bool is_used_elsewhere(const struct volumes *v, const char *target)
{
    const char *slash = strrchr(v->memory, '/');
    mem_auto char *pods = mem_strndup(v->memory, (size_t)(slash - v->memory));
    return volume_is_linked(pods, slash + 1, target);
}

/* The link is created before checking for other users, so that at most one of two racing pods gets a ReadWriteOncePod
 * volume. */
static int link_to(const struct volumes *v, struct str name, struct mp spec, const char *path,
                   struct error *err)
{
    mem_auto char *link = place_of(v, name);
    if (symlink(path, link) < 0) return files_errno(err, "create", link);
    if (!mp_list_has(mp_get(spec, "accessModes"), STR("ReadWriteOncePod")) ||
        !is_used_elsewhere(v, path))
        return 0;
    (void)unlink(link);
    return error_set(
        err, E_BUSY,
        "volume uses the ReadWriteOncePod access mode and is already in use by another pod");
}

/* --- mounts --- */

/* Returns an array of options, or the older annotation, which takes precedence and separates them by commas. */
static struct mp mount_options_of(struct mp pv)
{
    struct mp older =
        mp_get(mp_path(pv, "metadata.annotations"), "volume.beta.kubernetes.io/mount-options");
    return older.type == MP_STR ? older : mp_path(pv, "spec.mountOptions");
}

static void put_options(struct mp options, bool readonly, struct buf *out)
{
    buf_puts(out, readonly ? "ro" : "rw");
    if (mp_str(options).n) buf_printf(out, ",%.*s", STR_ARGS(options.s));
    mp_each(it, options) {
        struct str option = mp_str(it.value);
        if (option.n) buf_printf(out, ",%.*s", STR_ARGS(option));
    }
}

/* If `type` is "auto", mount detects the file system type. */
static int mount_from(const char *from, struct str type, const struct buf *options, const char *dir,
                      struct error *err)
{
    struct exec_options how = {.timeout_ms = MOUNT_MS};
    mem_auto char *fs = mem_strndup(type.p, type.n);
    if (mount_points_has(dir)) return 0;
    int rc = path_make_dir(dir, 0755, err);
    if (rc < 0) return rc;
    rc = exec_run(EXEC("mount", "-t", fs, "-o", options->data, "--", from, dir), &how, NULL, err);
    if (rc < 0) (void)rmdir(dir);
    return rc < 0 ? error_wrap(err, rc, "mount failed") : 0;
}

int volume_make_nfs(const struct volumes *v, struct str name, struct mp source, struct mp options,
                    bool readonly, struct error *err)
{
    struct str server = mp_str(mp_get(source, "server")), path = mp_str(mp_get(source, "path"));
    if (!server.n || !path.n) return error_set(err, E_INVALID, "nfs needs a server and a path");
    mem_auto char *dir = place_of(v, name);
    bool ipv6 = server.p[0] != '[' && memchr(server.p, ':', server.n);
    mem_auto char *from =
        mem_printf(ipv6 ? "[%.*s]:%.*s" : "%.*s:%.*s", STR_ARGS(server), STR_ARGS(path));
    struct buf buf_auto flags = BUF_INIT;
    put_options(options, readonly || mp_bool(mp_get(source, "readOnly"), false), &flags);
    return mount_from(from, STR("nfs"), &flags, dir, err);
}

/* --- local volumes --- */

/* Finds or creates the directory of a dynamically provisioned volume. In "disk2/pvc-1", disk2 is never created, because
 * it belongs to the administrator and may be a disk that is not mounted. */
static int find_on_demand(const struct volumes *v, struct mp pv, struct str dir, char **out,
                          struct error *err)
{
    struct str node = local_path_node(pv);
    if (!str_is(node, v->pod->node)) {
        return error_set(err, E_CONFLICT, "the volume is on node \"%.*s\"", STR_ARGS(node));
    }
    int rc = path_make_dir(v->storage, 0700, err);
    if (rc < 0) return rc;
    char *path = mem_printf("%s/%.*s", v->storage, STR_ARGS(dir));
    *out = path;
    if (mkdir(path, 0700) == 0) {
        return chmod(path, 0777) < 0 ? files_errno(err, "set the mode of", path) : 0;
    }
    return errno == EEXIST ? 0 : files_errno(err, "create", path);
}

static int find_local(const struct volumes *v, struct mp pv, char **out, struct error *err)
{
    struct str dir = local_path_directory(pv), path = mp_str(mp_path(pv, "spec.local.path"));
    if (dir.n) return find_on_demand(v, pv, dir, out, err);
    if (!path.n || path.p[0] != '/') {
        return error_set(err, E_INVALID, "the path of a local volume is not absolute");
    }
    *out = mem_strndup(path.p, path.n);
    return path_exists(*out) ? 0 : error_set(err, E_NOTFOUND, "path \"%s\" does not exist", *out);
}

/* A device that mounts needs no probe, so formatted devices work without the programs for formatting. */
static int mount_device(const struct volumes *v, const struct volume *vol, struct mp pv,
                        const char *device, struct error *err)
{
    mem_auto char *dir = place_of(v, vol->name);
    struct str given = mp_str(mp_path(pv, "spec.local.fsType"));
    struct str type = given.n ? given : STR("auto");
    struct buf buf_auto flags = BUF_INIT;
    struct error why = {0};
    put_options(mount_options_of(pv), volume_is_readonly(vol), &flags);
    int rc = mount_from(device, type, &flags, dir, err);
    mem_auto char *options = mem_printf(",%s,", flags.data);
    /* A pod that uses the device as a raw one may have written data without a signature. */
    if (rc == 0 || strstr(options, ",ro,") || is_used_elsewhere(v, device)) return rc;
    if (volume_format_if_blank(device, given, &why) < 0)
        return error_wrap(err, rc, "the device was not formatted (%s)", why.text);
    return mount_from(device, type, &flags, dir, err);
}

static int make_local(const struct volumes *v, const struct volume *vol, struct mp pv,
                      struct error *err)
{
    mem_auto char *path = NULL, *dir = place_of(v, vol->name);
    struct mp spec = mp_get(pv, "spec");
    struct stat st;
    int rc = find_local(v, pv, &path, err);
    if (rc < 0) return rc;
    if (stat(path, &st) < 0) return files_errno(err, "read", path);
    bool readonly = volume_is_readonly(vol), raw = mp_is(mp_get(spec, "volumeMode"), "Block");
    if (!(S_ISDIR(st.st_mode) && !raw) && !S_ISBLK(st.st_mode)) {
        return error_set(err, E_INVALID, "%s is not %s", path,
                         raw ? "a block device" : "a directory");
    }
    if (S_ISBLK(st.st_mode) && !raw) {
        rc = mount_device(v, vol, pv, path, err);
        return rc < 0 || readonly ? rc : volume_apply_fs_group(v->pod->body, dir, err);
    }
    if (!readonly && !raw) rc = volume_apply_fs_group(v->pod->body, path, err);
    return rc < 0 ? rc : link_to(v, vol->name, spec, path, err);
}

int volume_make_persistent(const struct volumes *v, const struct volume *vol, struct mp pv,
                           struct error *err)
{
    struct mp spec = mp_get(pv, "spec"), s;
    if (mp_get(spec, "local").type == MP_MAP) return make_local(v, vol, pv, err);
    if (mp_get(spec, "csi").type == MP_MAP) return volume_make_csi(v, vol, pv, err);
    if (mp_is(mp_get(spec, "volumeMode"), "Block")) {
        return error_set(err, E_UNSUPPORTED,
                         "this node supports volumeMode Block for local and csi volumes only");
    }
    if ((s = mp_get(spec, "nfs")).type == MP_MAP) {
        return volume_make_nfs(v, vol->name, s, mount_options_of(pv), volume_is_readonly(vol), err);
    }
    if ((s = mp_get(spec, "hostPath")).type == MP_MAP) {
        struct str host = mp_str(mp_get(s, "path"));
        int rc = volume_check_host_path(s, err);
        if (rc < 0) return rc;
        mem_auto char *path = mem_strndup(host.p, host.n);
        return link_to(v, vol->name, spec, path, err);
    }
    return error_set(err, E_UNSUPPORTED,
                     "no volume plugin matched: this node supports persistent volumes of the types "
                     "csi, local, hostPath and nfs");
}

/* Chooses and prepares ROOT, the kubelet directory that CSI drivers use. DIR/kubelet is either ROOT itself or a symlink
 * to it, so the choice persists across restarts. */
#include "node/csi/csi_internal.h"

#include "base/files.h"
#include "node/host/kubelet_socket.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/host/tree_walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define USUAL_ROOT "/var/lib/kubelet"
/* This file in ROOT contains the directory of the node that owns the ROOT. */
#define OWNER_FILE "logship-node"

static int root_check_owner(const char *dir, const char *root, struct error *err)
{
    mem_auto char *file = mem_printf("%s/" OWNER_FILE, root);
    struct buf buf_auto owner = BUF_INIT;
    if (path_read(file, &owner, NULL) == 0 && !path_is_same(owner.data, dir)) {
        mem_auto char *theirs = mem_printf("%s/kubelet", owner.data);
        if (path_is_same(theirs, root))
            return error_set(err, E_LOCKED,
                             "%s belongs to the node in %s: give each node a --kubelet-dir of its "
                             "own",
                             root, owner.data);
    }
    return 0;
}

static int root_take(const char *dir, const char *root, struct error *err)
{
    mem_auto char *file = mem_printf("%s/" OWNER_FILE, root);
    int rc = root_check_owner(dir, root, err);
    if (rc == 0) rc = path_make_dir(root, 0750, err);
    return rc < 0 ? rc : path_replace(file, str_of(dir), 0644, err);
}

static bool root_has_mounts(const char *root)
{
    mem_auto char *records = mem_printf("%s/csi-mounts", root);
    DIR *d = opendir(records);
    bool any = false;
    for (struct dirent *entry; d && !any && (entry = readdir(d));)
        any = str_ends(str_of(entry->d_name), ".json");
    if (d) closedir(d);
    return any;
}

int csi_root_check(const char *dir, const char *wanted, struct error *err)
{
    mem_auto char *own = mem_printf("%s/kubelet", dir);
    if (!wanted || path_is_same(own, wanted)) return 0;
    /* The two directories must differ, because each has its own subdirectory "pods". */
    if (path_is_same(dir, wanted))
        return error_set(err, E_INVALID, "--kubelet-dir must differ from --dir");
    if (root_has_mounts(own))
        return error_set(err, E_BUSY,
                         "--kubelet-dir cannot change while pods have volumes below %s: start "
                         "without it, and drain the node first",
                         own);
    int rc = path_check_dir(wanted, err);
    return rc < 0 ? error_wrap(err, rc, "--kubelet-dir") : root_check_owner(dir, wanted, err);
}

static int root_move(const char *dir, const char *own, const char *wanted, struct error *err)
{
    char real[PATH_MAX];
    struct stat st;
    int rc = csi_root_check(dir, wanted, err);
    if (rc == 0) rc = root_take(dir, wanted, err);
    if (rc < 0 || path_is_same(own, wanted)) return rc;
    if (!realpath(wanted, real)) return files_errno(err, "find", wanted);
    if (lstat(own, &st) == 0 && S_ISDIR(st.st_mode)) mount_detach(own);
    path_remove_tree(own);
    return symlink(real, own) < 0 ? files_errno(err, "create", own) : 0;
}

static int root_choose(const char *dir, const char *own, const char *wanted, struct error *err)
{
    char target[PATH_MAX] = "";
    if (wanted) return path_is_same(own, wanted) ? 0 : root_move(dir, own, wanted, err);
    if (readlink(own, target, sizeof target - 1) > 0) return root_take(dir, target, err);
    bool installed = !path_exists(own) && str_starts(str_of(dir), "/var/lib/");
    if (installed && root_move(dir, own, USUAL_ROOT, NULL) == 0) return 0;
    return path_make_dir(own, 0750, err);
}

/* Makes ROOT a shared mount. Drivers mount volumes from inside their containers, and those mounts propagate to the host
 * only under a shared mount. */
static int root_share(const char *root, struct error *err)
{
    if (mount_is_shared(root)) return 0;
    bool bound = mount_points_has(root) || mount(root, root, NULL, MS_BIND | MS_REC, NULL) == 0;
    if (bound && mount(NULL, root, NULL, MS_SHARED | MS_REC, NULL) == 0) return 0;
    return files_errno(err, "make a shared mount of", root);
}

static const char *const root_parts[] = {"plugins", "plugins_registry", "pods"};

int csi_root_open(const char *dir, const char *wanted, char **root, struct error *err)
{
    char node[PATH_MAX], real[PATH_MAX];
    if (!realpath(dir, node)) return files_errno(err, "find", dir);
    mem_auto char *own = mem_printf("%s/kubelet", node);
    int rc = root_choose(node, own, wanted, err);
    if (rc == 0 && !realpath(own, real)) rc = files_errno(err, "find", own);
    for (size_t i = 0; rc == 0 && i < COUNT_OF(root_parts); i++) {
        mem_auto char *path = mem_printf("%s/%s", real, root_parts[i]);
        rc = path_make_dir(path, 0750, err);
    }
    if (rc == 0) rc = root_share(real, err);
    if (rc == 0) *root = mem_strdup(real);
    return rc;
}

void csi_root_wipe(const char *dir)
{
    char real[PATH_MAX];
    mem_auto char *own = mem_printf("%s/kubelet", dir);
    if (!realpath(own, real)) return;
    csi_paths_unmount_all(real);
    if (strcmp(real, own) == 0) mount_detach(real);
}

/* Returns whether the mount at `root` shows the directory that it covers, as the one from root_share does. A copy of
 * the parent's mount without its submounts reveals that directory. */
static bool is_bound_to_itself(const char *root)
{
    enum { CLONE_MOUNT = 1 }; /* This is OPEN_TREE_CLONE, which older C libraries lack. */
    const char *name = strrchr(root, '/') + 1;
    mem_auto char *parent = mem_strndup(root, (size_t)(name - root));
    struct stat shown, covered;
    int fd = (int)syscall(SYS_open_tree, AT_FDCWD, parent, CLONE_MOUNT | O_CLOEXEC);
    bool same = fd >= 0 && fstatat(fd, name, &covered, 0) == 0 && stat(root, &shown) == 0 &&
                shown.st_dev == covered.st_dev && shown.st_ino == covered.st_ino;
    if (fd >= 0) close(fd);
    return same;
}

/* Removes sockets, the descriptions of CSI volumes, and directories that are empty without them. */
static int prune_entry(void *data, int parent, const char *name, const struct statx *st,
                       struct error *err)
{
    (void)data, (void)err;
    if (S_ISDIR(st->stx_mode))
        (void)unlinkat(parent, name, AT_REMOVEDIR);
    else if (S_ISSOCK(st->stx_mode) || strcmp(name, "vol_data.json") == 0)
        (void)unlinkat(parent, name, 0);
    return 0;
}

static void root_prune(const char *root, const char *part)
{
    struct error ignored;
    mem_auto char *path = mem_printf("%s/%s", root, part);
    int fd =
        mount_points_has(path) ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return;
    (void)tree_walk(fd, prune_entry, NULL, &ignored);
    close(fd);
    (void)rmdir(path);
}

void csi_root_remove(const char *dir)
{
    char root[PATH_MAX];
    struct buf buf_auto owner = BUF_INIT;
    mem_auto char *own = mem_printf("%s/kubelet", dir), *file = mem_printf("%s/" OWNER_FILE, own);
    if (!realpath(own, root) || path_read(file, &owner, NULL) < 0 || !path_is_same(owner.data, dir))
        return;
    for (size_t i = 0; i < COUNT_OF(root_parts); i++) root_prune(root, root_parts[i]);
    mem_auto char *plugins = mem_printf("%s/device-plugins", root);
    if (!kubelet_socket_is_foreign(plugins)) {
        root_prune(root, "device-plugins");
        root_prune(root, "pod-resources");
    }
    mem_auto char *records = mem_printf("%s/csi-mounts", root);
    path_remove_tree(records);
    (void)unlink(file);
    if (mount_points_has(root) && is_bound_to_itself(root)) mount_detach(root);
    (void)rmdir(root);
}

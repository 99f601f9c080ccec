/* Sets the ownership of volumes according to the pod's securityContext (fsGroup and runAsUser). */
#include "base/files.h"
#include "base/mem.h"
#include "node/host/tree_walk.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/containers.h"

#include <fcntl.h>
#include <unistd.h>

enum { GROUP_FILE = 0660, GROUP_DIR = 02770 };

int64_t pod_fs_group(struct mp pod)
{
    return mp_i64(mp_path(pod, "spec.securityContext.fsGroup"), NOBODY);
}

int64_t pod_common_user(struct mp pod)
{
    int64_t of_pod = mp_i64(mp_path(pod, "spec.securityContext.runAsUser"), NOBODY),
            common = NOBODY;
    pod_each_container(it, mp_get(pod, "spec")) {
        int64_t user = mp_i64(mp_path(it.value, "securityContext.runAsUser"), of_pod);
        if (user == NOBODY || (common != NOBODY && common != user)) return NOBODY;
        common = user;
    }
    return common;
}

/* Sets the group of a file or directory and grants read and write access to its owner and group; a directory also gets
 * the execute and setgid bits. Symbolic links are skipped. As in the kubelet, failures (such as on immutable files) are
 * ignored. */
static void give(int fd, int64_t group)
{
    struct stat st;
    if (fstat(fd, &st) < 0 || S_ISLNK(st.st_mode)) return;
    mode_t mode = (st.st_mode & 07777) | (S_ISDIR(st.st_mode) ? GROUP_DIR : GROUP_FILE);
    if (st.st_gid == (gid_t)group && mode == (st.st_mode & 07777)) return;
    /* fchmod does not accept an O_PATH descriptor. */
    mem_auto char *path = mem_printf("/proc/self/fd/%d", fd);
    if (fchownat(fd, "", (uid_t)-1, (gid_t)group, AT_EMPTY_PATH) == 0) (void)chmod(path, mode);
}

static int give_one(void *data, int parent, const char *name, const struct statx *st,
                    struct error *err)
{
    (void)st, (void)err;
    int fd = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return 0;
    give(fd, *(int64_t *)data);
    close(fd);
    return 0;
}

int volume_apply_fs_group(struct mp pod, const char *path, struct error *err)
{
    int64_t group = pod_fs_group(pod);
    if (group == NOBODY) return 0;
    int root = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct stat st;
    if (root < 0 || fstat(root, &st) < 0) {
        if (root >= 0) close(root);
        return files_errno(err, "open", path);
    }
    struct mp policy = mp_path(pod, "spec.securityContext.fsGroupChangePolicy");
    bool matches = st.st_gid == (gid_t)group && (st.st_mode & GROUP_DIR) == GROUP_DIR;
    int rc = 0;
    if (!matches || !mp_is(policy, "OnRootMismatch")) {
        rc = tree_walk(root, give_one, &group, err);
        /* The root comes last, so that an interrupted walk is repeated. */
        if (rc == 0) give(root, group);
    }
    close(root);
    return rc;
}

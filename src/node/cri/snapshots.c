#include "node/cri/snapshots.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

enum { READ_ONLY = MS_RDONLY | MS_NODEV | MS_NOSUID };

/* --- the options of an overlay mount --- */

/* Returns what follows `name` in the option that begins with it, or NULL. */
static const char *mount_option(const Cri__SnapshotMount *mount, const char *name)
{
    for (size_t i = 0; i < mount->n_options; i++)
        if (str_starts(str_of(mount->options[i]), name)) return mount->options[i] + strlen(name);
    return NULL;
}

/* Returns the length, including the final slash, of the directory that contains all paths in the colon-separated
 * list. */
static size_t common_directory(struct str list)
{
    struct str rest = list, path;
    size_t n = list.n;
    while (str_split(&rest, ':', &path)) {
        size_t same = 0;
        while (same < n && same < path.n && path.p[same] == list.p[same]) same++;
        n = same;
    }
    while (n && list.p[n - 1] != '/') n--;
    return n;
}

/* The container's own empty layer becomes the topmost lower layer. Without an upper layer, the mount is read-only and
 * needs no work directory. */
int overlay_layers_read(const Cri__SnapshotMount *mount, const char *prefix,
                        struct overlay_layers *out, struct error *err)
{
    const char *upper = mount_option(mount, "upperdir="), *lower = mount_option(mount, "lowerdir=");
    mem_auto char *all = upper && lower ? mem_printf("%s:%s", upper, lower) : mem_strdup("");
    struct str rest = str_of(all), path;
    size_t shared = common_directory(rest);
    if (!shared) return error_set(err, E_UNSUPPORTED, "containerd's overlay mount has no layers");
    buf_append(&out->parent, all, shared);
    const char *separator = "lowerdir=";
    for (; str_split(&rest, ':', &path); separator = ":")
        buf_printf(&out->options, "%s%s/%.*s", separator, prefix, (int)(path.n - shared),
                   path.p + shared);
    if (mount_option(mount, "userxattr")) buf_puts(&out->options, ",userxattr");
    return 0;
}

void overlay_layers_free(struct overlay_layers *layers)
{
    buf_free(&layers->parent);
    buf_free(&layers->options);
}

/* --- mounting --- */

/* Mounts the layers by short paths under /proc/self/fd/N, where N is a descriptor of their parent directory. The
 * options are read twice: first to find that directory, and then to build the paths with its descriptor. */
static int mount_overlay(const Cri__SnapshotMount *from, const char *target, struct error *err)
{
    struct overlay_layers found = {0}, named = {0};
    int rc = overlay_layers_read(from, "", &found, err);
    int parent = rc < 0 ? -1 : open(found.parent.data, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (rc == 0 && parent < 0) rc = files_errno(err, "open", found.parent.data);
    mem_auto char *prefix = mem_printf("/proc/self/fd/%d", parent);
    if (rc == 0) rc = overlay_layers_read(from, prefix, &named, err);
    if (rc == 0 && named.options.len >= (size_t)sysconf(_SC_PAGESIZE))
        rc = error_set(err, E_TOOBIG, "the image has too many layers; merge some of them");
    if (rc == 0 && mount("overlay", target, "overlay", READ_ONLY, named.options.data) < 0)
        rc = files_errno(err, "mount the image's layers at", target);
    if (parent >= 0) close(parent);
    overlay_layers_free(&found);
    overlay_layers_free(&named);
    return rc;
}

static int mount_directory(const char *source, const char *target, struct error *err)
{
    if (mount(source, target, NULL, MS_BIND, NULL) < 0)
        return files_errno(err, "mount the image at", target);
    if (mount(NULL, target, NULL, MS_BIND | MS_REMOUNT | READ_ONLY, NULL) == 0) return 0;
    int rc = files_errno(err, "make read-only", target);
    mount_remove(target);
    return rc;
}

static int mount_snapshot(const Cri__SnapshotMountsResponse *answer, const char *snapshotter,
                          const char *target, struct error *err)
{
    const Cri__SnapshotMount *only = answer->n_mounts == 1 ? answer->mounts[0] : NULL;
    if (only && strcmp(only->type, "overlay") == 0) return mount_overlay(only, target, err);
    if (only && strcmp(only->type, "bind") == 0) return mount_directory(only->source, target, err);
    return error_set(err, E_UNSUPPORTED,
                     "containerd's snapshotter \"%s\" cannot provide image volumes; use overlayfs "
                     "or native",
                     snapshotter);
}

int snapshot_mount(const struct cri *c, const char *container_id, const char *target,
                   struct error *err)
{
    Cri__ContainerRequest container = CRI__CONTAINER_REQUEST__INIT;
    Cri__SnapshotMountsRequest snapshot = CRI__SNAPSHOT_MOUNTS_REQUEST__INIT;
    Cri__ContainerRecordResponse *record = NULL;
    Cri__SnapshotMountsResponse *mounts = NULL;
    container.container_id = (char *)container_id;
    int rc = cri_call_containerd(c, "/containerd.services.containers.v1.Containers/Get", &container,
                                 &cri__container_record_response__descriptor, &record, err);
    if (rc < 0) return rc;
    if (record->container) {
        snapshot.snapshotter = record->container->snapshotter;
        snapshot.key = record->container->snapshot_key;
    }
    rc = cri_call_containerd(c, "/containerd.services.snapshots.v1.Snapshots/Mounts", &snapshot,
                             &cri__snapshot_mounts_response__descriptor, &mounts, err);
    if (rc == 0) rc = mount_snapshot(mounts, snapshot.snapshotter, target, err);
    cri_answer_free(mounts);
    cri_answer_free(record);
    return rc;
}

/* Completes the expansion of static `local` volumes. The masters expand those that were provisioned on demand, and
 * node/csi those of drivers. */
#include "base/files.h"
#include "base/mem.h"
#include "node/api/claim_resize.h"
#include "node/host/exec.h"
#include "node/host/mounts.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/pod.h"
#include "proto/scalar/names.h"

#include <limits.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { GROW_MS = 10 * 60 * 1000 };

static bool is_static_local(const struct volumes *v, const struct volume *vol)
{
    char target[PATH_MAX] = "";
    if (!volume_is_claim(vol) || name_check_dns_label(vol->name) || !volume_is_noted_local(v, vol))
        return false;
    mem_auto char *place = volumes_path(v, vol->name), *on_demand = mem_printf("%s/", v->storage);
    if (readlink(place, target, sizeof target - 1) > 0)
        return !str_starts(str_of(target), on_demand);
    return mount_points_has(place);
}

/* Directories and raw devices are links in the pod's directory, and have no file system that the node could grow. */
static int grow_file_system(const struct volumes *v, const struct volume *vol, struct mp pv,
                            struct error *err)
{
    const struct exec_options how = {.timeout_ms = GROW_MS, .cancel = v->cancel};
    struct str path = mp_str(mp_path(pv, "spec.local.path"));
    mem_auto char *dir = volumes_path(v, vol->name), *device = mem_printf("%.*s", STR_ARGS(path));
    struct statfs fs;
    if (!mount_points_has(dir)) return 0;
    if (statfs(dir, &fs) < 0) return files_errno(err, "read", dir);
    switch ((uint32_t)fs.f_type) {
    case EXT4_SUPER_MAGIC:
        return exec_run(EXEC("resize2fs", device), &how, NULL, err);
    case XFS_SUPER_MAGIC:
        return exec_run(EXEC("xfs_growfs", "-d", dir), &how, NULL, err);
    case BTRFS_SUPER_MAGIC:
        return exec_run(EXEC("btrfs", "filesystem", "resize", "max", dir), &how, NULL, err);
    default:
        return error_set(err, E_UNSUPPORTED,
                         "the file system on %s is not ext3, ext4, xfs or btrfs; copy the data to "
                         "a larger volume",
                         device);
    }
}

/* Returns an error only if the masters cannot be asked. The next pass repeats whatever has failed. */
static int expand_one(const struct volumes *v, const struct volume *vol, volumes_event_fn *event,
                      void *ctx)
{
    static const char running[] = "NodeResizeInProgress";
    char name[CLAIM_NAME] = "";
    struct buf buf_auto claim = BUF_INIT, volume = BUF_INIT;
    struct error err = {0};
    if (!pod_claim_name(v->pod->name, vol->spec, name) || name_check_dns_subdomain(str_of(name)))
        return 0;
    mem_auto char *path =
        mem_printf("/api/v1/namespaces/%.*s/persistentvolumeclaims/%s", STR_ARGS(v->pod->ns), name);
    int rc = api_get(v->api, path, &claim, &err);
    if (rc < 0 || !claim_resize_is_due(mp_read_buf(&claim), false)) return rc;
    rc = volume_read_of_claim(v, mp_read_buf(&claim), &volume, &err);
    struct mp pv = mp_read_buf(&volume), size = mp_path(pv, "spec.capacity.storage");
    struct mp status = mp_get(mp_read_buf(&claim), "status");
    if (rc < 0 ||
        claim_resize_bytes(size) <= claim_resize_bytes(mp_path(status, "capacity.storage")))
        return rc;
    if (!mp_is(mp_path(status, "allocatedResourceStatuses.storage"), running))
        rc = claim_resize_report(v->api, path, &claim, running, size, NULL, &err);
    if (rc < 0) return rc;
    struct str pv_name = mp_str(mp_path(pv, "metadata.name"));
    bool failed = grow_file_system(v, vol, pv, &err) < 0;
    mem_auto char *text = mem_printf("MountVolume.NodeExpandVolume %s for volume \"%.*s\" %s%s",
                                     failed ? "failed" : "succeeded", STR_ARGS(pv_name),
                                     failed ? ": " : "", failed ? err.text : v->pod->node);
    rc = claim_resize_report(v->api, path, &claim, failed ? running : NULL, size,
                             failed ? text : NULL, &err);
    if (failed || rc == 0)
        event(ctx, NULL, failed, failed ? "VolumeResizeFailed" : "FileSystemResizeSuccessful",
              text);
    return rc;
}

bool volumes_expand(const struct volumes *v, volumes_event_fn *event, void *ctx)
{
    bool found = false;
    mp_each(it, mp_path(v->pod->body, "spec.volumes")) {
        struct volume vol = volume_read(it.value);
        if (!v->api || volume_is_readonly(&vol) || !is_static_local(v, &vol)) continue;
        found = true;
        /* The pod's next step waits for this pass, which therefore waits for absent masters only once. */
        int rc = expand_one(v, &vol, event, ctx);
        if (rc < 0 && rc != E_NOTFOUND && rc != E_CONFLICT) break;
    }
    return found;
}

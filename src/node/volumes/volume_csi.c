/* Sets up volumes of CSI drivers (node/csi). As with other persistent volumes, the pod's directory holds only a
 * symbolic link to the volume. */
#include "base/files.h"
#include "base/mem.h"
#include "node/csi/csi.h"
#include "node/volumes/volumes_internal.h"
#include "proto/object/pod.h"

#include <sys/stat.h>
#include <unistd.h>

/* A claim that the pod uses twice is mounted only once, so it is read-only only if every use is. */
static bool claim_is_readonly(const struct volumes *v, const char *claim)
{
    char name[CLAIM_NAME];
    for (struct mp_iter it = mp_items(mp_path(v->pod->body, "spec.volumes"));
         volumes_next_used(v->pod->body, &it);) {
        struct volume other = volume_read(it.value);
        if (pod_claim_name(v->pod->name, it.value, name) && strcmp(name, claim) == 0 &&
            !volume_is_readonly(&other))
            return false;
    }
    return true;
}

int volume_make_csi(const struct volumes *v, const struct volume *vol, struct mp pv,
                    struct error *err)
{
    mem_auto char *link = mem_printf("%s/volumes/%.*s", v->memory, STR_ARGS(vol->name));
    char claim[CLAIM_NAME] = "";
    struct stat st;
    if (!v->csi) return error_set(err, E_UNSUPPORTED, "this node runs no CSI drivers");
    if (lstat(link, &st) == 0) return 0;
    bool claims = pod_claim_name(v->pod->name, vol->spec, claim);
    const struct csi_mount_request mount_request = {
        .ns = v->pod->ns,
        .pod = v->pod->name,
        .pod_uid = v->pod->uid,
        .pod_spec = mp_get(v->pod->body, "spec"),
        .claim = str_of(claim),
        .volume = pv,
        .name = vol->name,
        .source = vol->source,
        .readonly = claims ? claim_is_readonly(v, claim) : volume_is_readonly(vol),
        .link = link,
    };
    struct csi_mounted mounted;
    int rc = csi_mount(v->csi, &mount_request, v->cancel, &mounted, err);
    if (rc < 0) return rc;
    if (mounted.needs_group) rc = volume_apply_fs_group(v->pod->body, mounted.path, err);
    if (rc == 0 && symlink(mounted.path, link) < 0) rc = files_errno(err, "create", link);
    mem_free(mounted.path);
    return rc;
}

/* Resolves a PersistentVolumeClaim to its PersistentVolume by querying the masters. */
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "node/api/api_calls.h"
#include "node/host/mounts.h"
#include "node/volumes/volumes_internal.h"
#include "proto/node/local_path.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "proto/scalar/names.h"

#include <sys/stat.h>

/* --- the claim and its volume --- */

static int fetch_claim(const struct volumes *v, struct str name, struct buf *claim,
                       struct error *err)
{
    struct str ns = v->pod->ns;
    if (name_check_dns_subdomain(name))
        return error_set(err, E_INVALID, "invalid PersistentVolumeClaim name");
    mem_auto char *path = mem_printf("/api/v1/namespaces/%.*s/persistentvolumeclaims/%.*s",
                                     STR_ARGS(ns), STR_ARGS(name));
    int rc = api_get(v->api, path, claim, err);
    return rc < 0 ? error_wrap(err, rc, "failed to fetch PVC from API server") : 0;
}

static int read_claim(const struct volumes *v, struct str name, bool ephemeral, struct buf *claim,
                      struct error *err)
{
    int rc = fetch_claim(v, name, claim, err);
    if (rc < 0) return rc;
    struct mp root = mp_read_buf(claim), owner = object_controller(root);
    if (ephemeral && (owner.type == MP_END || !str_eq(mp_str(mp_get(owner, "uid")), v->pod->uid))) {
        return error_set(err, E_CONFLICT, "not the ephemeral PVC for the pod");
    }
    if (mp_path(root, "metadata.deletionTimestamp").type == MP_STR) {
        return error_set(err, E_GONE, "PVC is being deleted");
    }
    if (!mp_is(mp_path(root, "status.phase"), "Bound") ||
        !mp_str(mp_path(root, "spec.volumeName")).n) {
        return error_set(err, E_BUSY, "PVC is not bound");
    }
    return 0;
}

int volume_read_of_claim(const struct volumes *v, struct mp claim, struct buf *pv,
                         struct error *err)
{
    struct str name = mp_str(mp_path(claim, "spec.volumeName"));
    if (name_check_dns_subdomain(name))
        return error_set(err, E_INVALID, "invalid PersistentVolume name");
    mem_auto char *path = mem_printf("/api/v1/persistentvolumes/%.*s", STR_ARGS(name));
    int rc = api_get(v->api, path, pv, err);
    if (rc < 0)
        return error_wrap(err, rc, "failed to fetch PV %.*s from API server", STR_ARGS(name));
    struct str owner = mp_str(mp_path(mp_read_buf(pv), "spec.claimRef.uid"));
    if (owner.n && str_eq(owner, mp_str(mp_path(claim, "metadata.uid")))) return 0;
    return error_set(
        err, E_CONFLICT,
        "found PV object %.*s but its pv.Spec.ClaimRef.UID does not point to the claim",
        STR_ARGS(name));
}

int volume_read_bound(const struct volumes *v, const struct volume *vol, struct buf *pv,
                      struct error *err)
{
    char name[CLAIM_NAME] = "";
    struct buf buf_auto claim = BUF_INIT;
    (void)pod_claim_name(v->pod->name, vol->spec, name);
    int rc = fetch_claim(v, str_of(name), &claim, err);
    return rc < 0 ? rc : volume_read_of_claim(v, mp_read_buf(&claim), pv, err);
}

/* Checks the volume's node affinity. The scheduler enforces it too, but a pod that sets nodeName bypasses the
 * scheduler. */
static int check_node(const struct volumes *v, struct mp pv, struct error *err)
{
    struct mp required = mp_path(pv, "spec.nodeAffinity.required");
    if (required.type != MP_MAP || local_path_node(pv).n) return 0;
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", v->pod->node);
    struct buf buf_auto node = BUF_INIT;
    struct object_parts parts = {0};
    int rc = api_get(v->api, path, &node, err);
    if (rc == 0) rc = object_split(kind_node, mp_read_buf(&node), &parts, err);
    if (rc < 0) return error_wrap(err, rc, "MountVolume.NodeAffinity check failed");
    struct ident *id = ident_new(kind_node, NULL, parts.name);
    struct object *object = object_new(id, parts.body, parts.status);
    bool matches = affinity_matches_any_term(required, object);
    object_unref(object);
    if (matches) return 0;
    return error_set(err, E_CONFLICT,
                     "MountVolume.NodeAffinity check failed: no matching NodeSelectorTerms");
}

int volume_make_claim(const struct volumes *v, const struct volume *vol, struct error *err)
{
    bool ephemeral = str_is(vol->type, "ephemeral");
    struct str ns = v->pod->ns;
    char name[CLAIM_NAME] = "";
    (void)pod_claim_name(v->pod->name, vol->spec, name);
    mem_auto char *path = mem_printf("%s/volumes/%.*s", v->memory, STR_ARGS(vol->name));
    struct stat st;
    if ((lstat(path, &st) == 0 && S_ISLNK(st.st_mode)) || mount_points_has(path)) return 0;
    struct buf buf_auto claim = BUF_INIT, pv = BUF_INIT;
    int rc = read_claim(v, str_of(name), ephemeral, &claim, err);
    if (rc == 0) rc = volume_read_of_claim(v, mp_read_buf(&claim), &pv, err);
    if (rc < 0) {
        return error_wrap(err, rc, "error processing PVC %.*s/%s", STR_ARGS(ns), name);
    }
    struct mp volume = mp_read_buf(&pv);
    rc = check_node(v, volume, err);
    if (rc == 0) rc = volume_note_claim(v, vol, volume, err);
    return rc < 0 ? rc : volume_make_persistent(v, vol, volume, err);
}

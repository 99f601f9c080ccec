/* Deletes dynamically provisioned persistent volumes that are no longer needed. */
#include "base/mem.h"
#include "base/trace.h"
#include "node/api/api_calls.h"
#include "node/host/paths.h"
#include "node/host/tree_walk.h"
#include "node/volumes/volumes_internal.h"
#include "proto/codec/json.h"
#include "proto/node/local_path.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

enum { CALL_MS = 10000 };

static bool is_ours_and_over(struct mp pv, const char *node)
{
    return str_is(local_path_node(pv), node) &&
           local_path_should_delete(pv, mp_str(mp_path(pv, "status.phase")));
}

/* For a path such as "disk2/pvc-1", checks that disk2 exists. It is missing if that disk is not mounted, in which case
 * the data may still exist. */
static bool has_disk(const char *storage, struct str dir)
{
    const char *slash = memchr(dir.p, '/', dir.n);
    if (!slash) return true;
    mem_auto char *disk = mem_printf("%s/%.*s", storage, (int)(slash - dir.p), dir.p);
    return path_exists(disk);
}

static int delete_object(struct node_api *api, const char *path, struct str uid, struct error *err)
{
    struct buf buf_auto json = BUF_INIT, answer = BUF_INIT;
    record_write_json(&json,
                      RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "DeleteOptions"),
                             FIELD_MAP("preconditions", FIELD_TEXT("uid", uid))));
    int rc = node_api_call(api, "DELETE", path, buf_str(&json), CALL_MS, &answer, err);
    if (rc < 0) return rc;
    return rc == 404 ? 0 : api_status(rc, 200, &answer, err);
}

/* The volume is fetched again before its data is deleted, because the list may be stale and an administrator may have
 * retained the volume for another claim in the meantime. */
static int reclaim(struct node_api *api, const char *node, const char *storage, const char *pods,
                   struct str name, struct error *err)
{
    if (name_check_dns_subdomain(name)) return error_set(err, E_INVALID, "invalid name");
    mem_auto char *object = mem_printf("/api/v1/persistentvolumes/%.*s", STR_ARGS(name));
    struct buf buf_auto answer = BUF_INIT;
    int rc = api_get(api, object, &answer, err);
    if (rc < 0) return rc == E_NOTFOUND ? 0 : rc;
    struct mp pv = mp_read_buf(&answer);
    struct str dir = local_path_directory(pv), uid = mp_str(mp_path(pv, "metadata.uid"));
    if (!is_ours_and_over(pv, node) || !dir.n || !uid.n) return 0;
    mem_auto char *path = mem_printf("%s/%.*s", storage, STR_ARGS(dir));
    if (!has_disk(storage, dir)) {
        return error_set(err, E_NOTFOUND, "the parent directory of %s is missing", path);
    }
    /* The containers of a force-deleted pod outlive the Pod object, and therefore its claim. */
    if (volume_is_linked(pods, "", path))
        return error_set(err, E_BUSY, "a pod that has not stopped yet still uses it");
    rc = tree_erase(path, err);
    return rc < 0 ? rc : delete_object(api, object, uid, err);
}

void volumes_reclaim(struct node_api *api, const char *node, const char *storage, const char *pods)
{
    struct buf buf_auto list = BUF_INIT;
    mem_auto char *path =
        mem_printf("/api/v1/persistentvolumes?fieldSelector=" LOCAL_PATH_NODE "%%3D%s", node);
    if (!api || api_get(api, path, &list, NULL) < 0) return;
    struct mp_iter it = mp_items(mp_get(mp_read_buf(&list), "items"));
    while (mp_iter_next(&it)) {
        struct error err = {0};
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (!is_ours_and_over(it.value, node)) continue;
        if (reclaim(api, node, storage, pods, name, &err) < 0) {
            trace_warn("node", "volume %.*s cannot be removed yet: %s", STR_ARGS(name), err.text);
        }
    }
}

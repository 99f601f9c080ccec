/* Reconciles one PersistentVolume by creating the VolumeAttachments that its pods need. */
#include "actors/controllers/attach/attach_internal.h"

#include "actors/objects/volumes/claim_users.h"
#include "actors/objects/volumes/claims.h"
#include "base/mem.h"
#include "proto/node/csi_names.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

/* The polling interval for two conditions whose end does not queue the volume: the pod's node does not exist yet, or
 * the attachment's name is in use for another volume. */
enum { LOOK_AGAIN_MS = 15000 };

struct object **attach_pods(const struct attacher *a, const struct object *volume, size_t *count)
{
    struct world *w = a->reconciler.world;
    struct mp ref = doc_path(volume->body, "spec.claimRef");
    struct str name = mp_str(mp_get(ref, "name"));
    istr ns = name.n ? istr_find(mp_str(mp_get(ref, "namespace"))) : NULL;
    const struct object *claim = ns ? world_get(w, kind_pvc, ns, name) : NULL;
    const struct object *driver = world_get(w, a->kinds.driver, NULL, volume_driver(volume));
    size_t all = 0;
    *count = 0;
    if (driver && !mp_bool(doc_path(driver->body, "spec.attachRequired"), true)) return NULL;
    if (!claim || !claim_is_bound(claim) || volume_of_claim(w, claim) != volume) return NULL;
    struct object **pods =
        claim_users_pods(system_claim_users(a->reconciler.system), ns, name, &all);
    for (size_t i = 0; i < all; i++)
        if (pods[i]->node && !pod_is_finished(pods[i])) pods[(*count)++] = pods[i];
    return pods;
}

static bool is_for_many_nodes(const struct object *volume)
{
    struct mp modes = doc_path(volume->body, "spec.accessModes");
    return mp_list_has(modes, STR("ReadWriteMany")) || mp_list_has(modes, STR("ReadOnlyMany"));
}

static void attachment_create(struct attacher *a, struct work_item *item,
                              const struct object *volume, istr node, const char *name)
{
    struct record_field spec = FIELD_MAP(
        "spec", FIELD_TEXT("attacher", volume_driver(volume)), FIELD_TEXT("nodeName", node),
        FIELD_MAP("source", FIELD_TEXT("persistentVolumeName", object_name(volume))));
    struct command *c = work_item_create(item, a->kinds.attachment, NULL, str_of(name),
                                         RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE), spec));
    c->status = RECORD_DOC(FIELD_BOOL("attached", false));
    work_item_send(item, c);
}

static void tell_attached_elsewhere(struct attacher *a, const struct object *volume,
                                    const struct object *pod, const struct object *attachment)
{
    struct str name = attachment_node(attachment);
    const struct object *node = world_get(a->reconciler.world, kind_node, NULL, name);
    bool ready = node && status_condition_is_true(node->status, "Ready");
    const char *remedy =
        attachment->deleted_s ? "It is being detached there"
        : ready               ? "It is detached when no pod there uses it"
        : node                ? "That node is not ready; if its machine is off, give it the taint "
                                "node.kubernetes.io/out-of-service:NoExecute"
               : "That Node was deleted; if its machine is off, delete the VolumeAttachment";
    recorder_event(a->recorder, pod, "Warning", "FailedAttachVolume",
                   "Multi-Attach error for volume \"%s\": it can be attached to one node only, and "
                   "%.*s has it (%s). %s",
                   volume->id->name, STR_ARGS(name), attachment->id->name, remedy);
}

static void tell_attach_error(struct attacher *a, const struct object *volume,
                              const struct object *pod, const struct object *attachment)
{
    struct str why = mp_str(status_path(attachment->status, "attachError.message"));
    if (why.n && !mp_bool(status_path(attachment->status, "attached"), false))
        recorder_event(a->recorder, pod, "Warning", "FailedAttachVolume",
                       "AttachVolume.Attach failed for volume \"%s\" : %.*s", volume->id->name,
                       STR_ARGS(why));
}

void attach_volume(struct attacher *a, struct work_item *item, const struct object *volume)
{
    struct world *w = a->reconciler.world;
    struct str handle = mp_str(doc_path(volume->body, "spec.csi.volumeHandle"));
    const struct attachment_set *present = attachments_of(&a->by_volume, object_name(volume));
    bool many = is_for_many_nodes(volume), waits = false;
    struct map made = {0}; /* The nodes for which this call has created an attachment. */
    size_t count;
    mem_auto struct object **pods = attach_pods(a, volume, &count);
    for (size_t i = 0; i < count && (many || !made.count); i++) {
        struct object *pod = pods[i];
        struct csi_hashed name =
            csi_attachment_name(volume_driver(volume), handle, istr_str(pod->node));
        const struct object *own = world_get(w, a->kinds.attachment, NULL, str_of(name.text));
        if (own) {
            tell_attach_error(a, volume, pod, own);
            waits |= !str_eq(attachment_volume(own), object_name(volume));
        } else if (!world_get(w, kind_node, NULL, istr_str(pod->node))) {
            waits = true;
        } else if (!many && present->count) {
            tell_attached_elsewhere(a, volume, pod, present->items[0]);
        } else if (!map_put(&made, pod->node, strlen(pod->node), pod)) {
            attachment_create(a, item, volume, pod->node, name.text);
        }
    }
    map_free(&made);
    if (waits) work_item_requeue_at(item, item->queue->now_ms + LOOK_AGAIN_MS);
}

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

static const struct claim_user *skip_finished(const struct claim_user *user, struct str node)
{
    for (; user && (!node.n || str_is(node, user->node)); user = claim_users_next(user))
        if (!pod_is_finished(user->pod->object)) return user;
    return NULL;
}

const struct claim_user *attach_next_user(const struct claim_user *user, struct str node)
{
    return skip_finished(claim_users_next(user), node);
}

/* Returns the first scheduled pod of the volume's claim on this node or a later one, if the volume needs attaching. */
static const struct claim_user *first_user_from(const struct attacher *a,
                                                const struct object *volume, struct str node)
{
    if (!volume) return NULL;
    struct world *w = a->reconciler.world;
    struct mp ref = doc_path(volume->body, "spec.claimRef");
    struct str name = mp_str(mp_get(ref, "name"));
    istr ns = name.n ? istr_find(mp_str(mp_get(ref, "namespace"))) : NULL;
    const struct object *claim = ns ? world_get(w, kind_pvc, ns, name) : NULL;
    if (!driver_attaches(w, volume_driver(volume))) return NULL;
    if (!claim || !claim_is_bound(claim) || volume_of_claim(w, claim) != volume) return NULL;
    const struct claim_users *users = system_claim_users(a->reconciler.system);
    return node.n ? claim_users_from(users, ns, name, node) : claim_users_placed(users, ns, name);
}

const struct claim_user *attach_first_user(const struct attacher *a, const struct object *volume,
                                           struct str node)
{
    return skip_finished(first_user_from(a, volume, node), node);
}

static void attachment_create(struct work_item *item, const struct object *volume, istr node,
                              const char *name)
{
    struct record_field spec = FIELD_MAP(
        "spec", FIELD_TEXT("attacher", volume_driver(volume)), FIELD_TEXT("nodeName", node),
        FIELD_MAP("source", FIELD_TEXT("persistentVolumeName", object_name(volume))));
    struct command *c = work_item_create(item, kind_attachment, NULL, str_of(name),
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
                              const struct claim_user *user, const struct object *attachment)
{
    struct str why = mp_str(status_path(attachment->status, "attachError.message"));
    if (!why.n || mp_bool(status_path(attachment->status, "attached"), false)) return;
    for (; user; user = attach_next_user(user, istr_str(user->node)))
        recorder_event(a->recorder, user->pod->object, "Warning", "FailedAttachVolume",
                       "AttachVolume.Attach failed for volume \"%s\" : %.*s", volume->id->name,
                       STR_ARGS(why));
}

static struct csi_hashed attachment_name(const struct object *volume, istr node)
{
    struct str handle = mp_str(doc_path(volume->body, "spec.csi.volumeHandle"));
    return csi_attachment_name(volume_driver(volume), handle, istr_str(node));
}

static void attach_to_node(struct attacher *a, struct work_item *item, const struct object *volume,
                           istr node)
{
    struct world *w = a->reconciler.world;
    const struct claim_user *user = attach_first_user(a, volume, istr_str(node));
    if (!user) return;
    const struct attachment_set *present = attachments_of(&a->by_volume, object_name(volume));
    struct csi_hashed name = attachment_name(volume, node);
    const struct object *own = world_get(w, kind_attachment, NULL, str_of(name.text));
    bool waits = false;
    if (own) {
        tell_attach_error(a, volume, user, own);
        waits = !str_eq(attachment_volume(own), object_name(volume));
    } else if (!world_get(w, kind_node, NULL, istr_str(node))) {
        waits = true;
    } else if (volume_is_for_many_nodes(volume)) {
        attachment_create(item, volume, node, name.text);
    } else if (present->count) {
        for (; user; user = attach_next_user(user, istr_str(node)))
            tell_attached_elsewhere(a, volume, user->pod->object, present->items[0]);
    } else {
        /* Only the volume's own item chooses its single node, so that two creations are never in flight. */
        work_queue_add(item->queue, kind_pv, NULL, object_name(volume), item->cause);
    }
    if (waits) work_item_requeue_at(item, item->queue->now_ms + LOOK_AGAIN_MS);
}

/* Returns the node of the oldest pod for which an attachment can be created, or NULL. */
static istr choose_node(const struct attacher *a, const struct object *volume)
{
    struct world *w = a->reconciler.world;
    const struct claim_user *oldest = NULL, *user = attach_first_user(a, volume, STR(""));
    for (; user; user = attach_next_user(user, STR(""))) {
        if (oldest && oldest->created_revision < user->created_revision) continue;
        if (!world_get(w, kind_node, NULL, istr_str(user->node))) continue;
        struct csi_hashed name = attachment_name(volume, user->node);
        if (!world_get(w, kind_attachment, NULL, str_of(name.text))) oldest = user;
    }
    return oldest ? oldest->node : NULL;
}

/* Queues the volume for each of its nodes, starting at the item's. Another item continues after a batch. */
static void queue_each_node(struct attacher *a, struct work_item *item, const struct object *volume)
{
    enum { BATCH_USERS = 128 };
    istr last = NULL;
    const struct claim_user *user = first_user_from(a, volume, istr_str(item->ns));
    for (unsigned read = 0; user; user = claim_users_next(user), read++) {
        if (user->node == last) continue;
        last = user->node;
        work_queue_add(item->queue, read < BATCH_USERS ? kind_pv : kind_pod, last,
                       object_name(volume), item->cause);
        if (read >= BATCH_USERS) return;
    }
}

void attach_volume(struct attacher *a, struct work_item *item, const struct object *volume)
{
    if (item->kind == kind_pod) {
        queue_each_node(a, item, volume);
        return;
    }
    if (item->ns) {
        attach_to_node(a, item, volume, item->ns);
        return;
    }
    bool chooses = !volume_is_for_many_nodes(volume) &&
                   !attachments_of(&a->by_volume, object_name(volume))->count;
    istr node = chooses ? choose_node(a, volume) : NULL;
    if (node)
        attachment_create(item, volume, node, attachment_name(volume, node).text);
    else
        queue_each_node(a, item, volume);
}

void attach_queue_volume(struct attacher *a, const struct object *attachment, uint64_t cause)
{
    struct str name = attachment_volume(attachment);
    const struct object *volume = world_get(a->reconciler.world, kind_pv, NULL, name);
    if (!volume) return;
    istr node = volume_is_for_many_nodes(volume) ? istr_get(attachment_node(attachment)) : NULL;
    work_queue_add(&a->reconciler.queue, kind_pv, node, name, cause);
}

/* Reconciles one PersistentVolumeClaim by finding a volume for it and completing the binding, one step at a time. */
#include "actors/controllers/volumes/binder.h"

#include "actors/objects/volumes/drivers.h"
#include "base/mem.h"
#include "proto/node/local_path.h"
#include "proto/object/edit.h"
#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

enum { HOLD_MS = 1000, NAMED_PODS_MAX = 100 };

/* --- the claim's status --- */

/* Sets the claim's phase. The status also shows the access modes, capacity and attributes class of `volume`, which may
 * be NULL. */
static void set_phase(const struct binder_work *w, const char *phase, const struct object *volume)
{
    struct mp spec = volume ? doc_path(volume->body, "spec") : (struct mp){0};
    buf_auto struct buf text = BUF_INIT, all = BUF_INIT;
    mp_put_z(&text, phase);
    const struct edit edits[] = {
        {"phase", buf_str(&text)},
        {"accessModes", mp_get(spec, "accessModes").raw},
        {"capacity", mp_get(spec, "capacity").raw},
        {"currentVolumeAttributesClassName", mp_get(spec, "volumeAttributesClassName").raw}};
    edit_map(doc_root(status_doc(w->object->status)), edits, 4, &all);
    binder_set_status(w, doc_from_buf(&all));
}

static void claim_is_pending(const struct binder_work *w)
{
    set_phase(w, "Pending", NULL);
    binder_wait(w);
}

static void claim_is_lost(const struct binder_work *w, const char *reason, const char *why)
{
    if (mp_is(status_path(w->object->status, "phase"), "Lost")) return;
    binder_record_event(w, "Warning", reason, "%s", why);
    set_phase(w, "Lost", NULL);
}

/* --- binding --- */

static struct doc *claim_bound_body(const struct object *claim, const struct object *volume)
{
    buf_auto struct buf name = BUF_INIT;
    mp_put_str(&name, object_name(volume));
    struct doc *body = edit_doc(claim->body, "spec.volumeName", buf_str(&name));
    bool chosen_here = !mp_str(doc_path(claim->body, "spec.volumeName")).n;
    if (chosen_here) {
        struct doc *marked = body_with_annotation(body, BOUND_BY_CONTROLLER, STR("yes"));
        doc_unref(body);
        body = marked;
    }
    struct doc *complete = body_with_annotation(body, BIND_COMPLETED, STR("yes"));
    doc_unref(body);
    return complete;
}

static int64_t bytes_of(struct mp quantity)
{
    int64_t bytes = 0;
    quantity_value(mp_str(quantity), &bytes);
    return bytes;
}

/* Expands the volume if the claim's request has grown since it was bound. For a local directory, only the nominal size
 * has to change. */
static void claim_expand(const struct binder_work *w, const struct object *volume)
{
    struct mp wanted = doc_path(w->object->body, "spec.resources.requests.storage");
    struct mp have = status_path(w->object->status, "capacity.storage");
    if (bytes_of(wanted) <= bytes_of(have)) return;
    if (!local_path_directory(doc_root(volume->body)).n) {
        binder_record_event(w, "Normal", "ExternalExpanding",
                            "waiting for an external controller to expand this PVC");
    } else if (volume_bytes(volume) < bytes_of(wanted)) {
        binder_update(w, volume, edit_doc(volume->body, "spec.capacity.storage", wanted.raw));
    } else {
        binder_record_event(w, "Normal", "VolumeResizeSuccessful", "Resize volume succeeded");
        set_phase(w, "Bound", volume);
    }
}

/* Warns if the claim has a VolumeAttributesClass that cannot take effect. Only the resizer of a CSI driver modifies
 * volume attributes. */
static void claim_check_attributes(const struct binder_work *w, const struct object *volume)
{
    if (attributes_class_of(w->object).n && !volume_driver(volume).n)
        binder_record_event(
            w, "Warning", "VolumeModifyFailed",
            "volumeAttributesClassName has no effect: only volumes of CSI drivers have "
            "attributes");
}

/* Performs the next missing step of the binding, in Kubernetes' order: whoever sees a bound claim can rely on its
 * volume being bound. The claim is reconciled again when that step's command has completed. */
static void claim_bind(const struct binder_work *w, const struct object *volume)
{
    const struct object *claim = w->object;
    struct mp ref = doc_path(volume->body, "spec.claimRef");
    if (!mp_str(mp_get(ref, "uid")).n && volume->deleted_s) {
        wait_lists_add(&w->binder->for_volume, object_name(volume), claim);
        binder_wait(w);
    } else if (!mp_str(mp_get(ref, "uid")).n) {
        volume_index_hold(&w->binder->volumes, volume, w->item->queue->now_ms + HOLD_MS);
        binder_update(w, volume, volume_body_claimed(volume, claim));
    } else if (!mp_is(status_path(volume->status, "phase"), "Bound")) {
        struct binder_work of_volume = *w;
        of_volume.object = volume;
        volume_set_phase(&of_volume, "Bound", (struct str){0});
    } else if (!object_annotation(claim, BIND_COMPLETED).n ||
               !str_eq(mp_str(doc_path(claim->body, "spec.volumeName")), object_name(volume))) {
        binder_update(w, claim, claim_bound_body(claim, volume));
    } else if (!claim_is_bound(claim)) {
        set_phase(w, "Bound", volume);
    } else {
        claim_check_attributes(w, volume);
        claim_expand(w, volume);
    }
}

static void bound_claim(const struct binder_work *w)
{
    struct str name = mp_str(doc_path(w->object->body, "spec.volumeName"));
    struct world *world = w->binder->reconciler.world;
    const struct object *volume = name.n ? world_get(world, kind_pv, NULL, name) : NULL;
    if (!name.n)
        claim_is_lost(
            w, "ClaimLost",
            "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
    else if (!volume)
        claim_is_lost(w, "ClaimLost",
                      "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
    else if (doc_path(volume->body, "spec.claimRef").type == MP_MAP &&
             !volume_is_for(volume, w->object))
        claim_is_lost(w, "ClaimMisbound",
                      "Two claims are bound to the same volume, this one is bound incorrectly");
    else
        claim_bind(w, volume);
}

/* --- claims without a volume --- */

/* Handles an unbound claim in which a user or an administrator has named a specific volume. */
static void claim_with_needs(const struct binder_work *w, struct str name)
{
    const struct object *volume = world_get(w->binder->reconciler.world, kind_pv, NULL, name);
    if (volume && volume_is_for(volume, w->object)) {
        claim_bind(w, volume);
        return;
    }
    if (volume && doc_path(volume->body, "spec.claimRef").type != MP_MAP) {
        claim_needs_auto needs = claim_needs_of(w->object);
        const char *unmet = volume->deleted_s ? "the volume is marked for deletion"
                                              : claim_needs_unmet(&needs, volume);
        if (!unmet) {
            claim_bind(w, volume);
            return;
        }
        binder_record_event(w, "Warning", "VolumeMismatch",
                            "Cannot bind to requested volume \"%s\": %s", volume->id->name, unmet);
    } else if (volume) {
        binder_record_event(w, "Warning", "FailedBinding",
                            "volume \"%s\" already bound to a different claim.", volume->id->name);
    }
    wait_lists_add(&w->binder->for_volume, name, w->object);
    claim_is_pending(w);
}

/* Returns the best free volume for the claim. If there is none, the claim waits for the next one of its class. */
static const struct object *find_volume(const struct binder_work *w, const struct object *node)
{
    claim_needs_auto needs = claim_needs_of(w->object);
    const struct object *volume =
        volume_index_find(&w->binder->volumes, &needs, node, w->item->queue->now_ms);
    if (!volume) wait_lists_add(&w->binder->for_class, needs.class, w->object);
    return volume;
}

static void tell_who_is_awaited(const struct binder_work *w, const struct claim_users *users)
{
    buf_auto struct buf names = BUF_INIT;
    unsigned named = 0;
    const struct claim_user *user =
        claim_users_from(users, w->object->id->ns, object_name(w->object), STR(""));
    for (; user && !user->node && named < NAMED_PODS_MAX; user = claim_users_next(user))
        if (!pod_is_finished(user->pod->object))
            buf_printf(&names, "%s%s", named++ ? "," : "", user->pod->name);
    if (named)
        binder_record_event(w, "Normal", "WaitForPodScheduled",
                            "waiting for pod%s %s to be scheduled", named > 1 ? "s" : "",
                            names.data);
    else
        binder_record_event(w, "Normal", "WaitForFirstConsumer",
                            "waiting for first consumer to be created before binding");
}

/* Returns the node of the oldest scheduled pod that already uses the claim, or NULL. Such a pod either had its
 * node set by its user, or was placed by a scheduler that ignores claims. */
static const struct object *node_of_users(const struct binder_work *w,
                                          const struct claim_users *users)
{
    const struct object *found = NULL;
    uint64_t oldest = UINT64_MAX;
    const struct claim_user *user =
        claim_users_placed(users, w->object->id->ns, object_name(w->object));
    for (; user; user = claim_users_next(user)) {
        const struct object *pod = user->pod->object;
        if (user->created_revision > oldest || pod_is_finished(pod) || pod->deleted_s) continue;
        const struct object *node =
            world_get(w->binder->reconciler.world, kind_node, NULL, istr_str(pod->node));
        if (!node) continue;
        found = node;
        oldest = user->created_revision;
    }
    return found;
}

/* Handles a claim whose StorageClass has the mode WaitForFirstConsumer, in which the node of the first pod determines
 * where the volume is. Normally, the scheduler annotates the claim with that node or reserves a volume for it. */
static void claim_for_consumer(const struct binder_work *w, const struct object *class)
{
    const struct claim_users *users = system_claim_users(w->binder->reconciler.system);
    const struct object *node = node_of_users(w, users);
    if (!node) {
        tell_who_is_awaited(w, users);
        claim_is_pending(w);
        return;
    }
    const struct object *volume = find_volume(w, node);
    if (volume)
        claim_bind(w, volume);
    else if (storage_class_provisions(class))
        binder_update(w, w->object,
                      body_with_annotation(w->object->body, SELECTED_NODE, object_name(node)));
    else
        claim_is_pending(w);
}

static bool set_default_class(const struct binder_work *w)
{
    if (storage_class_is_given(doc_root(w->object->body))) return false;
    const struct object *class = storage_class_default(w->binder->reconciler.world);
    if (!class) return false;
    buf_auto struct buf name = BUF_INIT;
    mp_put_str(&name, object_name(class));
    binder_update(w, w->object, edit_doc(w->object->body, "spec.storageClassName", buf_str(&name)));
    return true;
}

static void unbound_claim(const struct binder_work *w)
{
    struct binder *b = w->binder;
    const struct object *claim = w->object;
    const struct object *class = storage_class_of(b->reconciler.world, claim);
    const struct object *volume = volume_index_reserved(&b->volumes, claim);
    bool waits = storage_class_waits(class);
    if (!volume && !waits) volume = find_volume(w, NULL);
    if (volume) {
        claim_bind(w, volume);
    } else if (set_default_class(w)) {
        return;
    } else if (waits && !object_annotation(claim, SELECTED_NODE).n) {
        claim_for_consumer(w, class);
    } else if (storage_class_name(doc_root(claim->body)).n) {
        claim_provision(w, class);
        if (!work_item_has_sent(w->item)) claim_is_pending(w);
    } else {
        binder_record_event(
            w, "Normal", "FailedBinding",
            "no persistent volumes available for this claim and no storage class is set");
        claim_is_pending(w);
    }
}

void claim_reconcile(const struct binder_work *w)
{
    struct str name = mp_str(doc_path(w->object->body, "spec.volumeName"));
    if (object_annotation(w->object, BIND_COMPLETED).p)
        bound_claim(w);
    else if (w->object->deleted_s)
        return;
    else if (name.n)
        claim_with_needs(w, name);
    else
        unbound_claim(w);
}

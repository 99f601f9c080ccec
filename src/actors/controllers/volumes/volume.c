/* Reconciles one PersistentVolume, whose phase is derived from the state of its claim. */
#include "actors/controllers/volumes/binder.h"

#include "actors/controllers/common/object_body.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

static bool has_phase(const struct object *volume, const char *phase)
{
    return mp_is(status_path(volume->status, "phase"), phase);
}

void volume_set_phase(const struct binder_work *w, const char *phase, struct str message)
{
    if (has_phase(w->object, phase)) return;
    int64_t now_s = controller_wall_s(w->binder->reconciler.system);
    binder_set_status(w, RECORD_DOC(FIELD_TIME("lastPhaseTransitionTime", now_s),
                                    OMIT_EMPTY(FIELD_TEXT("message", message)),
                                    FIELD_TEXT("phase", phase)));
}

/* Returns whether the volume must not be Released yet because a node still has it mounted. A provisioner destroys a
 * volume as soon as it is Released. The claim's protection finalizer does not cover a pod that was removed without
 * confirmation from its node, which happens if the pod was force-deleted or had finished. */
static bool awaits_unmount(const struct binder_work *w)
{
    if (!mp_is(doc_path(w->object->body, "spec.persistentVolumeReclaimPolicy"), "Delete"))
        return false;
    istr node = mounted_volumes_await(&w->binder->mounted, w->object);
    if (!node) return false;
    wait_lists_add(&w->binder->for_volume, STR(ANY_UNMOUNT), w->object);
    binder_record_event(
        w, "Normal", "WaitingForUnmount",
        "The volume is released when node %s has unmounted it. If that machine is off, give "
        "the Node the taint node.kubernetes.io/out-of-service:NoExecute, or delete it",
        node);
    return true;
}

static void release(const struct binder_work *w)
{
    if (has_phase(w->object, "Released") || has_phase(w->object, "Failed"))
        volume_reclaim(w);
    else if (awaits_unmount(w))
        binder_wait(w);
    else
        volume_set_phase(w, "Released", (struct str){0});
}

/* Unbinds a volume whose claim is bound to another volume. If an administrator had reserved the volume for the claim's
 * name, that reservation is kept. */
static void unbind(const struct binder_work *w)
{
    struct doc *body;
    if (object_annotation(w->object, BOUND_BY_CONTROLLER).n) {
        struct doc *free = edit_doc(w->object->body, "spec.claimRef", (struct str){0});
        body = body_with_annotation(free, BOUND_BY_CONTROLLER, (struct str){0});
        doc_unref(free);
    } else {
        body = edit_doc(w->object->body, "spec.claimRef.uid", (struct str){0});
    }
    binder_update(w, w->object, body);
}

static void tell_mismatch(const struct binder_work *w, const struct object *claim)
{
    if (volume_is_block(w->object) == volume_is_block(claim)) return;
    binder_record_event(
        w, "Warning", "VolumeMismatch",
        "Cannot bind PersistentVolume to requested PersistentVolumeClaim \"%s\" due to "
        "incompatible volumeMode.",
        claim->id->name);
    struct binder_work of_claim = *w;
    of_claim.object = claim;
    binder_record_event(
        &of_claim, "Warning", "VolumeMismatch",
        "Cannot bind PersistentVolume \"%s\" to requested PersistentVolumeClaim due to "
        "incompatible volumeMode.",
        w->object->id->name);
}

static const struct object *claim_of(const struct binder_work *w, struct mp ref)
{
    istr ns = istr_find(mp_str(mp_get(ref, "namespace")));
    const struct object *claim =
        ns ? world_get(w->binder->reconciler.world, kind_pvc, ns, mp_str(mp_get(ref, "name")))
           : NULL;
    return claim && volume_is_for(w->object, claim) ? claim : NULL;
}

void volume_reconcile(const struct binder_work *w)
{
    struct mp ref = doc_path(w->object->body, "spec.claimRef");
    if (!mp_str(mp_get(ref, "uid")).n) {
        volume_set_phase(w, "Available", (struct str){0});
        return;
    }
    const struct object *claim = claim_of(w, ref);
    struct str bound = claim ? mp_str(doc_path(claim->body, "spec.volumeName")) : STR("");
    bool on_demand = object_annotation(w->object, "pv.kubernetes.io/provisioned-by").n > 0;
    if (!claim) release(w);
    /* The claim's reconciliation continues the binding. */
    else if (!bound.n)
        tell_mismatch(w, claim);
    else if (str_eq(bound, object_name(w->object)))
        volume_set_phase(w, "Bound", (struct str){0});
    else if (on_demand &&
             mp_is(doc_path(w->object->body, "spec.persistentVolumeReclaimPolicy"), "Delete"))
        release(w);
    else
        unbind(w);
}

/* Protects PersistentVolumeClaims and PersistentVolumes from removal while they are in use. The finalizer of a deleted
 * claim is removed when no scheduled pod needs the claim, and that of a deleted volume when it is no longer bound to a
 * claim. If an update drops the finalizer before the object is deleted, the controller adds it again. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"

static const char *finalizer_of(const struct kind *kind)
{
    return kind == kind_pvc ? "kubernetes.io/pvc-protection" : "kubernetes.io/pv-protection";
}

/* A volume also counts as used while it is being bound, which is when its claimRef already has the claim's UID. */
static bool volume_is_used(const struct object *volume)
{
    struct str phase = mp_str(status_path(volume->status, "phase"));
    bool ended = str_is(phase, "Released") || str_is(phase, "Failed");
    return str_is(phase, "Bound") ||
           (!ended && mp_str(doc_path(volume->body, "spec.claimRef.uid")).n);
}

/* Returns whether only finalizers keep the pod, because its node has confirmed its termination or it was
 * force-deleted. */
static bool pod_is_shut_down(const struct object *pod)
{
    return pod->deleted_s && pod->grace_s == 0;
}

static bool pod_names_claim(const struct object *pod, const struct object *claim)
{
    mp_each(it, doc_path(pod->body, "spec.volumes"))
        if (str_eq(mp_str(mp_path(it.value, "persistentVolumeClaim.claimName")),
                   object_name(claim)))
            return true;
    return false;
}

/* Returns whether the pod blocks the removal of the claim. A pod that is deleted in the foreground waits for the claims
 * that it owns, so those claims wait only until the pod has shut down. A claim that the pod does not own counts only if
 * the pod names it directly, because an ephemeral volume never mounts such a claim. */
static bool pod_protects(const struct object *pod, const struct object *claim)
{
    if (!pod->node) return false;
    return body_has_owner(claim->body, pod) ? !pod_is_shut_down(pod) : pod_names_claim(pod, claim);
}

static bool claim_is_used(const struct reconciler *r, const struct object *claim)
{
    const struct claim_user *user =
        claim_users_placed(system_claim_users(r->system), claim->id->ns, object_name(claim));
    while (user && !pod_protects(user->pod->object, claim)) user = claim_users_next(user);
    return user != NULL;
}

/* An object that is not being deleted must have the finalizer, and one that is being deleted must eventually lose
 * it. */
static bool may_need_update(const struct object *o)
{
    bool is_protected = body_has_finalizer(o->body, finalizer_of(o->id->kind));
    return o->deleted_s ? is_protected : !is_protected;
}

static void protection_reconcile(struct reconciler *r, struct work_item *item)
{
    enum { CLAIMS = 1, VOLUMES = 2 }; /* The bits of the two duties in r->left. */
    if (r->left & (item->kind == kind_pvc ? CLAIMS : VOLUMES)) return;
    const char *finalizer = finalizer_of(item->kind);
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    if (!o || !may_need_update(o)) return;
    if (o->deleted_s && (item->kind == kind_pvc ? claim_is_used(r, o) : volume_is_used(o))) return;
    struct command *update = command_on_version(COMMAND_UPDATE, o, r->queue.user, item->cause);
    update->body = o->deleted_s ? body_without_finalizer(o->body, finalizer)
                                : body_with_finalizer(o->body, finalizer);
    work_item_send(item, update);
}

struct users_change {
    struct reconciler *controller;
    uint64_t revision;
};

/* Queues a claim that is being deleted, because the last pod that used it may be gone. */
static void users_changed(void *ctx, istr ns, struct str claim)
{
    const struct users_change *c = ctx;
    const struct object *o = world_get(c->controller->world, kind_pvc, ns, claim);
    if (o && o->deleted_s) work_queue_add(&c->controller->queue, kind_pvc, ns, claim, c->revision);
}

static void protection_changed(struct reconciler *r, const struct change *change)
{
    const struct object *after = change->after;
    const struct kind *kind = change_object(change)->id->kind;
    struct users_change users = {r, change->revision};
    struct change moved = *change;
    if (kind == kind_pod && change->before && after && pod_is_shut_down(after)) moved.after = NULL;
    claim_users_moved(&moved, users_changed, &users);
    if ((kind == kind_pvc || kind == kind_pv) && after && may_need_update(after))
        work_queue_add(&r->queue, kind, after->id->ns, object_name(after), change->revision);
}

static void protection_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_pvc);
    work_queue_add_all(&r->queue, kind_pv);
}

static const struct reconciler_type protection_type = {
    .name = "protection",
    .user = "system:serviceaccount:kube-system:pvc-protection-controller",
    .changed = protection_changed,
    .add_all = protection_add_all,
    .reconcile = protection_reconcile};
const struct controller volume_protection_controller = {
    .duties = {"pvc-protection", "pv-protection"},
    .reconciler = &protection_type,
    .leave = reconciler_leave};

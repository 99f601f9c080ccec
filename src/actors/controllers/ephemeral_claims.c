/* Creates the PersistentVolumeClaims for the generic ephemeral volumes of pods
 * (volumes[].ephemeral.volumeClaimTemplate). Each claim is owned by its pod, so the garbage collector deletes it with
 * the pod. */
#include "actors/controllers/common/checked_create.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"
#include "proto/object/pod_traits.h"

struct ephemeral_claims {
    struct reconciler reconciler;
    struct recorder *recorder;
};

static struct ephemeral_claims *ephemeral_of(struct reconciler *r)
{
    return container_of(r, struct ephemeral_claims, reconciler);
}

static bool has_ephemeral(const struct object *pod)
{
    if (!pod_body_has_claims(pod->body)) return false;
    mp_each(it, doc_path(pod->body, "spec.volumes"))
        if (mp_get(it.value, "ephemeral").type == MP_MAP) return true;
    return false;
}

static void put_claim(struct buf *b, const struct object *pod, const char *name, struct mp template)
{
    struct mp metadata = mp_get(template, "metadata");
    record_write(
        b, RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", name), FIELD_COPY("labels", metadata),
                            FIELD_COPY("annotations", metadata), FIELD_OWNERS(pod)),
                  FIELD_COPY("spec", template)));
}

static void create_claim(struct ephemeral_claims *c, struct work_item *item,
                         const struct object *pod, struct mp volume, const char *name)
{
    buf_auto struct buf whole = BUF_INIT, why = BUF_INIT;
    struct str of = mp_str(mp_get(volume, "name"));
    put_claim(&whole, pod, name, mp_path(volume, "ephemeral.volumeClaimTemplate"));
    struct command *create = checked_create(item, kind_pvc, mp_read_buf(&whole), &why);
    if (create)
        work_item_send(item, create);
    else
        recorder_event(c->recorder, pod, "Warning", "FailedBinding", "ephemeral volume %.*s: %s",
                       STR_ARGS(of), why.data);
}

static bool is_owned_by(const struct object *claim, const struct object *pod)
{
    struct uid owner;
    return body_controller_uid(claim->body, &owner) && uid_equal(&owner, &pod->id->uid);
}

static void ephemeral_reconcile(struct reconciler *r, struct work_item *item)
{
    struct ephemeral_claims *c = ephemeral_of(r);
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    char name[CLAIM_NAME];
    if (!pod || pod->deleted_s || pod_is_finished(pod)) return;
    mp_each(it, doc_path(pod->body, "spec.volumes")) {
        if (mp_get(it.value, "ephemeral").type != MP_MAP ||
            !pod_claim_name(object_name(pod), it.value, name))
            continue;
        const struct object *claim = world_get(r->world, kind_pvc, item->ns, str_of(name));
        if (!claim)
            create_claim(c, item, pod, it.value, name);
        else if (!is_owned_by(claim, pod))
            recorder_event(c->recorder, pod, "Warning", "FailedBinding",
                           "ephemeral volume %.*s: PVC %s/%s was not created for pod %s/%s (pod is "
                           "not owner)",
                           (int)mp_str(mp_get(it.value, "name")).n,
                           mp_str(mp_get(it.value, "name")).p, item->ns, name, item->ns,
                           pod->id->name);
    }
}

static void ephemeral_answered(struct reconciler *r, struct work_item *item,
                               const struct command *command, const struct result *result)
{
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    if (pod && result->http >= 400 && result->http != 409)
        recorder_event(ephemeral_of(r)->recorder, pod, "Warning", "FailedBinding",
                       "ephemeral volume: create PVC %s: %s", command->name, result->message);
}

static void queue_if_ephemeral(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    if (has_ephemeral(pod)) work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

/* Queues the pods that use a removed claim. This recreates a claim that was deleted before its pod, and creates one
 * whose name was blocked by another claim. */
static void claim_removed(struct reconciler *r, const struct change *change)
{
    const struct object *claim = change->before;
    const struct claim_user *user =
        claim_users_from(system_claim_users(r->system), claim->id->ns, object_name(claim), STR(""));
    for (; user; user = claim_users_next(user))
        queue_if_ephemeral(&r->queue, user->pod->object, change->revision);
}

static void ephemeral_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_pvc && !change->after)
        claim_removed(r, change);
    else if (any->id->kind == kind_pod && !change->before)
        queue_if_ephemeral(&r->queue, any, change->revision);
}

static void ephemeral_add_all(struct reconciler *r)
{
    work_queue_scan(&r->queue, kind_pod, NULL, queue_if_ephemeral, 0);
}

static void ephemeral_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    ephemeral_of(r)->recorder = recorder_new(r->system, "ephemeral_volume", r->queue.user);
}

static void ephemeral_free(struct reconciler *r)
{
    recorder_free(ephemeral_of(r)->recorder);
}

static const struct reconciler_type ephemeral_type = {
    .name = "ephemeral claims",
    .user = "system:serviceaccount:kube-system:ephemeral-volume-controller",
    .size = sizeof(struct ephemeral_claims),
    .starts_last = true, /* This postpones ephemeral_add_all until a new leader places pods. */
    .init = ephemeral_init,
    .free = ephemeral_free,
    .changed = ephemeral_changed,
    .add_all = ephemeral_add_all,
    .reconcile = ephemeral_reconcile,
    .answered = ephemeral_answered};
const struct controller ephemeral_claims_controller = {.name = "ephemeral-volume",
                                                       .reconciler = &ephemeral_type};

/* Writes status.hard and status.used of ResourceQuotas, from the usage that admission tracks
 * (actors/admission/quotas/quota.h).
 *
 * As in Kubernetes, a deleted pod stops counting after twice its grace period. The pods of a lost node would otherwise
 * keep their replacements from being created. */
#include "actors/admission/quotas/quota.h"
#include "actors/admission/admission.h"
#include "actors/controllers/common/ages.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

struct quota_controller {
    struct reconciler reconciler;
    /* Is notified when the limits or the usage of a quota change. */
    struct quota_observer observer;
};

static struct doc *status_now(const struct quota *q)
{
    record_list_auto struct record_list used = {0};
    buf_auto struct buf text = BUF_INIT;
    struct mp hard = doc_path(q->object->body, "spec.hard");
    if (hard.type != MP_MAP) return doc_empty();
    for (unsigned i = 0; i < q->count; i++) {
        const struct quota_entry *entry = &q->entries[i];
        if (!measure_is_known(&entry->measure)) continue;
        buf_clear(&text);
        quota_put_amount(&text, quota_entry_reported(entry), entry->like);
        record_list_add_pair(&used, entry->name, FIELD_TEXT(NULL, &text));
    }
    return RECORD_DOC(FIELD_VALUE("hard", hard), FIELD_MAP("used", FIELD_PAIRS(&used)));
}

static bool is_terminating(const struct object *pod)
{
    return pod && pod->deleted_s && !pod_is_finished(pod);
}

static void queue_if_terminating(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    if (is_terminating(pod) &&
        quotas_namespace(admission_quotas(system_world(q->system)->admission), pod->id->ns))
        work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

static void write_off_pod(struct reconciler *r, struct work_item *item)
{
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    if (!is_terminating(pod)) return;
    uint64_t left_ms = controller_age_left_ms(r->system, pod, pod->deleted_s - pod->grace_s,
                                              2 * (int64_t)pod->grace_s);
    if (left_ms)
        work_item_requeue_at(item, r->queue.now_ms + left_ms);
    else
        quotas_write_off(admission_quotas(r->world->admission), pod);
}

static void write_status(struct reconciler *r, struct work_item *item)
{
    enum { STEP_OBJECTS = 32 };
    struct quotas *all = admission_quotas(r->world->admission);
    const struct quota *q = quotas_find(all, item->ns, work_item_name(item));
    if (!q) return;
    while (q->recount) {
        quotas_count(all, STEP_OBJECTS);
        if (work_item_yields(item)) return;
    }
    struct doc *status = status_now(q);
    if (status_same(q->object->status, status)) {
        doc_unref(status);
        return;
    }
    struct command *command =
        command_on(COMMAND_STATUS, q->object, r->queue.user, q->object->revision);
    command->status = status;
    work_item_send(item, command);
}

static void quota_reconcile(struct reconciler *r, struct work_item *item)
{
    (item->kind == kind_pod ? write_off_pod : write_status)(r, item);
}

static void queue_with_pods(struct work_queue *q, const struct object *quota, uint64_t cause)
{
    work_queue_add(q, kind_quota, quota->id->ns, object_name(quota), cause);
    work_queue_scan(q, kind_pod, quota->id->ns, queue_if_terminating, 0);
}

static void quota_changed(struct reconciler *r, const struct change *change)
{
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == kind_pod) queue_if_terminating(&r->queue, change->after, change->revision);
    if (kind == kind_quota && !change->before)
        queue_with_pods(&r->queue, change->after, change->revision);
}

static void use_changed(struct quota_observer *observer, struct quota *q)
{
    struct quota_controller *c = container_of(observer, struct quota_controller, observer);
    const struct object *o = q->object;
    work_queue_add(&c->reconciler.queue, kind_quota, o->id->ns, object_name(o), o->revision);
}

static void quota_add_all(struct reconciler *r)
{
    work_queue_scan(&r->queue, kind_quota, NULL, queue_with_pods, 0);
}

static void quota_init(struct reconciler *r, const struct controller_times *times)
{
    struct quota_controller *c = container_of(r, struct quota_controller, reconciler);
    r->queue.pause_ms = times->status_every_ms;
    c->observer.changed = use_changed;
    quotas_observe(admission_quotas(r->world->admission), &c->observer);
}

static void quota_end(struct reconciler *r)
{
    /* If admission has already been freed, there are no quotas left to stop observing. */
    if (r->world->admission) quotas_observe(admission_quotas(r->world->admission), NULL);
}

static const struct reconciler_type quota_type = {
    .name = "quota",
    .user = "system:serviceaccount:kube-system:resourcequota-controller",
    .size = sizeof(struct quota_controller),
    .init = quota_init,
    .free = quota_end,
    .changed = quota_changed,
    .add_all = quota_add_all,
    .reconcile = quota_reconcile,
};

const struct controller quota_controller = {.duties = {"resourcequota"}, .reconciler = &quota_type};

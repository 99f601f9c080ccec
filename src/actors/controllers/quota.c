/* Writes status.hard and status.used of ResourceQuotas, from the usage that admission tracks
 * (actors/admission/quotas/quota.h). */
#include "actors/admission/quotas/quota.h"
#include "actors/admission/admission.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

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

static void quota_reconcile(struct reconciler *r, struct work_item *item)
{
    enum { STEP_OBJECTS = 32 };
    struct quotas *all = admission_quotas(r->world->admission);
    const struct quota *q = quotas_find(all, item->ns, work_item_name(item));
    if (!q || q->object->deleted_s) return;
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

static void use_changed(struct quota_observer *observer, struct quota *q)
{
    struct quota_controller *c = container_of(observer, struct quota_controller, observer);
    const struct object *o = q->object;
    work_queue_add(&c->reconciler.queue, kind_quota, o->id->ns, object_name(o), o->revision);
}

static void quota_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_quota);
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
    .add_all = quota_add_all,
    .reconcile = quota_reconcile,
};

const struct controller quota_controller = {.duties = {"resourcequota"}, .reconciler = &quota_type};

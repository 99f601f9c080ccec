/* Creates the ServiceAccount "default" in every namespace. */
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/reconciler.h"

/* The work item names a namespace. */
static void accounts_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_namespace, NULL, work_item_name(item));
    if (!o || o->deleted_s) return;
    istr ns = istr_get(work_item_name(item));
    if (world_get(r->world, kind_serviceaccount, ns, STR("default"))) return;
    work_item_send(item,
                   work_item_create(item, kind_serviceaccount, ns, STR("default"), body_empty()));
}

static void accounts_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_namespace && !change->before)
        work_queue_add(&r->queue, kind_namespace, NULL, object_name(any), change->revision);
    else if (any->id->kind == kind_serviceaccount && !change->after)
        work_queue_add(&r->queue, kind_namespace, NULL, istr_str(any->id->ns), change->revision);
}

static void accounts_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_namespace);
}

static const struct reconciler_type accounts_type = {
    .name = "serviceaccount",
    .user = "system:serviceaccount:kube-system:service-account-controller",
    .changed = accounts_changed,
    .add_all = accounts_add_all,
    .reconcile = accounts_reconcile};
const struct controller serviceaccount_controller = {.duties = {"serviceaccount"},
                                                     .reconciler = &accounts_type};

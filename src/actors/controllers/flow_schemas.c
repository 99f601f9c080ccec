/* Maintains the Dangling condition of FlowSchemas, which is true if the PriorityLevelConfiguration that a schema
 * references does not exist. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"
#include "proto/object/condition.h"

static void flow_schema_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_flowschema, NULL, work_item_name(item));
    if (!o || o->deleted_s) return;
    struct str level = mp_str(doc_path(o->body, "spec.priorityLevelConfiguration.name"));
    bool found = world_get(r->world, kind_flowlevel, NULL, level);
    mem_auto char *message =
        mem_printf("This FlowSchema references the PriorityLevelConfiguration "
                   "object named \"%.*s\" %s",
                   STR_ARGS(level), found ? "and it exists" : "but there is no such object");
    struct mp old = status_condition(o->status, "Dangling");
    if (mp_is(mp_get(old, "message"), message)) return;
    work_item_send(item, command_condition(o, r->queue.user, item->cause, "Dangling",
                                           found ? "False" : "True", found ? "Found" : "NotFound",
                                           message));
}

static void flow_schema_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_flowschema)
        work_queue_add(&r->queue, kind_flowschema, NULL, object_name(any), change->revision);
    else if (any->id->kind == kind_flowlevel && !(change->before && change->after))
        work_queue_add_all(&r->queue, kind_flowschema);
}

static void flow_schema_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_flowschema);
}

static const struct reconciler_type flow_schema_type = {.name = "flow-schemas",
                                                        .user = "system:apiserver",
                                                        .changed = flow_schema_changed,
                                                        .add_all = flow_schema_add_all,
                                                        .reconcile = flow_schema_reconcile};
const struct controller flow_schema_controller = {.reconciler = &flow_schema_type};

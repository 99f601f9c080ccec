/* CustomResourceDefinitions: accepts their names, after which the API serves them, and deletes the
 * objects of a definition that is being deleted.
 *
 * Within a group a name belongs to one definition. So this controller has commands about one
 * definition in flight at a time: of two that want the same name, the second sees the first. */
#include "actors/kinds/crd.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/crd_names.h"
#include "proto/object/finalizers.h"

enum { DEFINITIONS_PER_TURN = 1000, CHECK_AGAIN_MS = 100 };

/* Deletes a part of the definition's objects; repeated until none is left. */
static void delete_objects(struct reconciler *r, struct work_item *item, const struct object *crd,
                           const struct kind *kind)
{
    unsigned budget = controller_budget(r->system);
    for (struct actor *a = world_first(r->world, kind, NULL); a && budget;) {
        struct object *o = a->object;
        a = world_next(a, NULL); /* before sending: a refusal may free the actor */
        if (o->deleted_s) continue;
        struct command *command = command_on(COMMAND_DELETE, o, r->queue.user, item->cause);
        command->propagation = PROPAGATION_BACKGROUND;
        work_item_send(item, command);
        budget--;
    }
    if (!world_kind_empty(r->world, kind)) {
        work_item_requeue_at(item, r->queue.now_ms + CHECK_AGAIN_MS);
        return;
    }
    struct command *command = command_on_version(COMMAND_UPDATE, crd, r->queue.user, item->cause);
    command->body = body_without_finalizer(crd->body, CRD_FINALIZER);
    work_item_send(item, command);
}

static void accept_names(struct reconciler *r, struct work_item *item, const struct object *crd)
{
    struct doc *status = crd_names_status(r->world, crd, controller_wall_s(r->system));
    if (doc_equal(status, status_doc(crd->status))) {
        doc_unref(status);
        return;
    }
    struct command *command = command_on_version(COMMAND_STATUS, crd, r->queue.user, item->cause);
    command->status = status;
    work_item_send(item, command);
}

static void crd_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *crd = world_get(r->world, kind_crd, NULL, work_item_name(item));
    const struct kind *kind = crd ? kind_by_key(object_name(crd)) : NULL;
    if (!kind || !kind->custom) return; /* gone; validation refuses definitions of other kinds */
    if (!crd->deleted_s)
        accept_names(r, item, crd);
    else if (body_has_finalizer(crd->body, CRD_FINALIZER))
        delete_objects(r, item, crd, kind);
}

/* Names of this definition may be free now for others of its group. */
static void enqueue_group(struct reconciler *r, const struct object *crd, uint64_t revision)
{
    struct mp group = doc_path(crd->body, "spec.group");
    for (struct actor *a = world_first(r->world, kind_crd, NULL); a; a = world_next(a, NULL))
        if (str_eq(mp_str(doc_path(a->object->body, "spec.group")), mp_str(group)))
            work_queue_add(&r->queue, kind_crd, NULL, actor_name(a), revision);
}

static bool same_names(const struct object *before, const struct object *after)
{
    return after && str_eq(status_path(before->status, "acceptedNames").raw,
                           status_path(after->status, "acceptedNames").raw);
}

static void crd_changed(struct reconciler *r, const struct change *change)
{
    if (change_object(change)->id->kind != kind_crd) return;
    if (change->after)
        work_queue_add(&r->queue, kind_crd, NULL, object_name(change->after), change->revision);
    if (change->before && !same_names(change->before, change->after))
        enqueue_group(r, change->before, change->revision);
}

static void crd_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_crd);
}

static const struct reconciler_type crd_type = {
    .name = "crd",
    .user = "system:apiserver",
    .items_per_turn = DEFINITIONS_PER_TURN,
    /* The garbage collector waits for the pods, and deletes nothing of a kind that is gone. */
    .takes_pods = true,
    .one_at_a_time = true,
    .changed = crd_changed,
    .add_all = crd_add_all,
    .reconcile = crd_reconcile,
};

const struct controller crd_controller = {.reconciler = &crd_type};

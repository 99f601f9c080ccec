/* The CustomResourceDefinition controller. It accepts the names of a CRD, after which the API serves the resource, and
 * it deletes the custom resources of a CRD that is being deleted.
 *
 * Within an API group, a name belongs to only one CRD. The controller therefore has commands in flight for only one CRD
 * at a time, so that when two CRDs request the same name, the second sees that the first has taken it. */
#include "actors/objects/kinds/crd.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/deletion_pass.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/crd_names.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"

enum { CHECK_AGAIN_MS = 100 };

struct crd_controller {
    struct reconciler reconciler;
    struct crd_names names;
    /* Maps an API group to its struct group_change while CRDs are queued. */
    struct map group_changes;
    /* Maps the name of a CRD that is being deleted to its struct deletion_pass. */
    struct map passes;
};

/* The most recent change to the accepted names in an API group. It is recorded as the cause of the next writes to the
 * CRDs of that group that were already queued. */
struct group_change {
    uint64_t revision;
    char group[];
};

static struct crd_controller *crd_controller_of(struct reconciler *r)
{
    return container_of(r, struct crd_controller, reconciler);
}

static struct crd_names *names_of(struct reconciler *r)
{
    return &crd_controller_of(r)->names;
}

static struct group_change *group_change_find(struct reconciler *r, const struct object *crd)
{
    struct str group = mp_str(doc_path(crd->body, "spec.group"));
    return map_get(&crd_controller_of(r)->group_changes, group.p, group.n);
}

static void group_change_note(struct reconciler *r, const struct object *crd, uint64_t revision)
{
    struct group_change *g = group_change_find(r, crd);
    if (!g) {
        struct str group = mp_str(doc_path(crd->body, "spec.group"));
        g = mem_alloc(sizeof *g + group.n);
        if (group.n) memcpy(g->group, group.p, group.n);
        map_put(&crd_controller_of(r)->group_changes, g->group, group.n, g);
    }
    g->revision = revision;
}

static void group_changes_clear(struct reconciler *r)
{
    struct map *all = &crd_controller_of(r)->group_changes;
    struct group_change *g;
    for (size_t i = 0; (g = map_next(all, &i));) mem_free(g);
    map_free(all);
}

static void remove_finalizer(struct reconciler *r, struct work_item *item, const struct object *crd)
{
    struct command *command = command_on_version(COMMAND_UPDATE, crd, r->queue.user, item->cause);
    command->body = body_without_finalizer(crd->body, CRD_FINALIZER);
    work_item_send(item, command);
}

/* Deletes one batch of the CRD's custom resources. It is repeated until none are left, and then removes the CRD's
 * finalizer. */
static void delete_objects(struct reconciler *r, struct work_item *item, const struct object *crd,
                           const struct kind *kind)
{
    struct map *passes = &crd_controller_of(r)->passes;
    struct deletion_pass *pass = map_get(passes, kind->key, strlen(kind->key));
    if (!pass) {
        pass = mem_new(struct deletion_pass);
        /* The key lives as long as the CRD. */
        map_put(passes, kind->key, strlen(kind->key), pass);
    }
    if (!deletion_pass_continue(pass, item, kind, NULL)) return;
    if (!world_kind_empty(r->world, kind)) {
        work_item_poll_at(item, r->queue.now_ms + CHECK_AGAIN_MS + deletion_pass_pause_ms(pass));
        pass->visited = 0;
        return;
    }
    remove_finalizer(r, item, crd);
}

static void accept_names(struct reconciler *r, struct work_item *item, const struct object *crd)
{
    bool is_legacy = legacy_behavior_is_enabled(legacy_holder(r->world));
    struct doc *status =
        crd_names_status(names_of(r), crd, is_legacy, controller_wall_s(r->system));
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
    const struct kind *kind = crd ? world_kind(r->world, object_name(crd)) : NULL;
    if (!kind) return;
    /* An older version may have accepted a CRD for a kind that is now built in. The objects outlive that CRD. */
    if (!kind->custom) {
        if (crd->deleted_s && body_has_finalizer(crd->body, CRD_FINALIZER))
            remove_finalizer(r, item, crd);
        return;
    }
    const struct group_change *last = group_change_find(r, crd);
    if (last && last->revision > item->cause) item->cause = last->revision;
    if (!crd->deleted_s)
        accept_names(r, item, crd);
    else if (body_has_finalizer(crd->body, CRD_FINALIZER))
        delete_objects(r, item, crd, kind);
}

static bool same_names(const struct object *before, const struct object *after)
{
    return after && str_eq(status_path(before->status, "acceptedNames").raw,
                           status_path(after->status, "acceptedNames").raw);
}

static void crd_changed(struct reconciler *r, const struct change *change)
{
    const struct ident *id = change_object(change)->id;
    if (id->kind != kind_crd) return;
    if (!change->after) mem_free(map_del(&crd_controller_of(r)->passes, id->name, id->name_len));
    if (!r->queue.items.count) group_changes_clear(r);
    if (change->before && !same_names(change->before, change->after))
        group_change_note(r, change->before, change->revision);
    actor_list_auto struct actor_list affected = {0};
    crd_names_changed(names_of(r), r->world, change->before, change->after, &affected);
    if (change->after)
        work_queue_add(&r->queue, kind_crd, NULL, object_name(change->after), change->revision);
    actor_list_sort(&affected);
    for (size_t i = 0; i < affected.count; i++)
        work_queue_add(&r->queue, kind_crd, NULL, actor_name(affected.items[i]), change->revision);
}

static void crd_clear(struct reconciler *r)
{
    struct deletion_pass *pass;
    for (size_t i = 0; (pass = map_next(&crd_controller_of(r)->passes, &i));) mem_free(pass);
    map_free(&crd_controller_of(r)->passes);
    group_changes_clear(r);
    crd_names_clear(names_of(r));
}

static void crd_add_all(struct reconciler *r)
{
    group_changes_clear(r);
    work_queue_add_all(&r->queue, kind_crd);
}

static const struct reconciler_type crd_type = {
    .name = "crd",
    .user = "system:apiserver",
    .size = sizeof(struct crd_controller),
    .takes = "customresourcedefinitions.apiextensions.k8s.io",
    /* A CRD must not be removed before the garbage collector has started, because the garbage collector does not delete
     * dependents whose owner's kind is unknown. */
    .starts_last = true,
    .one_at_a_time = true,
    .free = crd_clear,
    .changed = crd_changed,
    .restored = crd_clear,
    .add_all = crd_add_all,
    .reconcile = crd_reconcile,
};

const struct controller crd_controller = {.reconciler = &crd_type};

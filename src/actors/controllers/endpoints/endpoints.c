/* The endpoints controller publishes the addresses of the pods that a Service selects, both as an Endpoints object and
 * as EndpointSlices. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "actors/controllers/endpoints/orphaned_endpoints.h"

static struct endpoints_controller *controller_of(struct reconciler *r)
{
    return container_of(r, struct endpoints_controller, reconciler);
}

static bool has_controllers_label(const struct object *endpoints)
{
    return mp_is(mp_get(object_labels(endpoints), ENDPOINTS_MANAGER_LABEL), ENDPOINTS_MANAGER);
}

/* Deletes the Endpoints of a deleted Service. Orphans that are not in `orphans` are recognized by the controller's
 * label. These were loaded from a keyframe, or were created after their Service was deleted. */
static void orphan_delete(struct reconciler *r, struct work_item *item, bool has_service)
{
    const struct object *o = world_get(r->world, kind_endpoints, item->ns, work_item_name(item));
    if (!o || o->deleted_s || r->left & LEAVES_ENDPOINTS) return;
    /* Endpoints that a user wrote are kept if the Service has been recreated in the meantime. Applying an unchanged
     * manifest writes nothing, so the controller cannot tell whether the user still wants them. */
    if (has_service && !has_controllers_label(o) && !endpoints_are_of_controller(o)) return;
    if (orphaned_endpoints_has(controller_of(r)->orphans, o) ||
        (!has_service && has_controllers_label(o)))
        work_item_send(item, command_on_version(COMMAND_DELETE, o, r->queue.user, item->cause));
}

static void endpoints_reconcile(struct reconciler *r, struct work_item *item)
{
    struct endpoints_controller *c = controller_of(r);
    const struct object *o = world_get(r->world, kind_service, item->ns, work_item_name(item));
    struct service *s = o ? service_find(c, o) : NULL;
    if (!s) {
        orphan_delete(r, item, o != NULL);
        return;
    }
    service_write(s, item);
}

static void endpoints_turn(struct reconciler *r, uint64_t now_ms)
{
    (void)now_ms;
    services_free_retired(controller_of(r));
}

static void endpoints_changed(struct reconciler *r, const struct change *change)
{
    struct endpoints_controller *c = controller_of(r);
    const struct kind *kind = change_object(change)->id->kind;
    c->change_ms = kind == kind_endpointslice ? 0 : change->time_ms;
    if (kind == kind_pod) {
        services_pod_changed(c, change);
    } else if (kind == kind_node) {
        services_node_changed(c, change);
    } else if (kind == kind_endpointslice) {
        services_slice_changed(c, change);
    } else if (kind == kind_namespace) {
        services_legacy_changed(c, change);
    } else if (kind == kind_service) {
        services_service_changed(c, change);
        if (!change->after) {
            work_queue_add(&r->queue, kind_service, change->before->id->ns,
                           object_name(change->before), change->revision);
        }
    }
    c->change_ms = 0;
}

static void endpoints_clear(struct reconciler *r)
{
    services_clear(controller_of(r));
}

static void endpoints_free(struct reconciler *r)
{
    endpoints_clear(r);
    recorder_free(controller_of(r)->recorder);
    orphaned_endpoints_unref(controller_of(r)->orphans);
}

static void queue_if_orphan(struct work_queue *q, const struct object *o, uint64_t cause)
{
    if (!world_get(system_world(q->system), kind_service, o->id->ns, object_name(o)))
        work_queue_add(q, kind_service, o->id->ns, object_name(o), cause);
}

/* Endpoints without a Service are queued too, because a previous leader may have failed to delete them. */
static void endpoints_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_service);
    work_queue_scan(&r->queue, kind_endpoints, NULL, queue_if_orphan, 0);
}

static void endpoints_init(struct reconciler *r, const struct controller_times *times)
{
    struct endpoints_controller *c = controller_of(r);
    r->queue.pause_ms = times->endpoints_every_ms;
    list_init(&c->retired);
    list_init(&c->auto_services);
    c->orphans = orphaned_endpoints_ref(r->world);
    pod_finder_init(&c->finder, r->world, &r->subscriber);
    c->slices_user = istr_of("system:serviceaccount:kube-system:endpointslice-controller");
    c->recorder = recorder_new(r->system, "endpoint-slice-controller", c->slices_user);
}

static const struct reconciler_type endpoints_type = {
    .name = "endpoints",
    .user = "system:serviceaccount:kube-system:endpoint-controller",
    .size = sizeof(struct endpoints_controller),
    .takes = "services endpointslices.discovery.k8s.io pods",
    .respects_budget = true,
    .init = endpoints_init,
    .free = endpoints_free,
    .changed = endpoints_changed,
    .restored = endpoints_clear,
    .turn = endpoints_turn,
    .add_all = endpoints_add_all,
    .reconcile = endpoints_reconcile,
};

const struct controller endpoints_controller = {.duties = {"endpoint", "endpointslice"},
                                                .reconciler = &endpoints_type,
                                                .leave = reconciler_leave};

/* The multi-cluster controller implements ServiceExport and ServiceImport (kube/multicluster/clusterset.h). It polls
 * the exports of the other clusters (peers.c), and turns them and the cluster's own exports into ServiceImports
 * (service_import.c) with derived Services and EndpointSlices (derived_objects.c).
 *
 * Another implementation may use the same kinds. In a cluster that is not a member, the controller therefore only
 * removes what it has written itself. This file decides which changes concern it. */
#include "actors/controllers/multicluster/multicluster_internal.h"

static void queue_import(struct reconciler *r, istr ns, struct str name, uint64_t cause)
{
    if (name.n) work_queue_add(&r->queue, clusterset_kind(CLUSTERSET_IMPORT), ns, name, cause);
}

static void queue_import_of(struct work_queue *q, const struct object *export, uint64_t cause)
{
    work_queue_add(q, clusterset_kind(CLUSTERSET_IMPORT), export->id->ns, object_name(export),
                   cause);
}

static void queue_marker(struct reconciler *r, uint64_t cause)
{
    work_queue_add(&r->queue, kind_service, istr_of(CLUSTERSET_NAMESPACE),
                   STR(CLUSTERSET_MARKER_SERVICE), cause);
}

static void queue_everything(struct reconciler *r, uint64_t cause)
{
    multicluster_of(r)->knows_members = false;
    work_queue_add_all(&r->queue, clusterset_kind(CLUSTERSET_MEMBER));
    queue_marker(r, cause);
    work_queue_scan(&r->queue, clusterset_kind(CLUSTERSET_EXPORT), NULL, queue_import_of, cause);
    work_queue_scan(&r->queue, clusterset_kind(CLUSTERSET_IMPORT), NULL, NULL, cause);
}

/* Queues the import that a version of a Service or an EndpointSlice belongs to or feeds. */
static void queue_for_network_object(struct reconciler *r, const struct object *o, uint64_t cause)
{
    if (!o) return;
    const struct kind *exports = clusterset_kind(CLUSTERSET_EXPORT);
    struct str service = o->id->kind == kind_service ? object_name(o) : clusterset_slice_service(o);
    if (clusterset_is_imported(o))
        queue_import(r, o->id->ns, mp_str(mp_get(object_labels(o), CLUSTERSET_SERVICE_LABEL)),
                     cause);
    if (service.n && world_get(r->world, exports, o->id->ns, service))
        queue_import(r, o->id->ns, service, cause);
}

static void multicluster_changed(struct reconciler *r, const struct change *change)
{
    struct multicluster *c = multicluster_of(r);
    const struct object *any = change_object(change);
    const struct kind *kind = any->id->kind;
    enum clusterset_kind own = clusterset_kind_of(kind);
    if (kind == kind_endpointslice) slice_index_follow(c, change);
    if (own == CLUSTERSET_MEMBER || own == CLUSTERSET_PROPERTY) {
        if (!change->before || !change->after ||
            !doc_same_at(change->before->body, change->after->body, "spec"))
            queue_everything(r, change->revision);
    } else if (own < CLUSTERSET_KINDS) {
        queue_import(r, any->id->ns, object_name(any), change->revision);
    } else if (kind == kind_namespace && !change->before) {
        peers_queue_namespace(c, object_name(any), change->revision);
    } else if ((kind == kind_service || kind == kind_endpointslice) && c->id[0]) {
        if (str_is(object_name(any), CLUSTERSET_MARKER_SERVICE)) queue_marker(r, change->revision);
        queue_for_network_object(r, change->before, change->revision);
        queue_for_network_object(r, change->after, change->revision);
    }
}

static void multicluster_reconcile(struct reconciler *r, struct work_item *item)
{
    struct multicluster *c = multicluster_of(r);
    if (!peers_load(c, item)) return;
    if (item->kind == kind_service)
        marker_service_reconcile(c, item);
    else if (clusterset_kind_of(item->kind) == CLUSTERSET_MEMBER)
        peer_reconcile(c, item);
    else
        service_import_reconcile(c, item);
}

static void multicluster_add_all(struct reconciler *r)
{
    queue_everything(r, 0);
}

static void multicluster_forget(struct reconciler *r)
{
    struct multicluster *c = multicluster_of(r);
    peers_free(c);
    slice_index_clear(c);
    c->knows_members = false;
}

static void multicluster_init(struct reconciler *r, const struct controller_times *times)
{
    r->queue.pause_ms = times->status_every_ms;
}

static const struct reconciler_type multicluster_type = {
    .name = "multicluster",
    .user = "system:serviceaccount:kube-system:multicluster-controller",
    .size = sizeof(struct multicluster),
    .takes = "endpointslices.discovery.k8s.io",
    .respects_budget = true,
    .init = multicluster_init,
    .free = multicluster_forget,
    .changed = multicluster_changed,
    .restored = multicluster_forget,
    .add_all = multicluster_add_all,
    .reconcile = multicluster_reconcile};
const struct controller multicluster_controller = {.reconciler = &multicluster_type};

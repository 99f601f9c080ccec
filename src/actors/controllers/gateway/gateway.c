/* The Gateway API controller writes the status of the GatewayClasses, Gateways and HTTPRoutes that belong to Logship's
 * controller name, and creates the GatewayClass `logship`. The rules are in kube/gateway, and the proxy nodes apply the
 * same rules (node/network/ingress). */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/gateway/gateway_internal.h"
#include "proto/object/object_fields.h"

enum {
    /* The status updates of one Gateway are spaced 1 ms apart for every this many routes in the cluster. */
    ROUTES_PER_MS = 100,
    /* The minimum interval between two rechecks of all routes. */
    SWEEP_MS = 1000,
};

static struct gateway_controller *controller_of(struct reconciler *r)
{
    return container_of(r, struct gateway_controller, reconciler);
}

/* --- reconciling --- */

static void write_status(struct work_item *item, const struct object *o, const struct buf *status)
{
    struct mp wanted = mp_read_buf(status);
    if (o->status.form && mp_same(doc_root(status_doc(o->status)), wanted)) return;
    struct command *command = command_on(COMMAND_STATUS, o, item->queue->user, item->cause);
    command->status = doc_new(status->data, status->len);
    work_item_send(item, command);
}

static void create_class(struct work_item *item)
{
    struct doc *body =
        RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE),
                   FIELD_MAP("spec", FIELD_TEXT("controllerName", GATEWAY_CONTROLLER)));
    struct command *create = work_item_create(item, item->kind, NULL, work_item_name(item), body);
    create->status = doc_empty();
    work_item_send(item, create);
}

static bool has_our_parent(const struct object *route)
{
    struct mp parents = status_path(route->status, "parents");
    mp_each(it, parents)
        if (mp_is(mp_get(it.value, "controllerName"), GATEWAY_CONTROLLER)) return true;
    return false;
}

static void gateway_reconcile(struct reconciler *r, struct work_item *item)
{
    struct gateway_controller *c = controller_of(r);
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    buf_auto struct buf status = BUF_INIT, invalid = BUF_INIT;
    int64_t now_s = controller_wall_s(r->system);
    enum gateway_kind kind = gateway_kind_of(item->kind);
    if (!o && kind == GATEWAY_CLASS && str_is(work_item_name(item), GATEWAY_BUILT_IN_CLASS))
        create_class(item);
    if (!o || o->deleted_s) return;
    if (!c->ports_known) ports_read(c);
    if (kind == GATEWAY_GATEWAY) own_address_reconcile(c, o, item, &invalid);
    if (kind == GATEWAY_CLASS) {
        if (gateway_class_is_ours(o)) gateway_class_status(o, now_s, &status);
    } else if (kind == GATEWAY_ROUTE) {
        gateway_route_status(c, o, now_s, &status);
        struct mp parents = mp_get(mp_read_buf(&status), "parents");
        if (!parents.count && !has_our_parent(o)) buf_clear(&status);
    } else if (kind == GATEWAY_GATEWAY && gateway_served(c, item->ns, work_item_name(item))) {
        if (attachments_count(c, o, item)) gateway_status(c, o, buf_str(&invalid), now_s, &status);
    }
    if (status.len) write_status(item, o, &status);
    if (kind == GATEWAY_GATEWAY && work_item_has_sent(item))
        item->paused_until_ms += world_count(r->world, gateway_kind(GATEWAY_ROUTE)) / ROUTES_PER_MS;
}

/* --- handling changes --- */

static void add_gateways(struct reconciler *r)
{
    work_queue_add_all(&r->queue, gateway_kind(GATEWAY_GATEWAY));
}

static void add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, gateway_kind(GATEWAY_CLASS));
    add_gateways(r);
    work_queue_add_all(&r->queue, gateway_kind(GATEWAY_ROUTE));
}

static void add_class(struct reconciler *r)
{
    const struct object *crd =
        world_get(r->world, kind_crd, NULL, str_of(gateway_kind(GATEWAY_CLASS)->key));
    if (crd && !crd->deleted_s)
        work_queue_add(&r->queue, gateway_kind(GATEWAY_CLASS), NULL, STR(GATEWAY_BUILT_IN_CLASS),
                       crd->revision);
}

static void add_parents(struct reconciler *r, const struct object *route, uint64_t cause)
{
    if (!route) return;
    struct mp parents = doc_path(route->body, "spec.parentRefs");
    mp_each(it, parents) {
        struct mp other = mp_get(it.value, "namespace");
        istr ns = other.type == MP_STR ? istr_find(other.s) : route->id->ns;
        struct str name = mp_str(mp_get(it.value, "name"));
        if (gateway_served(controller_of(r), ns, name))
            work_queue_add(&r->queue, gateway_kind(GATEWAY_GATEWAY), ns, name, cause);
    }
}

/* Queues a route of a relabeled namespace and its Gateways, because listeners may select routes by namespace labels. */
static void add_with_parents(struct work_queue *q, const struct object *route, uint64_t cause)
{
    add_parents(container_of(q, struct reconciler, queue), route, cause);
    work_queue_add(q, route->id->kind, route->id->ns, object_name(route), cause);
}

static bool same_body(const struct change *c)
{
    return c->before && c->after && c->before->body == c->after->body &&
           c->before->deleted_s == c->after->deleted_s;
}

static void own_kind_changed(struct reconciler *r, enum gateway_kind kind,
                             const struct change *change)
{
    const struct object *any = change_object(change);
    work_queue_add(&r->queue, any->id->kind, any->id->ns, object_name(any), change->revision);
    if (same_body(change)) return;
    if (kind == GATEWAY_ROUTE) {
        add_parents(r, change->before, change->revision);
        add_parents(r, change->after, change->revision);
    } else if (kind == GATEWAY_GATEWAY) {
        if (ports_follow(controller_of(r), change)) add_gateways(r);
        attachments_queue_routes(controller_of(r), any, change->revision);
    } else {
        controller_of(r)->ports_known = false;
        add_all(r);
    }
}

static bool same_part(const struct change *c, const char *path)
{
    return c->before && c->after &&
           mp_same(doc_path(c->before->body, path), doc_path(c->after->body, path));
}

/* Returns the name of a namespace whose labels have changed, or NULL for any other change. */
static istr relabeled_namespace(const struct change *c)
{
    const struct object *any = change_object(c);
    if (any->id->kind != kind_namespace || same_part(c, "metadata.labels")) return NULL;
    return istr_find(object_name(any));
}

static void follow_attachments(struct gateway_controller *c, enum gateway_kind kind,
                               const struct change *change)
{
    if (same_body(change)) return;
    if (change->before) references_update(c, change->before, -1);
    if (change->after) references_update(c, change->after, 1);
    if (kind == GATEWAY_GATEWAY) attachments_gateway_changed(c, change_object(change));
    if (kind == GATEWAY_ROUTE && change->before) attachments_update(c, change->before, -1);
    if (kind == GATEWAY_ROUTE && change->after) attachments_update(c, change->after, 1);
}

static void gateway_changed(struct reconciler *r, const struct change *change)
{
    struct gateway_controller *c = controller_of(r);
    const struct kind *kind = change_object(change)->id->kind;
    enum gateway_kind own = gateway_kind_of(kind);
    bool moved = kind == kind_node && proxy_nodes_follow(&c->proxies, change);
    istr relabeled = relabeled_namespace(change);
    if (kind == kind_secret && !change->after) certificate_forget(c, &change->before->id->uid);
    if (own == GATEWAY_ROUTE) path_matches_follow(c, change);
    if (own == GATEWAY_GATEWAY || own == GATEWAY_ROUTE) follow_attachments(c, own, change);
    if (relabeled) attachments_namespace_changed(c, relabeled);
    if (r->queue.is_closed) return; /* A new leader queues all objects anyway. */
    if (kind == kind_service || kind == kind_endpointslice) own_address_queue_owner(c, change);
    if (own < GATEWAY_KINDS) {
        own_kind_changed(r, own, change);
    } else if (moved) {
        add_gateways(r);
    } else if (kind == kind_service) {
        if (!same_part(change, "spec.ports") || !same_part(change, "spec.type"))
            references_queue(c, change_object(change), change->revision);
    } else if (kind == kind_secret) {
        if (secret_is_for_tls(change_object(change)) && !same_body(change))
            references_queue(c, change_object(change), change->revision);
    } else if (relabeled) {
        work_queue_scan(&r->queue, gateway_kind(GATEWAY_ROUTE), relabeled, add_with_parents,
                        change->revision);
    } else if (kind == kind_crd) {
        add_class(r);
    }
}

/* Routes are not indexed by path, so all routes are rechecked when a path crosses the limit on matches. */
static void gateway_turn(struct reconciler *r, uint64_t now_ms)
{
    struct gateway_controller *c = controller_of(r);
    if (!c->limits_changed || now_ms < c->next_sweep_ms) return;
    c->limits_changed = false;
    c->next_sweep_ms = now_ms + SWEEP_MS + world_count(r->world, gateway_kind(GATEWAY_ROUTE));
    work_queue_add_all(&r->queue, gateway_kind(GATEWAY_ROUTE));
}

static void gateway_clear(struct reconciler *r)
{
    struct gateway_controller *c = controller_of(r);
    proxy_nodes_free(&c->proxies);
    certificates_forget(c);
    path_matches_free(c);
    attachments_free(c);
    sorted_index_clear(&c->references);
    tally_clear(&c->port_claims);
    c->ports_known = false;
}

static void gateway_add_all(struct reconciler *r)
{
    controller_of(r)->ports_known = false;
    add_class(r);
    add_all(r);
}

static void gateway_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    gateway_lookup_init(controller_of(r));
}

static const struct reconciler_type gateway_type = {
    .name = "gateway",
    .user = "system:serviceaccount:kube-system:gateway-controller",
    .size = sizeof(struct gateway_controller),
    .takes = "nodes gateways.gateway.networking.k8s.io httproutes.gateway.networking.k8s.io",
    .init = gateway_init,
    .free = gateway_clear,
    .changed = gateway_changed,
    .restored = gateway_clear,
    .add_all = gateway_add_all,
    .reconcile = gateway_reconcile,
    .turn = gateway_turn};
const struct controller gateway_controller = {.reconciler = &gateway_type};

/* Creates the objects that every cluster has from the start, and restores them when they are deleted or changed. These
 * are the Service, Endpoints and EndpointSlices through which pods reach the masters, the ConfigMap with the CA that
 * other servers use to verify clients, and the objects in bootstrap_objects.tsv. The default namespaces are created in
 * namespace.c and the default roles in roles.c. */
#include "actors/controllers/bootstrap.h"

#include "actors/controllers/bootstrap_objects.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

struct bootstrap {
    struct reconciler reconciler;
    struct bootstrap_objects *objects;
    uint32_t masters_gone;
};

static struct bootstrap *bootstrap_of(struct reconciler *r)
{
    return container_of(r, struct bootstrap, reconciler);
}

/* The last object in the table is created last, so a cluster is new until that object exists. */
static bool is_new_cluster(const struct bootstrap *c)
{
    const struct bootstrap_object *last = &c->objects->all[c->objects->count - 1];
    return !world_get(c->reconciler.world, last->kind, NULL, str_of(last->name));
}

static bool namespace_accepts(struct world *w, const char *ns)
{
    const struct object *o = world_get(w, kind_namespace, NULL, str_of(ns));
    return o && !o->deleted_s;
}

static void create_object(struct work_item *item, struct doc *body)
{
    struct command *create =
        work_item_create(item, item->kind, item->ns, work_item_name(item), body);
    if (item->kind == kind_service)
        create->status = RECORD_DOC(FIELD_MAP("loadBalancer", FIELD_NONE));
    else if (item->kind->has_status)
        create->status = doc_empty();
    work_item_send(item, create);
}

static void restore_object(struct reconciler *r, struct work_item *item, const struct object *o,
                           struct doc *body)
{
    struct command *update = command_on(COMMAND_UPDATE, o, r->queue.user, item->cause);
    update->body = body;
    work_item_send(item, update);
}

/* Returns the IPv4 InternalIP of the node through which pods reach masters that listen on IPv4 loopback addresses, or
 * an empty string if there is none. */
static struct str advertised_address(struct reconciler *r)
{
    const char *name = system_get_options(r->system)->advertised_node;
    const struct object *node = name ? world_get(r->world, kind_node, NULL, str_of(name)) : NULL;
    struct mp addresses =
        node && !node->deleted_s ? status_path(node->status, "addresses") : (struct mp){0};
    mp_each(it, addresses) {
        struct str text = mp_str(mp_get(it.value, "address"));
        struct ip ip;
        if (mp_is(mp_get(it.value, "type"), "InternalIP") && ip_parse(text, &ip) && ip.size == 4 &&
            !ip_is_loopback(ip))
            return text;
    }
    return (struct str){0};
}

static void bootstrap_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct bootstrap *c = bootstrap_of(r);
    const struct bootstrap_object *wanted =
        bootstrap_objects_find(c->objects, item->kind, item->ns, work_item_name(item));
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    if (wanted->ns && !namespace_accepts(r->world, wanted->ns)) return;
    if (o ? !wanted->restored : wanted->once && !is_new_cluster(c)) return;
    const struct bootstrap_info info = {system_get_options(r->system), advertised_address(r),
                                        c->masters_gone};
    struct doc *body = bootstrap_object_body(wanted, &info);
    if (!body) return;
    if (!o)
        create_object(item, body);
    else if (o->deleted_s ||
             mp_same(doc_path(o->body, wanted->restored), doc_path(body, wanted->restored)))
        doc_unref(body);
    else
        restore_object(r, item, o, body);
}

/* Queues the bootstrap objects in this namespace, or all of them if `ns` is NULL. */
static void add_objects(struct reconciler *r, istr ns, uint64_t cause)
{
    const struct bootstrap_objects *objects = bootstrap_of(r)->objects;
    for (unsigned i = 0; i < objects->count; i++) {
        const struct bootstrap_object *b = &objects->all[i];
        istr own = b->ns ? istr_of(b->ns) : NULL;
        if (!ns || own == ns) work_queue_add(&r->queue, b->kind, own, str_of(b->name), cause);
    }
}

/* Queues the Endpoints and EndpointSlices that point to the masters. */
static void add_endpoints(struct reconciler *r, uint64_t cause)
{
    const struct bootstrap_objects *objects = bootstrap_of(r)->objects;
    for (unsigned i = 0; i < objects->count; i++) {
        const struct bootstrap_object *b = &objects->all[i];
        if (b->kind == kind_endpoints || b->kind == kind_endpointslice)
            work_queue_add(&r->queue, b->kind, istr_of(b->ns), str_of(b->name), cause);
    }
}

static bool is_advertised(struct reconciler *r, const struct object *o)
{
    const char *name = system_get_options(r->system)->advertised_node;
    return name && o->id->kind == kind_node && str_is(object_name(o), name);
}

static void bootstrap_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    const struct ident *id = any->id;
    if (!system_leads(r->system)) return; /* Only the leader needs the search below. */
    if (is_advertised(r, any)) add_endpoints(r, change->revision);
    if (id->kind == kind_namespace && !change->before)
        add_objects(r, istr_get(object_name(any)), change->revision);
    else if (bootstrap_objects_find(bootstrap_of(r)->objects, id->kind, id->ns, object_name(any)))
        work_queue_add(&r->queue, id->kind, id->ns, object_name(any), change->revision);
}

void bootstrap_set_masters_gone(struct subscriber *s, uint32_t gone)
{
    struct reconciler *r = container_of(s, struct reconciler, subscriber);
    struct bootstrap *c = bootstrap_of(r);
    if (c->masters_gone == gone) return;
    c->masters_gone = gone;
    add_endpoints(r, 0);
}

static void bootstrap_add_all(struct reconciler *r)
{
    add_objects(r, NULL, 0);
}

static void bootstrap_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    bootstrap_of(r)->objects = bootstrap_objects_new();
}

static void bootstrap_free(struct reconciler *r)
{
    mem_free(bootstrap_of(r)->objects);
}

static const struct reconciler_type bootstrap_type = {.name = "bootstrap",
                                                      .user = "system:apiserver",
                                                      .size = sizeof(struct bootstrap),
                                                      .init = bootstrap_init,
                                                      .free = bootstrap_free,
                                                      .changed = bootstrap_changed,
                                                      .add_all = bootstrap_add_all,
                                                      .reconcile = bootstrap_reconcile};
const struct controller bootstrap_controller = {.reconciler = &bootstrap_type};

/* Maintains an IPAddress object for each cluster IP of a Service, and removes managed IPAddresses that no Service uses.
 * Admission allocates addresses based on the Services themselves (actors/admission/addresses), so creating a Service
 * never waits for this controller. The work queue holds both Services and IPAddresses. */
#include "actors/admission/addresses/service_families.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/feature_gate.h"
#include "actors/controllers/common/reconciler.h"
#include "proto/object/ip_address.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/address.h"

enum { BLOCKED_RETRY_MS = 30 * 1000 };

struct ip_addresses {
    struct reconciler reconciler;
    struct feature_gate gate;
};

struct cluster_ips {
    unsigned count;
    uint8_t families[2];
    /* The addresses in canonical form, which is also the name of their IPAddress. */
    char names[2][IP_TEXT];
};

/* `service` may be NULL, in which case the result is empty. */
static struct cluster_ips cluster_ips_of(const struct object *service)
{
    struct cluster_ips out = {0};
    if (!service) return out;
    struct mp spec = doc_path(service->body, "spec"), all = mp_get(spec, "clusterIPs");
    for (unsigned i = 0; i < COUNT_OF(out.names); i++) {
        struct mp text = i || all.count ? mp_at(all, i) : mp_get(spec, "clusterIP");
        struct ip ip;
        if (!mp_str(text).n || !ip_parse(mp_str(text), &ip)) break;
        out.families[out.count] = ip.size;
        ip_text(ip, out.names[out.count++]);
    }
    return out;
}

static bool cluster_ips_have(const struct cluster_ips *ips, struct str name)
{
    for (unsigned i = 0; i < ips->count; i++)
        if (str_is(name, ips->names[i])) return true;
    return false;
}

/* Returns the Service that the IPAddress references, if that Service exists and has the address, and otherwise NULL. */
static const struct object *holder_of(struct world *w, const struct object *address)
{
    struct mp parent = doc_path(address->body, "spec.parentRef");
    struct str ns = mp_str(mp_get(parent, "namespace"));
    if (mp_str(mp_get(parent, "group")).n || !mp_is(mp_get(parent, "resource"), "services") ||
        !ns.n)
        return NULL;
    const struct object *service =
        world_get(w, kind_service, istr_get(ns), mp_str(mp_get(parent, "name")));
    struct cluster_ips ips = cluster_ips_of(service);
    return cluster_ips_have(&ips, object_name(address)) ? service : NULL;
}

static bool remove_if_stale(struct reconciler *r, struct work_item *item,
                            const struct object *address)
{
    if (address->deleted_s || !ip_address_is_managed(doc_root(address->body)) ||
        holder_of(r->world, address))
        return false;
    work_item_send(item, command_on(COMMAND_DELETE, address, r->queue.user, item->cause));
    return true;
}

static struct doc *address_body(const struct object *service, uint8_t family)
{
    struct record_field labels =
        FIELD_MAP("labels", FIELD_TEXT(IP_ADDRESS_FAMILY, service_family_name(family)),
                  FIELD_TEXT(IP_ADDRESS_MANAGED_BY, IP_ADDRESS_ALLOCATOR));
    struct record_field parent =
        FIELD_MAP("parentRef", FIELD_TEXT("resource", "services"),
                  FIELD_TEXT("namespace", service->id->ns), FIELD_TEXT("name", service->id->name));
    return RECORD_DOC(FIELD_MAP("metadata", labels), FIELD_MAP("spec", parent));
}

/* Creates the missing IPAddresses of a Service. An IPAddress with a different parent may block the name, either because
 * a finalizer holds it or because a user created it before such addresses were reserved. Its removal does not queue
 * this Service, so the Service is retried periodically. */
static void reconcile_service(struct reconciler *r, struct work_item *item,
                              const struct object *service)
{
    struct cluster_ips ips = cluster_ips_of(service);
    for (unsigned i = 0; i < ips.count; i++) {
        struct str name = str_of(ips.names[i]);
        const struct object *address = world_get(r->world, kind_ipaddress, NULL, name);
        if (!address)
            work_item_send(item, work_item_create(item, kind_ipaddress, NULL, name,
                                                  address_body(service, ips.families[i])));
        else if (holder_of(r->world, address) != service && !remove_if_stale(r, item, address))
            work_item_requeue_at(item, r->queue.now_ms + BLOCKED_RETRY_MS);
    }
}

static struct feature_gate *gate_of(struct reconciler *r)
{
    return &container_of(r, struct ip_addresses, reconciler)->gate;
}

static void ip_addresses_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    if (!o || !gate_of(r)->open) return;
    if (item->kind == kind_service)
        reconcile_service(r, item, o);
    else
        remove_if_stale(r, item, o);
}

static void service_changed(struct reconciler *r, const struct change *change)
{
    struct cluster_ips before = cluster_ips_of(change->before),
                       after = cluster_ips_of(change->after);
    for (unsigned i = 0; i < before.count; i++)
        if (!cluster_ips_have(&after, str_of(before.names[i])))
            work_queue_add(&r->queue, kind_ipaddress, NULL, str_of(before.names[i]),
                           change->revision);
    for (unsigned i = 0; i < after.count; i++)
        if (!cluster_ips_have(&before, str_of(after.names[i])))
            work_queue_add(&r->queue, kind_service, change->after->id->ns,
                           object_name(change->after), change->revision);
}

static void address_changed(struct reconciler *r, const struct change *change)
{
    const struct object *address = change_object(change), *holder = holder_of(r->world, address);
    if (holder && !change->after)
        work_queue_add(&r->queue, kind_service, holder->id->ns, object_name(holder),
                       change->revision);
    else if (!holder && change->after)
        work_queue_add(&r->queue, kind_ipaddress, NULL, object_name(address), change->revision);
}

static void ip_addresses_changed(struct reconciler *r, const struct change *change)
{
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == kind_service) service_changed(r, change);
    if (kind == kind_ipaddress) address_changed(r, change);
}

static void ip_addresses_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_service);
    work_queue_add_all(&r->queue, kind_ipaddress);
}

static void ip_addresses_turn(struct reconciler *r, uint64_t now_ms)
{
    (void)now_ms;
    feature_gate_check(gate_of(r), r, FEATURE_EXTENSIONS);
}

static const struct reconciler_type ip_addresses_type = {.name = "ip-addresses",
                                                         .user = IP_ADDRESS_USER,
                                                         .size = sizeof(struct ip_addresses),
                                                         .respects_budget = true,
                                                         .changed = ip_addresses_changed,
                                                         .add_all = ip_addresses_add_all,
                                                         .reconcile = ip_addresses_reconcile,
                                                         .turn = ip_addresses_turn};
const struct controller ip_addresses_controller = {.reconciler = &ip_addresses_type};

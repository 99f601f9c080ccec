#include "actors/admission/addresses/service_allocations.h"

#include "actors/admission/addresses/service_cidr.h"
#include "base/mem.h"
#include "proto/object/ip_address.h"

enum claim { RELEASE, TAKE };

struct taken_address {
    struct ip ip;
    unsigned count;
};

static void claim_number(struct number_pool *s, uint32_t index, enum claim claim)
{
    if (index == NUMBER_POOL_NONE) return;
    if (claim == TAKE)
        number_pool_take(s, index);
    else
        number_pool_release(s, index);
}

static void claim_in_range(struct service_addresses *r, struct ip ip, enum claim claim)
{
    claim_number(&r->taken, service_address_index(r->range, ip), claim);
}

/* An address can be taken several times, but the pools count it once. */
static void claim_address(struct service_allocations *a, struct ip ip, enum claim claim)
{
    struct taken_address *taken = map_get(&a->addresses, &ip, sizeof ip);
    if (claim == RELEASE) {
        if (!taken || --taken->count) return;
        mem_free(map_del(&a->addresses, &ip, sizeof ip));
    } else if (taken) {
        taken->count++;
        return;
    } else {
        taken = mem_new(struct taken_address);
        *taken = (struct taken_address){.ip = ip, .count = 1};
        map_put(&a->addresses, &taken->ip, sizeof ip, taken);
    }
    for (unsigned i = 0; i < a->range_count; i++) claim_in_range(&a->ranges[i], ip, claim);
}

static void claim_text(struct service_allocations *a, struct str text, enum claim claim)
{
    struct ip ip;
    if (text.n && ip_parse(text, &ip)) claim_address(a, ip, claim);
}

/* Claims every address in the body, and every node port that is within the range. A Service that is older than the
 * range may have ports outside it. */
static void claim_service(struct service_allocations *a, const struct doc *body, enum claim claim)
{
    struct mp spec = doc_path(body, "spec"), all = mp_get(spec, "clusterIPs");
    mp_each(it, all) claim_text(a, mp_str(it.value), claim);
    /* The Service was stored by an older version, without spec.clusterIPs. */
    if (!all.count) claim_text(a, mp_str(mp_get(spec, "clusterIP")), claim);
    claim_number(&a->ports, service_port_index(mp_i64(mp_get(spec, "healthCheckNodePort"), 0)),
                 claim);
    mp_each(it, mp_get(spec, "ports"))
        claim_number(&a->ports, service_port_index(mp_i64(mp_get(it.value, "nodePort"), 0)), claim);
}

/* Claims the addresses and node ports of a Service, or the address that an IPAddress reserves. */
static void claim_object(struct service_allocations *a, const struct kind *kind, struct str name,
                         const struct doc *body, enum claim claim)
{
    if (kind == kind_service)
        claim_service(a, body, claim);
    else if (!ip_address_is_managed(doc_root(body)))
        claim_text(a, name, claim);
}

static void claim_hold(const struct service_hold *hold, enum claim claim)
{
    claim_object(hold->all, hold->command->kind, str_of(hold->command->name), hold->body, claim);
}

bool service_allocations_has(const struct service_allocations *a, struct ip ip)
{
    return map_get(&a->addresses, &ip, sizeof ip) != NULL;
}

/* --- ranges --- */

static void add_range(struct service_allocations *a, struct ip_range range)
{
    struct taken_address *taken;
    if (!service_range_size(range)) return;
    a->ranges = mem_resize(a->ranges, (a->range_count + 1) * sizeof *a->ranges);
    struct service_addresses *added = &a->ranges[a->range_count++];
    *added = (struct service_addresses){.range = range};
    number_pool_init(&added->taken, service_range_size(range));
    for (size_t i = 0; (taken = map_next(&a->addresses, &i));)
        claim_in_range(added, taken->ip, TAKE);
}

static void keep_ranges(struct service_allocations *a, unsigned count)
{
    while (a->range_count > count) number_pool_free(&a->ranges[--a->range_count].taken);
}

/* An overlap with pods is checked here too, because the controller takes a moment to write the Ready condition. */
static bool gives_addresses(const struct service_allocations *a, const struct object *cidr)
{
    return service_cidr_is_open(cidr) &&
           (status_condition_is_true(cidr->status, "Ready") ||
            !service_cidr_overlaps_pods(cidr, a->pod_ranges, a->pod_range_count));
}

void service_allocations_read_ranges(struct service_allocations *a)
{
    if (!a->ranges_are_stale) return;
    a->ranges_are_stale = false;
    keep_ranges(a, a->family_count);
    for (struct actor *s = world_first(a->world, kind_servicecidr, NULL); s;
         s = world_next(s, NULL)) {
        struct ip_range ranges[2];
        unsigned count = gives_addresses(a, s->object) ? service_cidr_ranges(s->object, ranges) : 0;
        for (unsigned i = 0; i < count; i++) add_range(a, ranges[i]);
    }
}

/* --- following the world --- */

static void forget_addresses(struct service_allocations *a)
{
    struct taken_address *taken;
    for (size_t i = 0; (taken = map_next(&a->addresses, &i));) mem_free(taken);
    map_free(&a->addresses);
    a->addresses = (struct map){0};
}

static bool takes_numbers(const struct kind *kind)
{
    return kind == kind_service || kind == kind_ipaddress;
}

void service_allocations_changed(struct service_allocations *a, const struct change *c)
{
    const struct object *any = c->after ? c->after : c->before;
    const struct kind *kind = any->id->kind;
    if (kind == kind_servicecidr) a->ranges_are_stale = true;
    if (!takes_numbers(kind)) return;
    if (c->after) claim_object(a, kind, object_name(any), c->after->body, TAKE);
    if (c->before) claim_object(a, kind, object_name(any), c->before->body, RELEASE);
}

/* Rebuilds the pools from the world. The address of the `kubernetes` Service is reserved even before that Service
 * exists. */
void service_allocations_restored(struct service_allocations *a)
{
    forget_addresses(a);
    for (unsigned i = 0; i < a->range_count; i++) number_pool_clear(&a->ranges[i].taken);
    number_pool_clear(&a->ports);
    a->ranges_are_stale = true;
    claim_address(a, ip_range_at(a->ranges[0].range, SERVICE_PLACE_MASTERS), TAKE);
    for (struct actor *s = world_first(a->world, kind_service, NULL); s; s = world_next(s, NULL))
        claim_service(a, s->object->body, TAKE);
    for (struct actor *s = world_first(a->world, kind_ipaddress, NULL); s; s = world_next(s, NULL))
        claim_object(a, kind_ipaddress, actor_name(s), s->object->body, TAKE);
    list_each(it, &a->holds) claim_hold(container_of(it, struct service_hold, link), TAKE);
}

void service_allocations_init(struct service_allocations *a, struct world *w,
                              const struct ip_range *ranges, unsigned count)
{
    *a = (struct service_allocations){.world = w};
    for (unsigned i = 0; i < count; i++) add_range(a, ranges[i]);
    if (!a->range_count) add_range(a, service_range_default);
    a->family_count = a->range_count;
    number_pool_init(&a->ports, SERVICE_PORT_COUNT);
    list_init(&a->holds);
    service_allocations_restored(a);
}

void service_allocations_hold(struct service_allocations *a, struct command *c, struct doc *body)
{
    if (!takes_numbers(c->kind) || !body) return;
    struct service_hold *hold = mem_new(struct service_hold);
    *hold = (struct service_hold){.all = a, .command = c, .body = doc_ref(body)};
    list_push(&a->holds, &hold->link);
    c->service_hold = hold;
    claim_hold(hold, TAKE);
}

static void hold_free(struct service_hold *hold)
{
    hold->command->service_hold = NULL;
    list_remove(&hold->link);
    doc_unref(hold->body);
    mem_free(hold);
}

void service_allocations_release(struct command *c)
{
    if (!c->service_hold) return;
    claim_hold(c->service_hold, RELEASE);
    hold_free(c->service_hold);
}

void service_allocations_free(struct service_allocations *a)
{
    list_each_safe(it, &a->holds) hold_free(container_of(it, struct service_hold, link));
    keep_ranges(a, 0);
    mem_free(a->ranges);
    forget_addresses(a);
    number_pool_free(&a->ports);
}

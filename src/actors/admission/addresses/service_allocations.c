#include "actors/admission/addresses/service_allocations.h"

#include "base/mem.h"
#include "proto/object/ip_address.h"

typedef void slot_fn(struct number_pool *s, uint32_t n);

static void one(struct number_pool *s, uint32_t index, slot_fn *fn)
{
    if (index != NUMBER_POOL_NONE) fn(s, index);
}

static void each_address(struct service_allocations *a, struct mp spec, slot_fn *fn)
{
    struct mp all = mp_get(spec, "clusterIPs"), first = mp_get(spec, "clusterIP");
    for (unsigned i = 0; i < a->family_count; i++) {
        struct service_addresses *family = &a->families[i];
        for (struct mp_iter it = mp_items(all); mp_iter_next(&it);)
            one(&family->taken, service_address_index(family->range, mp_str(it.value)), fn);
        /* The Service was stored by an older version, without spec.clusterIPs. */
        if (!all.count)
            one(&family->taken, service_address_index(family->range, mp_str(first)), fn);
    }
}

/* Calls `fn` for every address and node port in the body that is within the configured ranges. A Service that is older
 * than the ranges may have values outside them. */
static void each_number(struct service_allocations *a, const struct doc *body, slot_fn *fn)
{
    struct mp spec = doc_path(body, "spec"), ports = mp_get(spec, "ports");
    each_address(a, spec, fn);
    one(&a->ports, service_port_index(mp_i64(mp_get(spec, "healthCheckNodePort"), 0)), fn);
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it);)
        one(&a->ports, service_port_index(mp_i64(mp_get(it.value, "nodePort"), 0)), fn);
}

/* Calls `fn` for the addresses and node ports of a Service, or for the address that an IPAddress reserves. */
static void each_number_of(struct service_allocations *a, const struct kind *kind, struct str name,
                           const struct doc *body, slot_fn *fn)
{
    if (kind == kind_service) {
        each_number(a, body, fn);
    } else if (!ip_address_is_managed(doc_root(body))) {
        for (unsigned i = 0; i < a->family_count; i++)
            one(&a->families[i].taken, service_address_index(a->families[i].range, name), fn);
    }
}

static void each_held_number(const struct service_hold *hold, slot_fn *fn)
{
    each_number_of(hold->all, hold->command->kind, str_of(hold->command->name), hold->body, fn);
}

static bool takes_numbers(const struct kind *kind)
{
    return kind == kind_service || kind == kind_ipaddress;
}

void service_allocations_changed(struct service_allocations *a, const struct change *c)
{
    const struct object *any = c->after ? c->after : c->before;
    const struct kind *kind = any->id->kind;
    if (!takes_numbers(kind)) return;
    if (c->after) each_number_of(a, kind, object_name(any), c->after->body, number_pool_take);
    if (c->before) each_number_of(a, kind, object_name(any), c->before->body, number_pool_release);
}

/* Rebuilds the pools from the world. The address of the `kubernetes` Service is reserved even before that Service
 * exists. */
void service_allocations_restored(struct service_allocations *a)
{
    for (unsigned i = 0; i < a->family_count; i++) number_pool_clear(&a->families[i].taken);
    number_pool_clear(&a->ports);
    number_pool_take(&a->families[0].taken, SERVICE_PLACE_MASTERS - 1);
    for (struct actor *s = world_first(a->world, kind_service, NULL); s; s = world_next(s, NULL))
        each_number(a, s->object->body, number_pool_take);
    for (struct actor *s = world_first(a->world, kind_ipaddress, NULL); s; s = world_next(s, NULL))
        each_number_of(a, kind_ipaddress, actor_name(s), s->object->body, number_pool_take);
    list_each(it, &a->holds)
        each_held_number(container_of(it, struct service_hold, link), number_pool_take);
}

void service_allocations_init(struct service_allocations *a, struct world *w,
                              const struct ip_range *ranges, unsigned count)
{
    a->world = w;
    a->family_count = count;
    for (unsigned i = 0; i < a->family_count; i++) {
        a->families[i].range = ranges[i];
        number_pool_init(&a->families[i].taken, service_range_size(a->families[i].range));
    }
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
    each_held_number(hold, number_pool_take);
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
    each_held_number(c->service_hold, number_pool_release);
    hold_free(c->service_hold);
}

void service_allocations_free(struct service_allocations *a)
{
    list_each_safe(it, &a->holds) hold_free(container_of(it, struct service_hold, link));
    for (unsigned i = 0; i < a->family_count; i++) number_pool_free(&a->families[i].taken);
    number_pool_free(&a->ports);
}

/* Allocates node ports of Services. */
#include "actors/admission/addresses/service_allocate.h"
#include "proto/record/record.h"

#include <stdio.h>

static void take_port(struct allocation *n, uint32_t index)
{
    number_pool_take(&n->all->ports, index);
    n->ports[index] |= TAKEN;
    n->taken++;
}

/* Allocates any free node port and returns it, or returns 0 if the range is full. */
static int64_t any_port(struct allocation *n)
{
    uint32_t index = allocation_choose(n, &n->all->ports, SERVICE_PORT_BAND);
    if (index == NUMBER_POOL_NONE) return 0;
    take_port(n, index);
    return SERVICE_PORT_FIRST + index;
}

/* Returns whether the Service had this port before the update. It may keep a port outside the node port range if it got
 * the port before the range existed. */
static bool had_outside(const struct allocation *n, int64_t port)
{
    struct mp ports = mp_get(n->old, "ports");
    mp_each(it, ports)
        if (mp_i64(mp_get(it.value, "nodePort"), 0) == port) return true;
    return false;
}

/* Returns the reason why the port cannot be allocated, or NULL if it is free. */
static const char *port_is_wrong(const struct allocation *n, int64_t port)
{
    uint32_t index = service_port_index(port);
    if (index == NUMBER_POOL_NONE)
        return "provided port is not in the valid range. The range of valid ports "
               "is " SERVICE_PORTS;
    return number_pool_is_taken(&n->all->ports, index) ? "provided port is already allocated"
                                                       : NULL;
}

static uint8_t protocol_of(struct mp port)
{
    struct mp protocol = mp_get(port, "protocol");
    return mp_is(protocol, "UDP") ? FOR_UDP : mp_is(protocol, "SCTP") ? FOR_SCTP : FOR_TCP;
}

/* Records the node port of a Service port, so that another protocol on the same port can share it. The map's keys point
 * into the body, which outlives the map. */
static void may_share(struct allocation *n, struct mp port, int64_t node_port)
{
    struct str number = mp_get(port, "port").raw;
    uint32_t index = service_port_index(node_port);
    if (index != NUMBER_POOL_NONE) n->ports[index] |= protocol_of(port);
    if (!number.n || index == NUMBER_POOL_NONE || map_get(&n->shared, number.p, number.n)) return;
    map_put(&n->shared, number.p, number.n, (void *)(uintptr_t)node_port); // NOLINT(*-int-to-ptr)
}

static bool admit_asked_ports(struct allocation *n, struct mp ports)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it); i++) {
        int64_t requested = mp_i64(mp_get(it.value, "nodePort"), 0);
        uint32_t index = service_port_index(requested);
        if (!requested) continue;
        bool mine =
            index != NUMBER_POOL_NONE ? n->ports[index] & (HAD | TAKEN) : had_outside(n, requested);
        const char *wrong = mine ? NULL : port_is_wrong(n, requested);
        if (wrong) {
            char field[48], value[24];
            snprintf(field, sizeof field, "spec.ports[%u].nodePort", i);
            snprintf(value, sizeof value, "%lld", (long long)requested);
            return allocation_refuse_field(n, field, value, wrong);
        }
        if (!mine) take_port(n, index);
        may_share(n, it.value, requested);
    }
    return true;
}

static int64_t shared_port(const struct allocation *n, struct mp port)
{
    struct str number = mp_get(port, "port").raw;
    if (!number.n) return 0;
    int64_t shared = (int64_t)(uintptr_t)map_get(&n->shared, number.p, number.n);
    bool free = shared && !(n->ports[service_port_index(shared)] & protocol_of(port));
    return free ? shared : 0;
}

static bool admit_missing_ports(struct allocation *n, struct mp ports)
{
    record_list_auto struct record_list list = {0};
    mp_each(it, ports) {
        int64_t port = mp_i64(mp_get(it.value, "nodePort"), 0);
        if (!port) {
            port = shared_port(n, it.value);
            if (!port) port = any_port(n);
            if (!port) return allocation_refuse(n, "failed to allocate a nodePort: range is full");
            may_share(n, it.value, port);
        }
        record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_INT("nodePort", port)));
    }
    record_write(&n->list, FIELD_LIST(NULL, &list));
    return true;
}

static void look_back(struct allocation *n)
{
    struct mp ports = mp_get(n->old, "ports");
    mp_each(it, ports) {
        uint32_t index = service_port_index(mp_i64(mp_get(it.value, "nodePort"), 0));
        if (index != NUMBER_POOL_NONE) n->ports[index] |= HAD;
    }
}

/* Load balancers probe spec.healthCheckNodePort to find the nodes that run pods of the Service. */
static bool needs_health_port(const struct allocation *n)
{
    return mp_is(mp_get(n->spec, "type"), "LoadBalancer") &&
           mp_is(mp_get(n->spec, "externalTrafficPolicy"), "Local");
}

static int64_t health_port_of(struct mp spec)
{
    return mp_i64(mp_get(spec, "healthCheckNodePort"), 0);
}

static bool admit_asked_health_port(struct allocation *n)
{
    int64_t requested = health_port_of(n->spec);
    if (!needs_health_port(n) || !requested || requested == health_port_of(n->old)) return true;
    const char *wrong = port_is_wrong(n, requested);
    if (!wrong) {
        take_port(n, service_port_index(requested));
        return true;
    }
    char text[200];
    snprintf(text, sizeof text, "failed to allocate requested HealthCheck NodePort %lld: %s",
             (long long)requested, wrong);
    return allocation_refuse(n, text);
}

/* All requested ports are taken first, so that no automatic choice collides with one. */
bool allocation_admit_ports(struct allocation *n)
{
    struct mp ports = mp_get(n->spec, "ports"), type = mp_get(n->spec, "type");
    bool balanced = mp_is(type, "LoadBalancer");
    if (!balanced && !mp_is(type, "NodePort")) return true;
    if (ports.type != MP_ARRAY) return admit_asked_health_port(n);
    look_back(n);
    bool all = !balanced || mp_bool(mp_get(n->spec, "allocateLoadBalancerNodePorts"), true);
    return admit_asked_ports(n, ports) && admit_asked_health_port(n) &&
           (!all || admit_missing_ports(n, ports));
}

bool allocation_admit_health_port(struct allocation *n)
{
    if (!needs_health_port(n) || health_port_of(n->spec)) return true;
    n->health = any_port(n);
    return n->health ||
           allocation_refuse(n, "failed to allocate a HealthCheck NodePort 0: range is full");
}

void allocation_cleanup(struct allocation *n)
{
    for (uint32_t i = 0; n->taken && i < SERVICE_PORT_COUNT; i++)
        if (n->ports[i] & TAKEN) number_pool_release(&n->all->ports, i);
    map_free(&n->shared);
    buf_free(&n->list);
}

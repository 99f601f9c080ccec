/* Adjusts the spec of a Service that is being written. An update keeps the cluster IPs and node ports that the client
 * omits, and drops them when the Service changes to a type that has none. A new Service that sets only clusterIP also
 * gets clusterIPs. */
#include "kube/defaults/adjust.h"

#include "base/map.h"
#include "proto/record/record.h"

struct service_update {
    struct mp now, old; /* The spec that is being written, and the stored spec. */
    bool updates, is_legacy;
    struct buf *patch;
    uint32_t pairs;
};

static void put(struct service_update *u, const char *key, struct str value)
{
    mp_put_z(u->patch, key);
    if (value.p)
        mp_put_raw(u->patch, value);
    else
        mp_put_nil(u->patch);
    u->pairs++;
}

/* Adds the removal of a field to the patch, if the new spec has that field. */
static void drop(struct service_update *u, const char *key)
{
    if (mp_get(u->now, key).type != MP_END) put(u, key, (struct str){0});
}

static bool empty(struct mp v)
{
    return v.type == MP_END || v.type == MP_NIL || (v.type == MP_STR && !v.s.n) ||
           ((v.type == MP_ARRAY || v.type == MP_MAP) && !v.count);
}

static bool same(struct mp a, struct mp b)
{
    return empty(a) || empty(b) ? empty(a) && empty(b) : mp_same(a, b);
}

/* Drops a field that no longer applies. If the client has also changed it, it is kept, so that validation sees it. */
static void drop_inapplicable(struct service_update *u, const char *key)
{
    if (u->is_legacy || same(mp_get(u->now, key), mp_get(u->old, key))) drop(u, key);
}

static bool has_address(struct mp spec)
{
    return spec.type == MP_MAP && !mp_is(mp_get(spec, "type"), "ExternalName");
}

static bool has_node_ports(struct mp spec)
{
    struct mp type = mp_get(spec, "type");
    return mp_is(type, "NodePort") || mp_is(type, "LoadBalancer");
}

static bool allocates_node_ports(struct mp spec)
{
    return mp_is(mp_get(spec, "type"), "LoadBalancer")
               ? mp_bool(mp_get(spec, "allocateLoadBalancerNodePorts"), true)
               : has_node_ports(spec);
}

static bool is_reached_from_outside(struct mp spec)
{
    return has_node_ports(spec) || (has_address(spec) && !empty(mp_get(spec, "externalIPs")));
}

static bool has_health_port(struct mp spec)
{
    return mp_is(mp_get(spec, "type"), "LoadBalancer") &&
           mp_is(mp_get(spec, "externalTrafficPolicy"), "Local");
}

/* A Service that changes to type ExternalName loses its IP family fields, but changed ones are kept so that validation
 * sees them. (Admission fills in missing families.) An ExternalName Service never has an internalTrafficPolicy. Any
 * Service loses topologyKeys unless the stored spec already has them. */
static void adjust_families(struct service_update *u)
{
    static const char *const fields[] = {"ipFamilies", "ipFamilyPolicy"};
    for (unsigned i = 0; i < 2 && has_address(u->old) && !has_address(u->now); i++)
        if (same(mp_get(u->now, fields[i]), mp_get(u->old, fields[i]))) drop(u, fields[i]);
    struct mp policy = mp_get(u->now, "internalTrafficPolicy");
    bool is_valid = mp_is(policy, "Cluster") || mp_is(policy, "Local");
    if (!has_address(u->now) && (is_valid || has_address(u->old))) drop(u, "internalTrafficPolicy");
    if (empty(mp_get(u->old, "topologyKeys"))) drop(u, "topologyKeys");
}

/* ---- addresses */

static struct mp list_of(struct mp address, struct buf *own)
{
    if (empty(address)) return (struct mp){0};
    record_write(own, FIELD_ARRAY(NULL, FIELD_VALUE(NULL, address)));
    return mp_whole(own->data, own->len);
}

static void adjust_addresses(struct service_update *u)
{
    buf_auto struct buf old_own = BUF_INIT, now_own = BUF_INIT;
    struct mp ip = mp_get(u->now, "clusterIP"), ips = mp_get(u->now, "clusterIPs");
    struct mp old_ip = mp_get(u->old, "clusterIP"), old_ips = mp_get(u->old, "clusterIPs");
    bool same_ip = same(ip, old_ip), same_ips;
    if (empty(old_ips)) old_ips = list_of(old_ip, &old_own);
    same_ips = same(ips, old_ips);
    /* A client may know only clusterIP, so clusterIPs is kept or changed together with that field. */
    if (u->updates && same_ip && empty(ips))
        ips = old_ips;
    else if (!same_ip && same_ips)
        ips = list_of(ip, &now_own);
    if (has_address(u->old) && has_address(u->now)) {
        if (empty(ip)) ip = old_ip;
        if (empty(ips)) ips = old_ips;
    } else if (has_address(u->old) && same_ip && same(ips, old_ips)) {
        ip = ips = (struct mp){0};
    }
    if (!same(ip, mp_get(u->now, "clusterIP"))) put(u, "clusterIP", ip.raw);
    if (!same(ips, mp_get(u->now, "clusterIPs"))) put(u, "clusterIPs", ips.raw);
}

/* ---- node ports */

enum { PORT_BITS = 64, PORTS = 65536 };
struct port_set {
    uint64_t bits[PORTS / PORT_BITS];
};

static void port_set_of(struct mp ports, struct port_set *out)
{
    mp_each(it, ports) {
        int64_t port = mp_i64(mp_get(it.value, "nodePort"), 0);
        if (port > 0 && port < PORTS)
            out->bits[port / PORT_BITS] |= (uint64_t)1 << port % PORT_BITS;
    }
}

static bool port_set_has(const struct port_set *set, int64_t port)
{
    return port > 0 && port < PORTS && set->bits[port / PORT_BITS] >> port % PORT_BITS & 1;
}

static struct str name_of(struct mp port)
{
    struct str name = mp_str(mp_get(port, "name"));
    return name.p ? name : STR("");
}

/* Adds a copy of `port` to the list with the given nodePort, or without one if `node_port` is 0. */
static void add_port(struct record_list *list, struct mp port, int64_t node_port)
{
    record_list_add(list, RECORD(FIELD_OTHERS(port), OMIT_EMPTY(FIELD_INT("nodePort", node_port))));
}

/* A port without a nodePort inherits the one from the old port of the same name, unless the client has assigned that
 * number to another port. Without automatic allocation, omitting a nodePort is how a client releases it. */
static void keep_node_ports(struct service_update *u, struct mp ports)
{
    struct port_set used = {{0}};
    struct map old = {0};
    struct mp before = mp_get(u->old, "ports");
    record_list_auto struct record_list list = {0};
    bool kept = false;
    port_set_of(ports, &used);
    mp_each(it, before) {
        struct str name = name_of(it.value);
        int64_t port = mp_i64(mp_get(it.value, "nodePort"), 0);
        if (port > 0 && !port_set_has(&used, port))
            map_put(&old, name.p, name.n, (void *)(uintptr_t)port); // NOLINT(*-int-to-ptr)
    }
    mp_each(it, ports) {
        struct str name = name_of(it.value);
        int64_t port = mp_i64(mp_get(it.value, "nodePort"), 0);
        int64_t old_port = port ? 0 : (int64_t)(uintptr_t)map_get(&old, name.p, name.n);
        add_port(&list, it.value, old_port ? old_port : port);
        kept |= old_port != 0;
    }
    map_free(&old);
    if (kept) put(u, "ports", record_list_end(&list).raw);
}

/* Removes all node ports. If the client has set a new node port, none is removed, so that validation sees the new
 * one. */
static void drop_node_ports(struct service_update *u, struct mp ports)
{
    struct port_set before = {{0}};
    record_list_auto struct record_list list = {0};
    port_set_of(mp_get(u->old, "ports"), &before);
    mp_each(it, ports) {
        int64_t port = mp_i64(mp_get(it.value, "nodePort"), 0);
        if (port && !port_set_has(&before, port)) return;
        add_port(&list, it.value, 0);
    }
    put(u, "ports", record_list_end(&list).raw);
}

static void adjust_ports(struct service_update *u)
{
    struct mp ports = mp_get(u->now, "ports"), health = mp_get(u->old, "healthCheckNodePort");
    bool balanced = mp_is(mp_get(u->now, "type"), "LoadBalancer");
    bool was = has_node_ports(u->old), is = has_node_ports(u->now);
    if (was && allocates_node_ports(u->now) && ports.type == MP_ARRAY) keep_node_ports(u, ports);
    if (was && !is && ports.type == MP_ARRAY) drop_node_ports(u, ports);
    if (is_reached_from_outside(u->old) && !is_reached_from_outside(u->now))
        drop_inapplicable(u, "externalTrafficPolicy");
    if (has_health_port(u->old) && !has_health_port(u->now))
        drop_inapplicable(u, "healthCheckNodePort");
    if (has_health_port(u->old) && has_health_port(u->now) && mp_i64(health, 0) &&
        !mp_i64(mp_get(u->now, "healthCheckNodePort"), 0))
        put(u, "healthCheckNodePort", health.raw);
    if (!mp_is(mp_get(u->old, "type"), "LoadBalancer") || balanced) return;
    drop_inapplicable(u, "allocateLoadBalancerNodePorts");
    if (same(mp_get(u->now, "loadBalancerClass"), mp_get(u->old, "loadBalancerClass")))
        drop(u, "loadBalancerClass");
}

static uint32_t adjust_spec(struct mp spec, struct mp old, bool is_legacy, struct buf *patch)
{
    struct service_update u = {.now = spec,
                               .old = old,
                               .updates = old.type == MP_MAP,
                               .is_legacy = is_legacy,
                               .patch = patch};
    adjust_addresses(&u);
    adjust_families(&u);
    adjust_ports(&u);
    return u.pairs;
}

uint32_t adjust_service(struct mp spec, struct mp old, struct buf *patch)
{
    return adjust_spec(spec, old, false, patch);
}

uint32_t adjust_service_legacy(struct mp spec, struct mp old, struct buf *patch)
{
    return adjust_spec(spec, old, true, patch);
}

/* Tracks the protocol of each port on the proxies, which is determined by the oldest Gateway that uses the port. As
 * long as all listeners on a port use the same protocol, their age does not matter, and a change to one Gateway does
 * not affect the others. */
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"

/* The number of classes of a listener's claim to a port. Each class is a value of enum gateway_protocol. PORT_UNUSED
 * stands for a listener that does not get the port, because its protocol is unknown or its Gateway is rejected. */
enum { CLAIM_KINDS = PORT_HTTPS + 1 };

static int by_age(const void *a, const void *b)
{
    const struct ident *x = (*(const struct object *const *)a)->id;
    const struct ident *y = (*(const struct object *const *)b)->id;
    int order = (x->created_s > y->created_s) - (x->created_s < y->created_s);
    if (!order) order = strcmp(x->ns, y->ns);
    return order ? order : strcmp(x->name, y->name);
}

static struct str claim_key(int64_t key[2], int64_t port, unsigned kind)
{
    key[0] = port;
    key[1] = kind;
    return (struct str){(const char *)key, 2 * sizeof *key};
}

static unsigned count_claim_kinds(const struct gateway_controller *c, int64_t port)
{
    int64_t key[2];
    unsigned kinds = 0;
    for (unsigned kind = 0; kind < CLAIM_KINDS; kind++)
        kinds += tally_get(&c->port_claims, claim_key(key, port, kind)) > 0;
    return kinds;
}

/* Adds the Gateway's listeners (sign 1) or removes them (-1). Returns true if one of them shares its port
 * with a listener of another protocol, or with one that cannot be used. The oldest Gateway wins such a
 * conflict, so the table is then right only if the Gateways are added from oldest to newest. */
static bool claim_ports(struct gateway_controller *c, const struct object *gateway, int sign)
{
    int64_t key[2];
    struct mp spec = doc_path(gateway->body, "spec");
    if (!gateway_is_ours(c, gateway)) return false;
    bool refused = gateway_check(spec).reason, contested = false;
    mp_each(it, mp_get(spec, "listeners")) {
        int64_t port = mp_i64(mp_get(it.value, "port"), 0);
        unsigned kind = refused ? PORT_UNUSED : gateway_listener_protocol(it.value);
        contested |= count_claim_kinds(c, port) > 1;
        tally_add(&c->port_claims, claim_key(key, port, kind), sign);
        unsigned kinds = count_claim_kinds(c, port);
        contested |= kinds > 1;
        if (!kinds) gateway_ports_release(c->ports, port);
    }
    if (sign > 0 && !refused) gateway_ports_add(c->ports, spec);
    return contested;
}

void ports_read(struct gateway_controller *c)
{
    struct world *w = c->reconciler.world;
    const struct kind *kind = gateway_kind(GATEWAY_GATEWAY);
    size_t count = 0;
    const struct object **all = mem_alloc((world_count(w, kind) + 1) * sizeof(struct object *));
    for (struct actor *a = world_first(w, kind, NULL); a; a = world_next(a, NULL))
        all[count++] = a->object;
    qsort(all, count, sizeof(struct object *), by_age);
    gateway_ports_init(c->ports);
    tally_clear(&c->port_claims);
    for (size_t i = 0; i < count; i++) claim_ports(c, all[i], 1);
    mem_free(all);
    c->ports_known = true;
}

bool ports_follow(struct gateway_controller *c, const struct change *change)
{
    if (c->ports_known && change->before && claim_ports(c, change->before, -1))
        c->ports_known = false;
    if (c->ports_known && change->after && claim_ports(c, change->after, 1)) c->ports_known = false;
    return !c->ports_known;
}

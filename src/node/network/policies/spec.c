#include "node/network/policies/spec.h"

#include "base/mem.h"
#include "node/network/policies/groups.h"

#include <netinet/in.h>

static const char *const rule_names[DIRECTIONS] = {"ingress", "egress"};
static const char *const peer_names[DIRECTIONS] = {"from", "to"};
static const char *const type_names[DIRECTIONS] = {"Ingress", "Egress"};

static uint32_t item_count(struct mp list)
{
    return list.type == MP_ARRAY ? list.count : 0;
}

static bool is_there(struct mp v)
{
    return v.type != MP_END && v.type != MP_NIL;
}

static uint8_t protocol_of(struct mp name)
{
    if (mp_is(name, "UDP")) return IPPROTO_UDP;
    return mp_is(name, "SCTP") ? IPPROTO_SCTP : IPPROTO_TCP;
}

static struct policy_port read_port(struct mp port)
{
    struct mp number = mp_get(port, "port");
    struct policy_port p = {.protocol = protocol_of(mp_get(port, "protocol"))};
    if (number.type == MP_STR) p.name = istr_get(number.s);
    if (number.type != MP_INT) return p;
    p.first = (uint16_t)number.i;
    p.last = (uint16_t)mp_i64(mp_get(port, "endPort"), number.i);
    return p;
}

static bool read_block(struct mp block, struct policy_peer *p)
{
    struct mp except = mp_get(block, "except");
    if (!ip_range_parse(mp_str(mp_get(block, "cidr")), &p->range)) return false;
    p->except = mem_zalloc((item_count(except) + 1) * sizeof *p->except);
    mp_each(it, except)
        if (ip_range_parse(mp_str(it.value), &p->except[p->except_count])) p->except_count++;
    return true;
}

static bool read_peer(struct str ns, struct mp peer, struct policy_peer *p)
{
    struct mp block = mp_get(peer, "ipBlock");
    struct mp namespaces = mp_get(peer, "namespaceSelector"), pods = mp_get(peer, "podSelector");
    struct buf key = BUF_INIT;
    *p = (struct policy_peer){0};
    if (is_there(block)) return read_block(block, p);
    /* This is a type of peer from a newer API version. */
    if (!is_there(namespaces) && !is_there(pods)) return false;
    group_key_pods(ns, namespaces, pods, &key);
    p->key.n = key.len;
    p->key.p = buf_detach(&key);
    return true;
}

static void join_keys(struct policy_rule *r)
{
    struct buf pods = BUF_INIT, ports = BUF_INIT;
    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].key.n) buf_append(&pods, r->peers[i].key.p, r->peers[i].key.n);
    for (unsigned i = 0; i < r->port_count; i++)
        if (r->ports[i].name) group_key_port(r->ports[i].name, r->ports[i].protocol, &ports);
    r->pods_key = buf_str(&pods);
    r->ports_key = buf_str(&ports);
}

/* Returns false if the rule must be discarded. Unreadable peers and ports allow nothing, but must not leave behind an
 * empty list, which would allow every peer or port. */
static bool read_rule(struct str ns, struct mp rule, enum policy_direction d, struct policy_rule *r)
{
    struct mp peers = mp_get(rule, peer_names[d]), ports = mp_get(rule, "ports");
    *r = (struct policy_rule){.peers = mem_zalloc((item_count(peers) + 1) * sizeof *r->peers),
                              .ports = mem_zalloc((item_count(ports) + 1) * sizeof *r->ports)};
    mp_each(it, peers)
        if (read_peer(ns, it.value, &r->peers[r->peer_count])) r->peer_count++;
    mp_each(it, ports) r->ports[r->port_count++] = read_port(it.value);
    join_keys(r);
    return r->peer_count || !item_count(peers);
}

static void rule_free(struct policy_rule *r)
{
    for (unsigned i = 0; i < r->peer_count; i++) {
        mem_free((char *)r->peers[i].key.p);
        mem_free(r->peers[i].except);
    }
    mem_free((char *)r->pods_key.p);
    mem_free((char *)r->ports_key.p);
    mem_free(r->peers);
    mem_free(r->ports);
}

static bool isolates(struct mp spec, enum policy_direction d)
{
    struct mp types = mp_get(spec, "policyTypes");
    if (!item_count(types)) return d == INGRESS || item_count(mp_get(spec, "egress"));
    return mp_list_has(types, str_of(type_names[d]));
}

struct policy_spec *policy_spec_new(struct str ns, struct mp spec)
{
    struct policy_spec *s = mem_new(struct policy_spec);
    struct error err;
    struct mp pods = mp_get(spec, "podSelector");
    if (is_there(pods) && selector_from_doc(pods, &s->pods, &err)) s->pods = NULL;
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        struct mp rules = mp_get(spec, rule_names[d]);
        s->isolates[d] = isolates(spec, d);
        s->rules[d] = mem_zalloc((item_count(rules) + 1) * sizeof *s->rules[d]);
        mp_each(it, rules) {
            struct policy_rule *r = &s->rules[d][s->rule_counts[d]];
            if (read_rule(ns, it.value, d, r))
                s->rule_counts[d]++;
            else
                rule_free(r);
        }
    }
    return s;
}

void policy_spec_free(struct policy_spec *s)
{
    if (!s) return;
    selector_free(s->pods);
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        for (unsigned i = 0; i < s->rule_counts[d]; i++) rule_free(&s->rules[d][i]);
        mem_free(s->rules[d]);
    }
    mem_free(s);
}

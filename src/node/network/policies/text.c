#include "node/network/policies/text.h"

#include "base/mem.h"
#include "node/network/policies/spans.h"

#include <netinet/in.h>
#include <stdio.h>

/* A rule with up to this many combinations of peer and port gets one line for each combination instead of using sets.
 * The more sets a table has, the longer the kernel takes to add each one. */
enum { PAIRS_MAX = 16 };

static const struct family {
    uint8_t ip_size;
    const char *ip, *type, *number;
} families[2] = {{.ip_size = 4, .ip = "ip", .type = "ipv4_addr", .number = "4"},
                 {.ip_size = 16, .ip = "ip6", .type = "ipv6_addr", .number = "6"}};

static const struct {
    uint8_t number;
    const char *match;
} protocols[3] = {{.number = IPPROTO_TCP, .match = "meta l4proto tcp th dport"},
                  {.number = IPPROTO_UDP, .match = "meta l4proto udp th dport"},
                  {.number = IPPROTO_SCTP, .match = "meta l4proto sctp th dport"}};

/* The address field that holds the peer. */
static const char *const side[DIRECTIONS] = {"saddr", "daddr"};

/* Each direction has its own base chain, because `accept` ends the processing of only one base chain. */
static void put_hook(const char *name, int priority, const char *own_side, struct buf *out)
{
    buf_printf(
        out,
        "  chain %s { type filter hook forward priority %d;\n"
        "    ct state established,related accept\n"
        /* Pods on a plugin's bridge must find each other. No routed packet has this hop limit. */
        "    ip6 hoplimit 255 icmpv6 type 135-136 accept\n"
        "    ip saddr . ip daddr @self4 accept\n"
        "    ip6 saddr . ip6 daddr @self6 accept\n"
        "    ip %s vmap @%s4\n"
        "    ip6 %s vmap @%s6\n"
        "  }\n",
        name, priority, own_side, name, own_side, name);
}

void policy_text_table(const char *table, struct buf *out)
{
    buf_printf(out, "table inet %s { flags dormant;\n", table);
    for (int i = 0; i < 2; i++) {
        const struct family *f = &families[i];
        buf_printf(out, "  set self%s { type %s . %s; }\n", f->number, f->type, f->type);
        buf_printf(out, "  map ingress%s { type %s : verdict; }\n", f->number, f->type);
        buf_printf(out, "  map egress%s { type %s : verdict; }\n", f->number, f->type);
    }
    put_hook("egress", 0, "saddr", out);
    put_hook("ingress", 1, "daddr", out);
    buf_puts(out, "  chain " POLICY_DENY_CHAIN " {\n    drop\n  }\n}\n");
}

/* --- sets and chains --- */

void policy_set_name(unsigned generation, const struct group *g, bool six, char out[NFT_NAME_MAX])
{
    snprintf(out, NFT_NAME_MAX, "n%u-g%u-%c", generation, g->id, six ? '6' : '4');
}

void policy_chain_name(unsigned generation, enum policy_direction d, unsigned number,
                       char out[NFT_NAME_MAX])
{
    snprintf(out, NFT_NAME_MAX, "n%u-d%d-%u", generation, d, number);
}

static void rules_chain_name(const struct policy_text *t, const struct policy_spec *spec,
                             enum policy_direction d, char out[NFT_NAME_MAX])
{
    snprintf(out, NFT_NAME_MAX, "n%u-p%u-%d", t->generation, spec->number, d);
}

void policy_text_group(const struct policy_text *t, const struct group *g)
{
    char name[NFT_NAME_MAX];
    for (int six = 0; six < 2; six++) {
        policy_set_name(t->generation, g, six, name);
        buf_printf(t->out, "add set inet %s %s { type %s%s; }\n", t->table, name,
                   families[six].type, g->is_port ? " . inet_proto . inet_service" : "");
        buf_printf(t->removal, "delete set inet %s %s\n", t->table, name);
    }
}

static void put_chain(const struct policy_text *t, const char *name)
{
    buf_printf(t->out, "add chain inet %s %s\n", t->table, name);
    buf_printf(t->removal, "delete chain inet %s %s\n", t->table, name);
}

void policy_text_policy(const struct policy_text *t, const struct policy_spec *spec)
{
    char name[NFT_NAME_MAX];
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        rules_chain_name(t, spec, d, name);
        if (spec->isolates[d]) put_chain(t, name);
    }
}

void policy_text_chain(const struct policy_text *t, enum policy_direction d,
                       const struct isolation_chain *c)
{
    char name[NFT_NAME_MAX], target[NFT_NAME_MAX];
    policy_chain_name(t->generation, d, c->number, name);
    put_chain(t, name);
    for (unsigned i = 0; i < c->count; i++) {
        rules_chain_name(t, c->specs[i], d, target);
        buf_printf(t->out, "add rule inet %s %s jump %s\n", t->table, name, target);
    }
    buf_printf(t->out, "add rule inet %s %s drop\n", t->table, name);
}

/* One rule is built from two lists of conditions, with one condition on each line. A packet must meet one condition for
 * its peer and one for its port. */

static void put_spans(const char *match, const struct spans *spans, bool as_set, struct buf *out)
{
    as_set = as_set && spans->count > 1;
    for (size_t i = 0; i < spans->count; i++) {
        if (!i || !as_set) buf_printf(out, "%s %s", match, as_set ? "{ " : "");
        span_write(&spans->items[i], out);
        buf_puts(out, !as_set ? " \n" : i + 1 < spans->count ? ", " : " } \n");
    }
}

static void put_group(const struct policy_text *t, const char *match, struct str key, bool six,
                      struct buf *out)
{
    const struct group *g = key.n ? map_get(&t->groups->by_key, key.p, key.n) : NULL;
    char name[NFT_NAME_MAX];
    if (!g) return;
    policy_set_name(t->generation, g, six, name);
    buf_printf(out, "%s @%s \n", match, name);
}

static void put_pairs(const struct policy_text *t, const char *chain, const struct buf *peers,
                      const struct buf *ports)
{
    struct str peer, port;
    for (struct str a = buf_str(peers); a.n && str_split(&a, '\n', &peer);)
        for (struct str b = buf_str(ports); b.n && str_split(&b, '\n', &port);)
            buf_printf(t->out, "add rule inet %s %s %.*s%.*saccept\n", t->table, chain,
                       STR_ARGS(peer), STR_ARGS(port));
}

static void put_rule(const struct policy_text *t, const char *chain, enum policy_direction d,
                     const struct policy_rule *r)
{
    struct spans blocks[2], numbers[COUNT_OF(protocols)];
    struct buf buf_auto numbered = BUF_INIT, everybody = BUF_INIT;
    size_t peer_count = 1, port_count = 0;
    for (unsigned i = 0; i < 2; i++) {
        blocks[i] = spans_of_blocks(r, families[i].ip_size);
        peer_count += blocks[i].count;
    }
    for (unsigned i = 0; i < COUNT_OF(protocols); i++) {
        numbers[i] = spans_of_ports(r, protocols[i].number);
        port_count += numbers[i].count;
    }
    bool as_set = peer_count * (port_count ? port_count : 1) > PAIRS_MAX;
    for (unsigned i = 0; i < COUNT_OF(protocols); i++) {
        put_spans(protocols[i].match, &numbers[i], as_set, &numbered);
        mem_free(numbers[i].items);
    }
    if (!r->port_count) buf_putc(&numbered, '\n');
    if (!r->peer_count) buf_putc(&everybody, '\n');
    put_pairs(t, chain, &everybody, &numbered);
    for (unsigned six = 0; six < 2; six++) {
        struct buf buf_auto peers = BUF_INIT, named = BUF_INIT;
        char address[16], place[48];
        snprintf(address, sizeof address, "%s %s", families[six].ip, side[d]);
        snprintf(place, sizeof place, "%s daddr . meta l4proto . th dport", families[six].ip);
        put_group(t, address, r->pods_key, six, &peers);
        put_spans(address, &blocks[six], as_set, &peers);
        put_group(t, place, r->ports_key, six, &named);
        put_pairs(t, chain, &peers, &numbered);
        put_pairs(t, chain, r->peer_count ? &peers : &everybody, &named);
        mem_free(blocks[six].items);
    }
}

void policy_text_rules(const struct policy_text *t, const struct policy_spec *spec)
{
    char chain[NFT_NAME_MAX];
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        rules_chain_name(t, spec, d, chain);
        for (unsigned i = 0; spec->isolates[d] && i < spec->rule_counts[d]; i++)
            put_rule(t, chain, d, &spec->rules[d][i]);
    }
}

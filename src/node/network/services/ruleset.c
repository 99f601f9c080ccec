#include "node/network/services/ruleset.h"

#include "base/mem.h"

enum ruleset_state { RULESET_UNKNOWN, RULESET_WANTED, RULESET_WRITTEN, RULESET_RULED };

const struct nft_set service_sets[2 * SERVICE_SETS_COUNT] = {
#define X(id, name, form) {name "4", form}, {name "6", form},
    SERVICE_SETS(X)
#undef X
};

/* In these templates, $F is 4 or 6, $ip is the family's keyword in rules, and $addr is its address type. We use two
 * bits of the packet mark: 0x1000 means that the packet comes from a pod of a node on this machine, and 0x4000 requests
 * masquerading. */
static const char common_text[] =
    "  chain refuse {\n"
    /* ICMP errors are limited to a few per second, so TCP is rejected with a reset. Such a reset never reaches a local
     * process, so local connections are redirected to port 1, where nothing listens. */
    "    fib saddr type != local meta l4proto tcp reject with tcp reset\n"
    "    meta l4proto tcp redirect to :1\n"
    "    reject with icmpx type port-unreachable\n"
    "  }\n";

static const char sets_text[] =
    "  set own$F { type $addr; flags interval; }\n"
    "  set pods$F { type $addr; flags interval; }\n"
    "  set self$F { type $addr . $addr; }\n"
    "  set cluster-ips$F { type $addr; }\n"
    "  set guarded$F { type $addr . inet_proto . inet_service; }\n"
    "  set admitted$F { type $addr . $addr . inet_proto . inet_service; flags interval; }\n"
    "  map inside$F { type $addr . inet_proto . inet_service : verdict; }\n"
    "  map outside$F { type $addr . inet_proto . inet_service : verdict; }\n"
    "  map inside-new$F { type $addr . inet_proto . inet_service : verdict; }\n"
    "  map outside-new$F { type $addr . inet_proto . inet_service : verdict; }\n"
    "  map keep$F { type $addr . inet_proto . inet_service : verdict; }\n"
    /* nft 1.0.6 accepts a plain number in a key only with `typeof`, which in turn works for only one protocol, so each
     * protocol has its own map. */
    "  map tcp$F { typeof $ip daddr . tcp dport . numgen random mod 2 : $ip daddr . tcp dport; }\n"
    "  map udp$F { typeof $ip daddr . udp dport . numgen random mod 2 : $ip daddr . udp dport; }\n"
    "  map sctp$F { typeof $ip daddr . sctp dport . numgen random mod 2 :"
    " $ip daddr . sctp dport; }\n"
    "  map last$F { type $addr . $addr . inet_proto . inet_service : $addr . inet_service;"
    " flags dynamic,timeout; size 65535; }\n";

static const char chains_text[] =
    "  chain first$F {\n"
    "    dnat $ip addr . port to $ip daddr . tcp dport . numgen random mod 1 map @tcp$F\n"
    "    dnat $ip addr . port to $ip daddr . udp dport . numgen random mod 1 map @udp$F\n"
    "    dnat $ip addr . port to $ip daddr . sctp dport . numgen random mod 1 map @sctp$F\n"
    "  }\n"
    "  chain first-outside$F {\n"
    "    dnat $ip addr . port to $ip daddr . tcp dport . numgen random mod 1 offset 65536"
    " map @tcp$F\n"
    "    dnat $ip addr . port to $ip daddr . udp dport . numgen random mod 1 offset 65536"
    " map @udp$F\n"
    "    dnat $ip addr . port to $ip daddr . sctp dport . numgen random mod 1 offset 65536"
    " map @sctp$F\n"
    "  }\n"
    "  chain sticky$F {\n"
    "$M"
    "    dnat $ip addr . port to $ip saddr . $ip daddr . meta l4proto . th dport map @last$F\n"
    "    $ip daddr . meta l4proto . th dport vmap @inside-new$F\n"
    "  }\n"
    "  chain sticky-outside$F {\n"
    "    dnat $ip addr . port to $ip saddr . $ip daddr . meta l4proto . th dport map @last$F\n"
    "    $ip daddr . meta l4proto . th dport vmap @outside-new$F\n"
    "  }\n"
    "  chain services$F {\n"
    "    meta mark and 0x1000 != 0 $ip saddr != @own$F $ip daddr @cluster-ips$F return\n"
    /* The range lookup uses `ct protocol`. With `meta l4proto` in a range key, nft 1.0.6 emits a byte swap of a single
     * byte, which newer kernels reject. */
    "    $ip daddr . meta l4proto . th dport @guarded$F"
    " $ip saddr . $ip daddr . ct protocol . th dport != @admitted$F drop\n"
    "    $ip saddr != @pods$F fib saddr type != local"
    " $ip daddr . meta l4proto . th dport vmap @outside$F\n"
    "    $ip daddr . meta l4proto . th dport vmap @inside$F\n"
    "    $ip daddr @cluster-ips$F goto refuse\n"
    "  }\n"
    "  chain kept$F {\n"
    "    meta l4proto tcp ct original $ip daddr . meta l4proto . ct original proto-dst"
    " vmap @keep$F\n"
    "    meta l4proto udp ct original $ip daddr . meta l4proto . ct original proto-dst"
    " vmap @keep$F\n"
    "    meta l4proto sctp ct original $ip daddr . meta l4proto . ct original proto-dst"
    " vmap @keep$F\n"
    "  }\n";

static const char hooks_text[] =
    "  chain claim { type nat hook prerouting priority -110;\n"
    "    ip saddr @own4 meta mark set meta mark or 0x1000\n"
    "    ip6 saddr @own6 meta mark set meta mark or 0x1000\n"
    "  }\n"
    "  chain prerouting { type nat hook prerouting priority -100;\n"
    "    meta nfproto ipv4 goto services4\n"
    "    meta nfproto ipv6 goto services6\n"
    "  }\n"
    "  chain output { type nat hook output priority -100;\n"
    "    meta nfproto ipv4 goto services4\n"
    "    meta nfproto ipv6 goto services6\n"
    "  }\n"
    "  chain kept {\n"
    "    meta nfproto ipv4 goto kept4\n"
    "    meta nfproto ipv6 goto kept6\n"
    "  }\n"
    "  chain input { type nat hook input priority 90;\n"
    "    ct status dnat jump kept\n"
    "  }\n"
    /* This chain must run before any table masquerades, because masquerading ends the packet's traversal of the NAT
     * chains at this hook. */
    "  chain before-postrouting { type nat hook postrouting priority 90;\n"
    "    ct status dnat jump kept\n"
    "  }\n"
    "  chain postrouting { type nat hook postrouting priority 100;\n"
    "    meta mark and 0x4000 != 0 meta mark set meta mark and 0xffffbfff"
    " masquerade fully-random\n"
    "    ct status dnat ip saddr . ip daddr @self4 masquerade fully-random\n"
    "    ct status dnat ip6 saddr . ip6 daddr @self6 masquerade fully-random\n"
    "    ip saddr @own4 ip daddr != @pods4 masquerade fully-random\n"
    "    ip6 saddr @own6 ip6 daddr != @pods6 masquerade fully-random\n"
    "  }\n";

/* $N is the number of endpoints. A transaction may shorten the list after a packet has entered one of these chains. The
 * chosen slot may then be gone, so the chains fall back to slot 0. */
static const char count_text[] =
    "  chain inside$F-$N {\n"
    "$M"
    "    dnat $ip addr . port to $ip daddr . tcp dport . numgen random mod $N map @tcp$F\n"
    "    dnat $ip addr . port to $ip daddr . udp dport . numgen random mod $N map @udp$F\n"
    "    dnat $ip addr . port to $ip daddr . sctp dport . numgen random mod $N map @sctp$F\n"
    "    goto first$F\n"
    "  }\n"
    "  chain outside$F-$N {\n"
    "    dnat $ip addr . port to $ip daddr . tcp dport . numgen random mod $N offset 65536"
    " map @tcp$F\n"
    "    dnat $ip addr . port to $ip daddr . udp dport . numgen random mod $N offset 65536"
    " map @udp$F\n"
    "    dnat $ip addr . port to $ip daddr . sctp dport . numgen random mod $N offset 65536"
    " map @sctp$F\n"
    "    goto first-outside$F\n"
    "  }\n";

/* $N is the affinity timeout in seconds. nft_remember adds the chain's only rule. */
static const char time_text[] = "  chain keep$F-$N { }\n";

/* $M stands for one of these texts, which request masquerading unless the client is one of this node's pods. With a
 * plugin, their addresses are unknown, but only they and the node itself send packets for cluster IPs to this node. */
static const char masquerade_text[] = "    $ip saddr != @own$F meta mark set meta mark or 0x4000\n";
static const char plugin_masquerade_text[] =
    "    $ip daddr != @cluster-ips$F meta mark set meta mark or 0x4000\n"
    "    fib saddr type local meta mark set meta mark or 0x4000\n";

static void text_write(const struct ruleset *f, const char *text, bool six, unsigned n,
                       struct buf *out)
{
    const char *at;
    while ((at = strchr(text, '$'))) {
        buf_append(out, text, (size_t)(at - text));
        text = at + 2;
        if (at[1] == 'F') buf_putc(out, six ? '6' : '4');
        if (at[1] == 'M')
            text_write(f, f->has_plugin ? plugin_masquerade_text : masquerade_text, six, n, out);
        if (at[1] == 'N') buf_put_uint(out, n);
        if (at[1] == 'i') buf_puts(out, six ? "ip6" : "ip"), text = at + strlen("$ip");
        if (at[1] == 'a') {
            buf_puts(out, six ? "ipv6_addr" : "ipv4_addr");
            text = at + strlen("$addr");
        }
    }
    buf_puts(out, text);
}

static void both_write(const struct ruleset *f, const char *text, unsigned n, struct buf *out)
{
    text_write(f, text, false, n, out);
    text_write(f, text, true, n, out);
}

void ruleset_want_count(struct ruleset *f, unsigned count)
{
    uint8_t *state = &f->blocks[(count - 1) / RULESET_BLOCK];
    if (*state != RULESET_UNKNOWN) return;
    *state = RULESET_WANTED;
    f->incomplete = true;
}

void ruleset_want_time(struct ruleset *f, uint32_t s)
{
    for (unsigned i = 0; i < f->time_count; i++)
        if (f->times[i].s == s) return;
    mem_grow(f->times, f->time_count, f->time_cap, 4);
    f->times[f->time_count++] = (struct ruleset_time){s, RULESET_WANTED};
    f->incomplete = true;
}

static void wanted_write(struct ruleset *f, struct buf *out)
{
    for (unsigned b = 0; b < RULESET_BLOCKS; b++) {
        if (f->blocks[b] != RULESET_WANTED) continue;
        for (unsigned i = 1; i <= RULESET_BLOCK; i++)
            both_write(f, count_text, b * RULESET_BLOCK + i, out);
        f->blocks[b] = RULESET_WRITTEN;
    }
    for (unsigned i = 0; i < f->time_count; i++) {
        if (f->times[i].state != RULESET_WANTED) continue;
        both_write(f, time_text, f->times[i].s, out);
        f->times[i].state = RULESET_WRITTEN;
    }
    f->incomplete = false;
}

static void want_all_again(struct ruleset *f)
{
    for (unsigned b = 0; b < RULESET_BLOCKS; b++)
        if (f->blocks[b]) f->blocks[b] = RULESET_WANTED;
    for (unsigned i = 0; i < f->time_count; i++) f->times[i].state = RULESET_WANTED;
}

void ruleset_write(struct ruleset *f, const char *table, struct buf *out)
{
    enum { USUAL_TIME_S = 10800 };
    ruleset_want_count(f, 1);
    ruleset_want_time(f, USUAL_TIME_S);
    buf_printf(out, "table inet %s {\n  flags dormant;\n", table);
    buf_puts(out, common_text);
    both_write(f, sets_text, 0, out);
    both_write(f, chains_text, 0, out);
    buf_puts(out, hooks_text);
    want_all_again(f);
    wanted_write(f, out);
    buf_puts(out, "}\n");
}

void ruleset_write_more(struct ruleset *f, const char *table, struct buf *out)
{
    buf_printf(out, "table inet %s {\n", table);
    wanted_write(f, out);
    buf_puts(out, "}\n");
}

uint32_t ruleset_next_time(struct ruleset *f)
{
    for (unsigned i = 0; i < f->time_count; i++) {
        if (f->times[i].state != RULESET_WRITTEN) continue;
        f->times[i].state = RULESET_RULED;
        return f->times[i].s;
    }
    return 0;
}

void ruleset_free(struct ruleset *f)
{
    mem_free(f->times);
    *f = (struct ruleset){0};
}

#include "node/network/host_ports.h"

#include "node/network/netfilter/nft.h"
#include "proto/object/pod.h"

/* Appends the definition of the table. Its DNAT chains run before those of other programs, which use priority -100. A
 * pod that connects to its own host port needs a different source address, so such connections are masqueraded. */
static void table_write(const char *device, struct buf *out)
{
    buf_printf(out, "table inet %s-ports\nflush table inet %s-ports\ntable inet %s-ports {\n",
               device, device, device);
    for (int six = 0; six < 2; six++) {
        const char *type = six ? "ipv6_addr" : "ipv4_addr";
        buf_printf(out,
                   "  map ports%c { type %s . inet_proto . inet_service : %s . inet_service; }\n"
                   "  set self%c { type %s . %s; }\n",
                   six ? '6' : '4', type, type, six ? '6' : '4', type, type);
    }
    static const char *const hooks[] = {"prerouting", "output"};
    for (unsigned i = 0; i < 2; i++)
        buf_printf(
            out,
            "  chain %s { type nat hook %s priority -105;\n"
            "    dnat ip addr . port to ip daddr . meta l4proto . th dport map @ports4\n"
            "    dnat ip6 addr . port to ip6 daddr . meta l4proto . th dport map @ports6\n  }\n",
            hooks[i], hooks[i]);
    buf_puts(out, "  chain postrouting { type nat hook postrouting priority 95;\n"
                  "    ct status dnat ip saddr . ip daddr @self4 masquerade\n"
                  "    ct status dnat ip6 saddr . ip6 daddr @self6 masquerade\n  }\n}\n");
}

/* --- the ports --- */

struct port_writer {
    const struct host_ports_pod *pod;
    bool add;
    struct buf *out;
};

static bool is_for_all_addresses(struct mp port)
{
    struct str ip = mp_str(mp_get(port, "hostIP"));
    return !ip.n || str_is(ip, "0.0.0.0") || str_is(ip, "::");
}

static void element_write(const struct port_writer *w, struct mp port, struct ip node,
                          struct ip pod)
{
    struct mp protocol = mp_get(port, "protocol");
    char at[IP_TEXT], to[IP_TEXT];
    buf_printf(w->out, "%s element inet %s-ports ports%c { %s . %s . %u", w->add ? "add" : "delete",
               w->pod->device, node.size == 4 ? '4' : '6', ip_text(node, at),
               mp_is(protocol, "UDP")    ? "udp"
               : mp_is(protocol, "SCTP") ? "sctp"
                                         : "tcp",
               (unsigned)mp_i64(mp_get(port, "hostPort"), 0));
    if (w->add)
        buf_printf(w->out, " : %s . %u", ip_text(pod, to),
                   (unsigned)mp_i64(mp_get(port, "containerPort"), 0));
    buf_puts(w->out, " }\n");
}

static void ports_write(const struct port_writer *w, struct mp container)
{
    const struct host_ports_pod *p = w->pod;
    for (struct mp_iter it = mp_items(mp_get(container, "ports")); mp_iter_next(&it);) {
        if (mp_i64(mp_get(it.value, "hostPort"), 0) <= 0 || !is_for_all_addresses(it.value))
            continue;
        for (unsigned i = 0; i < p->range_count; i++)
            for (unsigned k = 0; k < 2; k++)
                if (p->ips[k].size == p->ranges[i].first.size)
                    element_write(w, it.value, ip_range_at(p->ranges[i], 1), p->ips[k]);
    }
}

void node_host_ports_write(const struct host_ports_pod *pod, bool add, struct buf *out)
{
    const struct port_writer w = {pod, add, out};
    if (mp_bool(mp_get(pod->spec, "hostNetwork"), false)) return;
    for (struct mp_iter it = mp_items(mp_get(pod->spec, "containers")); mp_iter_next(&it);)
        ports_write(&w, it.value);
    for (struct mp_iter it = mp_items(mp_get(pod->spec, "initContainers")); mp_iter_next(&it);)
        if (container_is_sidecar(it.value)) ports_write(&w, it.value);
}

/* --- the kernel --- */

void node_host_ports_close(const struct host_ports_pod *pod)
{
    struct buf buf_auto text = BUF_INIT;
    struct str rest, line;
    node_host_ports_write(pod, false, &text);
    rest = buf_str(&text);
    while (rest.n && str_split(&rest, '\n', &line)) {
        /* Run each deletion separately, because some elements may not exist. */
        struct buf buf_auto one = BUF_INIT;
        buf_append(&one, line.p, line.n);
        if (one.len) (void)nft_run(&one, NULL);
    }
}

int node_host_ports_open(const struct host_ports_pod *pod, struct error *err)
{
    struct buf buf_auto text = BUF_INIT, ports = BUF_INIT;
    char ip[IP_TEXT];
    node_host_ports_write(pod, true, &ports);
    if (!ports.len) return 0;
    /* Remove any rules that an earlier pod left behind while the agent was down. */
    node_host_ports_close(pod);
    table_write(pod->device, &text);
    for (unsigned k = 0; k < 2 && pod->ips[k].size; k++) {
        ip_text(pod->ips[k], ip);
        buf_printf(&text, "add element inet %s-ports self%c { %s . %s }\n", pod->device,
                   pod->ips[k].size == 4 ? '4' : '6', ip, ip);
    }
    buf_append(&text, ports.data, ports.len);
    return nft_run(&text, err);
}

void node_host_ports_remove(const char *device)
{
    struct buf buf_auto text = BUF_INIT;
    buf_printf(&text, "table inet %s-ports\ndelete table inet %s-ports\n", device, device);
    (void)nft_run(&text, NULL);
}

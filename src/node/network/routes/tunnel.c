#include "node/network/routes/tunnel.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/interface.h"
#include "node/host/pod_network/pod_device.h"

#include <ifaddrs.h>
#include <inttypes.h>

/* The bytes of VXLAN overhead over IPv4 and over IPv6. */
enum { WRAPPING_4 = 50, WRAPPING_6 = 70 };
enum { USUAL_MTU = 1500 };

size_t own_links(struct own_link **out)
{
    struct ifaddrs *all = NULL;
    size_t count = 0, cap = 0;
    struct own_link *links = NULL;
    if (getifaddrs(&all) < 0) return 0;
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        struct own_link link = {.ip = ip_of_socket(i->ifa_addr)};
        if (!link.ip.size) continue;
        link.network = ip_range_around(link.ip, ip_mask_bits(ip_of_socket(i->ifa_netmask)));
        mem_grow(links, count, cap, 8);
        links[count++] = link;
    }
    freeifaddrs(all);
    *out = links;
    return count;
}

/* --- the device --- */

static bool is_there(const char *name, const char *address, unsigned mtu)
{
    struct buf buf_auto text = BUF_INIT;
    mem_auto char *local = mem_printf(" local %s ", address), *size = mem_printf(" mtu %u ", mtu);
    return exec_run(EXEC("ip", "-d", "link", "show", "dev", name), NULL, &text, NULL) == 0 &&
           text.len && strstr(text.data, local) && strstr(text.data, size);
}

static int device_make(const struct network_self *self, const char *name, struct error *err)
{
    struct buf buf_auto commands = BUF_INIT;
    struct interface interface = {.mtu = USUAL_MTU};
    char address[IP_TEXT], first[IP_TEXT];
    uint32_t number = pod_route_metric(self->ranges[0]);
    ip_text(self->ips[0], address);
    (void)interface_find(self->ips[0], &interface);
    if (self->mtu && self->mtu < interface.mtu) interface.mtu = self->mtu;
    unsigned mtu = interface.mtu - (self->ips[0].size == 4 ? WRAPPING_4 : WRAPPING_6);
    if (is_there(name, address, mtu)) return 0;
    if (if_nametoindex(name)) (void)exec_run(EXEC("ip", "link", "del", name), NULL, NULL, NULL);
    buf_printf(&commands,
               "link add %s address 02:4c:%02x:%02x:%02x:%02x mtu %u type vxlan id %u dstport %d "
               "local %s nolearning\n",
               name, number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255, mtu,
               tunnel_number(number), VXLAN_PORT, address);
    for (unsigned i = 0; i < 2 && self->ranges[i].first.size; i++)
        buf_printf(&commands, "addr replace %s/%d dev %s%s\n",
                   ip_text(self->ranges[i].first, first), 8 * self->ranges[i].first.size, name,
                   self->ranges[i].first.size == 16 ? " nodad" : "");
    buf_printf(&commands, "link set %s up\n", name);
    const struct exec_options options = {.input = commands.data, .input_len = commands.len};
    int rc = exec_run(EXEC("ip", "-batch", "-"), &options, NULL, err);
    return rc < 0 ? error_wrap(err, rc, "the VXLAN device %s", name) : 0;
}

/* --- the rules --- */

static void put_senders(const struct peer_routes *routes, uint8_t size, struct buf *out)
{
    struct map seen = {0};
    char text[IP_TEXT];
    for (size_t i = 0; i < routes->count; i++) {
        struct peer_route *r = &routes->items[i];
        if (!r->tunnel || r->address.size != size) continue;
        if (map_put(&seen, &r->address, sizeof r->address, r)) continue;
        buf_printf(out, "%s%s", seen.count > 1 ? ", " : "", ip_text(r->address, text));
    }
    map_free(&seen);
}

/* "@th,96,24" matches the VNI, which follows the 8-byte UDP header and 4 bytes of flags. */
void tunnel_rules(const struct network_self *self, const struct peer_routes *routes,
                  struct buf *out)
{
    bool four = self->ips[0].size == 4;
    char name[16];
    tunnel_name(self, name);
    buf_printf(out, "table inet %s\ndelete table inet %s\n", name, name);
    buf_printf(out, "table inet %s {\n  set nodes { type %s; elements = { ", name,
               four ? "ipv4_addr" : "ipv6_addr");
    put_senders(routes, self->ips[0].size, out);
    buf_printf(out,
               " } }\n  chain senders { type filter hook input priority filter;\n"
               "    udp dport %d @th,96,24 %" PRIu32 " %s saddr != @nodes drop\n  }\n"
               "  chain sizes { type filter hook forward priority mangle;\n"
               "    oifname \"%s\" tcp flags syn tcp option maxseg size set rt mtu\n  }\n}\n",
               VXLAN_PORT, tunnel_number(pod_route_metric(self->ranges[0])), four ? "ip" : "ip6",
               name);
}

static int rules_load(const struct network_self *self, const struct peer_routes *routes,
                      struct error *err)
{
    struct buf buf_auto rules = BUF_INIT;
    tunnel_rules(self, routes, &rules);
    const struct exec_options options = {.input = rules.data, .input_len = rules.len};
    return exec_run(EXEC("nft", "-f", "-"), &options, NULL, err);
}

int tunnel_prepare(const struct network_self *self, const struct peer_routes *routes,
                   struct error *err)
{
    char name[16];
    tunnel_name(self, name);
    if (!peers_need_tunnel(routes)) {
        if (if_nametoindex(name)) tunnel_remove(self);
        return 0;
    }
    int rc = rules_load(self, routes, err);
    return rc < 0 ? rc : device_make(self, name, err);
}

void tunnel_remove(const struct network_self *self)
{
    char name[16];
    tunnel_name(self, name);
    if (if_nametoindex(name)) (void)exec_run(EXEC("ip", "link", "del", name), NULL, NULL, NULL);
    (void)exec_run(EXEC("nft", "delete", "table", "inet", name), NULL, NULL, NULL);
}

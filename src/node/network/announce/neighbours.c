#include "node/network/announce/neighbours.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/interface.h"
#include "node/host/setting.h"
#include "node/network/announce/proxy.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* --- the interface --- */

static bool shares_network(const struct ifaddrs *i, struct ip ip)
{
    struct ip own = ip_of_socket(i->ifa_addr), mask = ip_of_socket(i->ifa_netmask);
    uint8_t bits = ip_mask_bits(mask);
    return mask.size && bits < 8 * mask.size && ip_range_contains(ip_range_around(own, bits), ip);
}

int neighbours_interface(struct ip ip, char name[INTERFACE_NAME], struct error *err)
{
    struct ifaddrs *all;
    char text[IP_TEXT];
    bool found = false;
    if (getifaddrs(&all)) return error_set(err, E_IO, "interfaces: %s", strerror(errno));
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
        if ((i->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) || !shares_network(i, ip)) continue;
        found = true;
        snprintf(name, INTERFACE_NAME, "%s", i->ifa_name);
    }
    freeifaddrs(all);
    return found ? 0
                 : error_set(err, E_NOTFOUND, "no interface of this node is in the network of %s",
                             ip_text(ip, text));
}

/* --- proxy ARP and proxy NDP --- */

static void setting(const char *family, const char *area, const char *interface, const char *name,
                    const char *value)
{
    mem_auto char *path = mem_printf("/proc/sys/net/%s/%s/%s/%s", family, area, interface, name);
    (void)setting_write(path, value, NULL); /* If this fails, replies may be delayed. */
}

int neighbours_answer(struct ip ip, const char *interface, const char *device, struct error *err)
{
    const char *family = ip.size == 4 ? "ipv4" : "ipv6";
    /* By default, the kernel delays the first reply by up to 0.8 s. */
    setting(family, "neigh", interface, "proxy_delay", "0");
    if (ip.size == 16) setting(family, "conf", interface, "proxy_ndp", "1");
    return proxy_change(ip, interface, device, true, err);
}

void neighbours_stop(struct ip ip, const char *interface, const char *device)
{
    struct error err;
    proxy_change(ip, interface, device, false, &err);
}

/* Flushing the routes is enough, because the kernel does not answer for an address without its route. The
 * routes of cluster IPs have the same device and protocol, but never the kernel's default metric. */
void neighbours_stop_all(const char *device)
{
    static const char *const families[] = {"-4", "-6"};
    static const char *const default_metrics[] = {"0", "1024"};
    mem_auto char *protocol = mem_printf("%d", PROXY_ROUTE_PROTOCOL);
    for (unsigned i = 0; i < 2; i++)
        (void)exec_run(EXEC("ip", families[i], "route", "flush", "dev", device, "proto", protocol,
                            "metric", default_metrics[i]),
                       NULL, NULL, NULL);
}

/* --- announcements --- */

static int interface_mac(const char *interface, uint8_t mac[ETH_ALEN], struct error *err)
{
    struct ifreq request = {0};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", interface);
    int rc = fd < 0 ? -1 : ioctl(fd, SIOCGIFHWADDR, &request);
    int number = errno;
    if (fd >= 0) close(fd);
    if (rc) return error_set(err, E_IO, "%s: %s", interface, strerror(number));
    memcpy(mac, request.ifr_hwaddr.sa_data, ETH_ALEN);
    return 0;
}

/* Sends a gratuitous ARP both as a request and as a reply, because some neighbors learn from only one of the two. */
static int tell_four(struct ip ip, const char *interface, const uint8_t mac[ETH_ALEN],
                     struct error *err)
{
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(ETH_P_ARP),
                             .sll_ifindex = (int)if_nametoindex(interface),
                             .sll_halen = ETH_ALEN};
    memset(to.sll_addr, 0xff, ETH_ALEN);
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ARP)), rc = 0;
    if (fd < 0) return error_set(err, E_IO, "ARP: %s", strerror(errno));
    for (unsigned operation = ARPOP_REQUEST; !rc && operation <= ARPOP_REPLY; operation++) {
        struct ether_arp arp = {.ea_hdr = {htons(ARPHRD_ETHER), htons(ETHERTYPE_IP), ETH_ALEN, 4,
                                           htons((uint16_t)operation)}};
        memcpy(arp.arp_sha, mac, ETH_ALEN);
        memcpy(arp.arp_spa, ip.bytes, 4);
        memcpy(arp.arp_tpa, ip.bytes, 4);
        if (operation == ARPOP_REPLY) memset(arp.arp_tha, 0xff, ETH_ALEN);
        if (sendto(fd, &arp, sizeof arp, 0, (struct sockaddr *)&to, sizeof to) < 0)
            rc = error_set(err, E_IO, "ARP on %s: %s", interface, strerror(errno));
    }
    close(fd);
    return rc;
}

/* Sends an unsolicited neighbor advertisement to the all-nodes multicast address (RFC 4861, 7.2.6). */
static int tell_six(struct ip ip, const char *interface, const uint8_t mac[ETH_ALEN],
                    struct error *err)
{
    struct {
        struct nd_neighbor_advert advert;
        uint8_t type, length, mac[ETH_ALEN];
    } message = {.advert.nd_na_hdr = {.icmp6_type = ND_NEIGHBOR_ADVERT},
                 .type = ND_OPT_TARGET_LINKADDR,
                 .length = 1};
    struct sockaddr_in6 to = {.sin6_family = AF_INET6,
                              .sin6_scope_id = if_nametoindex(interface),
                              .sin6_addr = {{{0xff, 2, [15] = 1}}}};
    int hops = 255;
    message.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
    memcpy(&message.advert.nd_na_target, ip.bytes, 16);
    memcpy(message.mac, mac, ETH_ALEN);
    int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
    if (fd < 0) return error_set(err, E_IO, "neighbour discovery: %s", strerror(errno));
    setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops);
    ssize_t sent = sendto(fd, &message, sizeof message, 0, (struct sockaddr *)&to, sizeof to);
    int number = errno;
    close(fd);
    return sent < 0
               ? error_set(err, E_IO, "neighbour discovery on %s: %s", interface, strerror(number))
               : 0;
}

int neighbours_announce(struct ip ip, const char *interface, struct error *err)
{
    uint8_t mac[ETH_ALEN];
    int rc = interface_mac(interface, mac, err);
    if (rc) return rc;
    return (ip.size == 4 ? tell_four : tell_six)(ip, interface, mac, err);
}

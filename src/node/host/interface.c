#include "node/host/interface.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

struct ip ip_of_socket(const struct sockaddr *sa)
{
    struct ip ip = {0};
    if (sa && sa->sa_family == AF_INET) {
        ip.size = 4;
        memcpy(ip.bytes, &((const struct sockaddr_in *)(const void *)sa)->sin_addr, 4);
    } else if (sa && sa->sa_family == AF_INET6) {
        ip.size = 16;
        memcpy(ip.bytes, &((const struct sockaddr_in6 *)(const void *)sa)->sin6_addr, 16);
    }
    return ip;
}

struct sockaddr_storage ip_to_socket(struct ip ip, uint16_t port)
{
    struct sockaddr_storage out = {0};
    if (ip.size == 4) {
        struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
        memcpy(&four.sin_addr, ip.bytes, 4);
        memcpy(&out, &four, sizeof four);
    } else if (ip.size == 16) {
        struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
        memcpy(&six.sin6_addr, ip.bytes, 16);
        memcpy(&out, &six, sizeof six);
    }
    return out;
}

uint8_t ip_mask_bits(struct ip mask)
{
    uint8_t bits = 0;
    while (bits < 8 * mask.size && mask.bytes[bits / 8] & 0x80 >> bits % 8) bits++;
    return bits;
}

static bool is_link_local(struct ip ip)
{
    return ip.size == 16 && ip.bytes[0] == 0xfe && (ip.bytes[1] & 0xc0) == 0x80;
}

static unsigned mtu_of(const char *name)
{
    struct ifreq request = {0};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    bool known = fd >= 0 && ioctl(fd, SIOCGIFMTU, &request) == 0;
    if (fd >= 0) close(fd);
    return known ? (unsigned)request.ifr_mtu : 0;
}

bool interface_find(struct ip ip, struct interface *out)
{
    struct ifaddrs *all = NULL;
    struct interface found = {0};
    if (getifaddrs(&all) < 0) return false;
    for (const struct ifaddrs *i = all; i && !found.name[0]; i = i->ifa_next)
        if (ip_equal(ip_of_socket(i->ifa_addr), ip))
            snprintf(found.name, sizeof found.name, "%s", i->ifa_name);
    /* An address with a full-length prefix is only the last choice, because it may be the API's floating address. */
    for (const struct ifaddrs *i = all; i && found.name[0]; i = i->ifa_next) {
        struct ip other = ip_of_socket(i->ifa_addr);
        bool fits = other.size && other.size != ip.size && !is_link_local(other);
        if (!fits || strcmp(i->ifa_name, found.name) != 0) continue;
        bool has_network = ip_mask_bits(ip_of_socket(i->ifa_netmask)) < 8 * other.size;
        if (has_network || !found.other.size) found.other = other;
        if (has_network) break;
    }
    freeifaddrs(all);
    if (!found.name[0]) return false;
    found.mtu = mtu_of(found.name);
    *out = found;
    return true;
}

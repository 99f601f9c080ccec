#include "master/address/floating_ip.h"

#include "node/host/interface.h"

#include <errno.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <unistd.h>
#include <uv.h>

enum { REQUEST_MAX = 256, RESPONSE_MAX = 8192, PROBE_ROUNDS = 3, PROBE_ROUND_MS = 100 };

union netlink_request {
    struct nlmsghdr header;
    char bytes[REQUEST_MAX];
};

static void *request_begin(union netlink_request *r, unsigned type, unsigned flags, size_t size)
{
    *r = (union netlink_request){.bytes = {0}};
    struct nlmsghdr *h = mnl_nlmsg_put_header(r->bytes);
    h->nlmsg_type = (uint16_t)type;
    h->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
    return mnl_nlmsg_put_extra_header(h, size);
}

/* Sends the request, and passes the response to `read`, which may be NULL. Returns 0 or an errno value. */
static int request_send(const union netlink_request *r, mnl_cb_t read, void *data)
{
    alignas(struct nlmsghdr) char response[RESPONSE_MAX];
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (!socket) return errno;
    ssize_t n = mnl_socket_sendto(socket, r->bytes, r->header.nlmsg_len);
    if (n >= 0) n = mnl_socket_recvfrom(socket, response, sizeof response);
    int number = n >= 0 && mnl_cb_run(response, (size_t)n, 0, 0, read, data) >= 0 ? 0 : errno;
    mnl_socket_close(socket);
    return number;
}

static int kernel_refusal(const struct floating_ip *f, int number, struct error *err)
{
    if (number == EPERM)
        return error_set(err, E_DENIED, "changing the addresses of %s needs CAP_NET_ADMIN",
                         f->interface);
    return error_set(err, E_IO, "%s: %s", f->interface, strerror(number));
}

/* The address has a full-length prefix, so it adds no route and never becomes the interface's primary IPv4 address. A
 * preferred lifetime of 0 keeps IPv6 from choosing it as a source. */
static int address_change(const struct floating_ip *f, bool add)
{
    const struct ifa_cacheinfo lifetimes = {.ifa_valid = FLOATING_LIFETIME_S};
    union netlink_request r;
    struct ifaddrmsg *a =
        request_begin(&r, add ? RTM_NEWADDR : RTM_DELADDR,
                      NLM_F_ACK | (add ? NLM_F_CREATE | NLM_F_REPLACE : 0), sizeof *a);
    a->ifa_family = f->ip.size == 4 ? AF_INET : AF_INET6;
    a->ifa_prefixlen = (uint8_t)(8 * f->ip.size);
    a->ifa_index = if_nametoindex(f->interface);
    mnl_attr_put(&r.header, IFA_LOCAL, f->ip.size, f->ip.bytes);
    mnl_attr_put(&r.header, IFA_ADDRESS, f->ip.size, f->ip.bytes);
    if (add) {
        mnl_attr_put(&r.header, IFA_CACHEINFO, sizeof lifetimes, &lifetimes);
        mnl_attr_put_u32(&r.header, IFA_FLAGS,
                         IFA_F_NOPREFIXROUTE | (f->ip.size == 16 ? IFA_F_NODAD : 0));
    }
    return request_send(&r, NULL, NULL);
}

int floating_ip_add(const struct floating_ip *f, struct error *err)
{
    int number = address_change(f, true);
    return number ? kernel_refusal(f, number, err) : 0;
}

void floating_ip_remove(const struct floating_ip *f)
{
    (void)address_change(f, false); /* If this fails, the address expires. */
}

static int check_against(const struct floating_ip *f, bool is_added, const struct ifaddrs *i,
                         struct error *err)
{
    struct ip own = ip_of_socket(i->ifa_addr);
    uint8_t bits = ip_mask_bits(ip_of_socket(i->ifa_netmask));
    if (own.size != f->ip.size) return 0;
    if (!is_added && ip_equal(own, f->ip))
        return error_set(err, E_EXISTS, "the interface %s already has it", i->ifa_name);
    if (strcmp(i->ifa_name, f->interface) != 0) return 0;
    if (!(i->ifa_flags & IFF_RUNNING))
        return error_set(err, E_CLOSED, "the link of %s is down", i->ifa_name);
    struct ip_range network = ip_range_around(own, bits);
    if (bits + 1 < 8 * own.size && (ip_equal(f->ip, network.first) ||
                                    (own.size == 4 && ip_equal(f->ip, ip_range_last(network)))))
        return error_set(err, E_INVALID, "it is the network or broadcast address of %s",
                         i->ifa_name);
    return 0;
}

int floating_ip_check(struct floating_ip *f, bool is_added, struct error *err)
{
    struct ifaddrs *all;
    int rc = is_added ? 0 : neighbours_interface(f->ip, f->interface, err);
    if (rc == E_NOTFOUND)
        return error_set(err, rc, "it is not in the subnet of any of this machine's interfaces");
    if (rc) return rc;
    if (getifaddrs(&all)) return kernel_refusal(f, errno, err);
    for (const struct ifaddrs *i = all; i && !rc; i = i->ifa_next)
        rc = check_against(f, is_added, i, err);
    freeifaddrs(all);
    /* Removing the absent address changes nothing, but shows whether this process has the permission. */
    if (!rc && !is_added && address_change(f, false) == EPERM) rc = kernel_refusal(f, EPERM, err);
    return rc;
}

static int neighbour_request(const struct floating_ip *f, unsigned type, unsigned flags,
                             mnl_cb_t read, void *data)
{
    union netlink_request r;
    struct ndmsg *n = request_begin(&r, type, flags, sizeof *n);
    n->ndm_family = f->ip.size == 4 ? AF_INET : AF_INET6;
    n->ndm_ifindex = (int)if_nametoindex(f->interface);
    /* NTF_USE makes the kernel resolve the address, even if a firewall drops outgoing datagrams. */
    if (type == RTM_NEWNEIGH) n->ndm_flags = NTF_USE;
    mnl_attr_put(&r.header, NDA_DST, f->ip.size, f->ip.bytes);
    return request_send(&r, read, data);
}

static int neighbour_read_state(const struct nlmsghdr *h, void *answered)
{
    const struct ndmsg *n = mnl_nlmsg_get_payload(h);
    *(bool *)answered = n->ndm_state & NUD_REACHABLE;
    return MNL_CB_OK;
}

/* Sends an empty datagram to the discard port, which makes the kernel resolve the address. NTF_USE alone sends nothing
 * for IPv6 while the interface has no usable link-local address, as in the first seconds after its link came up. */
static void probe_send_datagram(const struct floating_ip *f)
{
    enum { DISCARD_PORT = 9 };
    struct sockaddr_storage to = ip_to_socket(f->ip, DISCARD_PORT);
    int fd = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return;
    (void)sendto(fd, "", 0, 0, (struct sockaddr *)&to, sizeof to);
    close(fd);
}

/* Each round deletes the kernel's neighbor entry, so that a new request is sent and no cached answer counts. */
int floating_ip_probe(const struct floating_ip *f, struct error *err)
{
    bool answered = false;
    for (unsigned round = 0; round < PROBE_ROUNDS && !answered; round++) {
        neighbour_request(f, RTM_DELNEIGH, NLM_F_ACK, NULL, NULL);
        probe_send_datagram(f);
        int number = neighbour_request(f, RTM_NEWNEIGH, NLM_F_ACK | NLM_F_CREATE, NULL, NULL);
        if (number) return kernel_refusal(f, number, err);
        uv_sleep(PROBE_ROUND_MS);
        neighbour_request(f, RTM_GETNEIGH, 0, neighbour_read_state, &answered);
    }
    if (!answered) return 0;
    return error_set(err, E_EXISTS, "another machine in the network of %s already uses it",
                     f->interface);
}

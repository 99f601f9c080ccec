#include "setup/machine/network_items.h"

#include "base/files.h"
#include "base/text_file.h"
#include "node/host/interface.h"
#include "node/host/pod_network/pod_device.h"
#include "node/host/resolv_conf.h"

#include <errno.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>

struct visitor {
    network_item_fn *visit;
    void *ctx;
};

static int visit_addresses(const struct visitor *v, struct error *err)
{
    struct ifaddrs *all;
    if (getifaddrs(&all))
        return error_set(err, E_IO, "cannot list the IP addresses: %s", strerror(errno));
    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        const struct network_item item = {HOST_ADDRESS, ip_of_socket(a->ifa_addr),
                                          ip_mask_bits(ip_of_socket(a->ifa_netmask)), a->ifa_name};
        if (item.ip.size && (a->ifa_flags & IFF_UP)) v->visit(v->ctx, &item);
    }
    freeifaddrs(all);
    return 0;
}

static void visit_name_servers(const struct visitor *v, const char *file)
{
    buf_auto struct buf text = BUF_INIT;
    if (files_read_all(file, &text, NULL)) return; /* Both resolver files are optional. */
    for (struct str rest = buf_str(&text), line, word, address; text_line(&rest, &line);) {
        struct network_item item = {.kind = HOST_NAME_SERVER, .device = ""};
        if (resolv_conf_word(&line, &word) && str_is(word, "nameserver") &&
            resolv_conf_word(&line, &word) && str_split(&word, '%', &address) &&
            ip_parse(address, &item.ip))
            v->visit(v->ctx, &item);
    }
}

struct kernel_route {
    struct ip destination, gateway;
    unsigned interface;
};

static int read_route_attribute(const struct nlattr *attribute, void *data)
{
    struct kernel_route *route = data;
    uint16_t type = mnl_attr_get_type(attribute), size = mnl_attr_get_payload_len(attribute);
    struct ip *ip = type == RTA_DST       ? &route->destination
                    : type == RTA_GATEWAY ? &route->gateway
                                          : NULL;
    if (ip && (size == 4 || size == 16)) {
        ip->size = (uint8_t)size;
        memcpy(ip->bytes, mnl_attr_get_payload(attribute), size);
    }
    if (type == RTA_OIF && size == sizeof(uint32_t)) route->interface = mnl_attr_get_u32(attribute);
    return MNL_CB_OK;
}

static int visit_route(const struct nlmsghdr *message, void *data)
{
    const struct visitor *v = data;
    const struct rtmsg *header = mnl_nlmsg_get_payload(message);
    struct kernel_route route = {0};
    char device[IF_NAMESIZE] = "";
    if (header->rtm_type != RTN_UNICAST || header->rtm_protocol == ROUTE_PROTOCOL) return MNL_CB_OK;
    mnl_attr_parse(message, sizeof *header, read_route_attribute, &route);
    /* A route is skipped if its interface has been removed in the meantime. */
    if (route.interface && !if_indextoname(route.interface, device)) return MNL_CB_OK;
    if (route.gateway.size)
        v->visit(v->ctx, &(struct network_item){HOST_GATEWAY, route.gateway, 0, device});
    if (route.destination.size)
        v->visit(v->ctx, &(struct network_item){HOST_ROUTE, route.destination, header->rtm_dst_len,
                                                device});
    return MNL_CB_OK;
}

static int visit_routes(struct visitor *v, struct error *err)
{
    union {
        struct nlmsghdr header;
        char bytes[32 * 1024];
    } message;
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (!socket) return error_set(err, E_IO, "cannot list the routes: %s", strerror(errno));
    struct nlmsghdr *request = mnl_nlmsg_put_header(message.bytes);
    request->nlmsg_type = RTM_GETROUTE;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    mnl_nlmsg_put_extra_header(request, sizeof(struct rtmsg));
    int result =
        mnl_socket_sendto(socket, request, request->nlmsg_len) < 0 ? MNL_CB_ERROR : MNL_CB_OK;
    while (result == MNL_CB_OK) {
        ssize_t n = mnl_socket_recvfrom(socket, message.bytes, sizeof message.bytes);
        result = n < 0 ? MNL_CB_ERROR : mnl_cb_run(message.bytes, (size_t)n, 0, 0, visit_route, v);
    }
    int rc = result == MNL_CB_ERROR
                 ? error_set(err, E_IO, "cannot list the routes: %s", strerror(errno))
                 : 0;
    mnl_socket_close(socket);
    return rc;
}

int network_items_each(network_item_fn *visit, void *ctx, struct error *err)
{
    struct visitor v = {visit, ctx};
    int rc = visit_addresses(&v, err);
    visit_name_servers(&v, "/etc/resolv.conf");
    /* This file lists the upstream servers of systemd's local resolver. */
    visit_name_servers(&v, "/run/systemd/resolve/resolv.conf");
    return rc ? rc : visit_routes(&v, err);
}

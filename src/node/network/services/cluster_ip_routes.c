#include "node/network/services/cluster_ip_routes.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/pod_network/pod_device.h"
#include "node/network/services/ranges.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

enum {
    /* This number differs from ROUTE_PROTOCOL, so that a listing of the routes to pods stays short. */
    CLUSTER_IP_PROTOCOL = 77,
    REQUEST_MAX = 256,
    ANSWER_MAX = 32 * 1024,
};

struct wanted_route {
    struct ip ip;
    bool in_kernel; /* The kernel has the route. This is valid only during a repair. */
};

struct cluster_ip_routes {
    const struct network_self *self;
    struct map wanted; /* Maps a struct ip to its struct wanted_route. */
    /* An array of the addresses (struct ip) that changed since the last write. */
    struct buf changed;
    /* The errno of the last failure, so that a persistent failure is logged only once. */
    int logged_errno;
};

/* A netlink connection for one write or repair. */
struct session {
    struct cluster_ip_routes *routes;
    struct mnl_socket *socket;
    unsigned device;
    int first_errno;
    struct range_list unwanted; /* The routes that a repair has found and must delete. */
};

struct cluster_ip_routes *cluster_ip_routes_new(const struct network_self *self)
{
    struct cluster_ip_routes *r = mem_new(struct cluster_ip_routes);
    r->self = self;
    return r;
}

void cluster_ip_routes_clear(struct cluster_ip_routes *r)
{
    struct wanted_route *route;
    for (size_t i = 0; (route = map_next(&r->wanted, &i));) mem_free(route);
    map_free(&r->wanted);
    r->wanted = (struct map){0};
    buf_free(&r->changed);
}

void cluster_ip_routes_free(struct cluster_ip_routes *r)
{
    cluster_ip_routes_clear(r);
    mem_free(r);
}

/* Returns the source address for the node's own connections, which is its address in the pod network. The result is
 * empty if the node has none in this IP family. */
static struct ip source_of(const struct network_self *self, uint8_t ip_size)
{
    for (unsigned i = 0; i < 2; i++)
        if (self->ranges[i].first.size == ip_size)
            return pod_device_address(self->ranges[i], self->providers);
    return (struct ip){0};
}

void cluster_ip_routes_want(struct cluster_ip_routes *r, struct ip ip, bool wanted)
{
    if (!source_of(r->self, ip.size).size) return;
    mem_free(map_del(&r->wanted, &ip, sizeof ip));
    buf_append(&r->changed, &ip, sizeof ip);
    if (!wanted) return;
    struct wanted_route *route = mem_new(struct wanted_route);
    route->ip = ip;
    map_put(&r->wanted, &route->ip, sizeof route->ip, route);
}

/* --- requests --- */

static bool session_open(struct session *s, struct cluster_ip_routes *r)
{
    *s = (struct session){.routes = r, .device = if_nametoindex(r->self->device)};
    if (s->device) s->socket = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (!s->socket) s->first_errno = errno;
    return s->socket;
}

static void session_close(struct session *s)
{
    struct cluster_ip_routes *r = s->routes;
    if (s->first_errno && s->first_errno != r->logged_errno)
        trace_warn("network", "processes of this node may not reach all Services: routes to %s: %s",
                   r->self->device, strerror(s->first_errno));
    r->logged_errno = s->first_errno;
    if (s->socket) mnl_socket_close(s->socket);
    mem_free(s->unwanted.at);
    buf_free(&r->changed);
}

/* Sends the request, and passes each message of the response to `each`. */
static void session_request(struct session *s, const struct nlmsghdr *request, mnl_cb_t each)
{
    alignas(struct nlmsghdr) char answer[ANSWER_MAX];
    int rc = mnl_socket_sendto(s->socket, request, request->nlmsg_len) < 0 ? -1 : MNL_CB_OK;
    while (rc == MNL_CB_OK) {
        ssize_t n = mnl_socket_recvfrom(s->socket, answer, sizeof answer);
        if (n < 0 && errno == EINTR) continue;
        rc = n < 0 ? -1 : mnl_cb_run(answer, (size_t)n, 0, 0, each, s);
    }
    bool gone_already = request->nlmsg_type == RTM_DELROUTE && errno == ESRCH;
    if (rc < 0 && !gone_already && !s->first_errno) s->first_errno = errno;
}

static void route_change(struct session *s, struct ip_range to, bool add)
{
    alignas(struct nlmsghdr) char request[REQUEST_MAX] = {0};
    const struct network_self *self = s->routes->self;
    struct ip source = source_of(self, to.first.size);
    struct nlmsghdr *h = mnl_nlmsg_put_header(request);
    h->nlmsg_type = add ? RTM_NEWROUTE : RTM_DELROUTE;
    h->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | (add ? NLM_F_CREATE | NLM_F_REPLACE : 0);
    struct rtmsg *m = mnl_nlmsg_put_extra_header(h, sizeof *m);
    *m = (struct rtmsg){.rtm_family = to.first.size == 4 ? AF_INET : AF_INET6,
                        .rtm_dst_len = to.bits,
                        .rtm_table = RT_TABLE_MAIN,
                        .rtm_protocol = add ? CLUSTER_IP_PROTOCOL : RTPROT_UNSPEC,
                        .rtm_scope = add ? RT_SCOPE_LINK : RT_SCOPE_NOWHERE,
                        .rtm_type = RTN_UNICAST};
    mnl_attr_put(h, RTA_DST, to.first.size, to.first.bytes);
    mnl_attr_put_u32(h, RTA_OIF, s->device);
    mnl_attr_put_u32(h, RTA_PRIORITY, pod_route_metric(self->ranges[0]));
    if (add) mnl_attr_put(h, RTA_PREFSRC, source.size, source.bytes);
    session_request(s, h, NULL);
}

static struct ip_range range_of(struct ip ip)
{
    return (struct ip_range){ip, (uint8_t)(8 * ip.size)};
}

void cluster_ip_routes_write(struct cluster_ip_routes *r)
{
    const struct ip *ips = (const struct ip *)r->changed.data;
    struct session s;
    if (!r->changed.len) return;
    bool open = session_open(&s, r);
    for (size_t i = 0; open && i < r->changed.len / sizeof *ips; i++)
        route_change(&s, range_of(ips[i]), map_get(&r->wanted, &ips[i], sizeof *ips));
    session_close(&s);
}

/* --- repair --- */

struct listed_route {
    struct ip_range to;
    uint32_t device;
};

static int on_attribute(const struct nlattr *attribute, void *arg)
{
    struct listed_route *route = arg;
    uint16_t type = mnl_attr_get_type(attribute), size = mnl_attr_get_payload_len(attribute);
    if (type == RTA_OIF && size == 4) route->device = mnl_attr_get_u32(attribute);
    if (type == RTA_DST && (size == 4 || size == 16)) {
        route->to.first.size = (uint8_t)size;
        memcpy(route->to.first.bytes, mnl_attr_get_payload(attribute), size);
    }
    return MNL_CB_OK;
}

static int on_route(const struct nlmsghdr *h, void *arg)
{
    struct session *s = arg;
    const struct rtmsg *m = mnl_nlmsg_get_payload(h);
    struct listed_route route = {.to.bits = m->rtm_dst_len};
    if (m->rtm_protocol != CLUSTER_IP_PROTOCOL && m->rtm_protocol != ROUTE_PROTOCOL)
        return MNL_CB_OK;
    mnl_attr_parse(h, sizeof *m, on_attribute, &route);
    if (route.device != s->device) return MNL_CB_OK;
    struct wanted_route *wanted = map_get(&s->routes->wanted, &route.to.first, sizeof(struct ip));
    if (wanted && route.to.bits == 8 * route.to.first.size)
        wanted->in_kernel = true;
    else
        ranges_add(&s->unwanted, route.to);
    return MNL_CB_OK;
}

static void routes_list(struct session *s)
{
    alignas(struct nlmsghdr) char request[REQUEST_MAX] = {0};
    struct nlmsghdr *h = mnl_nlmsg_put_header(request);
    h->nlmsg_type = RTM_GETROUTE;
    h->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    mnl_nlmsg_put_extra_header(h, sizeof(struct rtmsg));
    session_request(s, h, on_route);
}

void cluster_ip_routes_repair(struct cluster_ip_routes *r)
{
    struct wanted_route *route;
    struct session s;
    if (session_open(&s, r)) {
        for (size_t i = 0; (route = map_next(&r->wanted, &i));) route->in_kernel = false;
        routes_list(&s);
        for (size_t i = 0; (route = map_next(&r->wanted, &i));)
            if (!route->in_kernel) route_change(&s, range_of(route->ip), true);
        for (unsigned i = 0; i < s.unwanted.count; i++) route_change(&s, s.unwanted.at[i], false);
    }
    session_close(&s);
}

#include "node/network/netfilter/connections.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

enum { ANSWER_MAX = 64 * 1024, REQUEST_MAX = 512 };

struct connection_search {
    uint8_t protocol;
    connection_ends_fn *ends;
    void *arg;
    struct buf removals; /* The netlink messages that delete the entries found. */
};

struct side {
    struct ip from, to;
    uint8_t protocol;
    uint16_t from_port, to_port;
};

static struct ip ip_of(const struct nlattr *a)
{
    struct ip ip = {.size = (uint8_t)mnl_attr_get_payload_len(a)};
    if (ip.size != 4 && ip.size != 16) return (struct ip){0};
    memcpy(ip.bytes, mnl_attr_get_payload(a), ip.size);
    return ip;
}

static void part_read(const struct nlattr *part, struct side *out)
{
    const struct nlattr *a;
    bool addresses = mnl_attr_get_type(part) == CTA_TUPLE_IP;
    if (!addresses && mnl_attr_get_type(part) != CTA_TUPLE_PROTO) return;
    mnl_attr_for_each_nested(a, part)
    {
        unsigned type = mnl_attr_get_type(a);
        if (addresses && (type == CTA_IP_V4_SRC || type == CTA_IP_V6_SRC)) out->from = ip_of(a);
        if (addresses && (type == CTA_IP_V4_DST || type == CTA_IP_V6_DST)) out->to = ip_of(a);
        if (addresses) continue;
        if (type == CTA_PROTO_NUM) out->protocol = mnl_attr_get_u8(a);
        if (type == CTA_PROTO_SRC_PORT) out->from_port = ntohs(mnl_attr_get_u16(a));
        if (type == CTA_PROTO_DST_PORT) out->to_port = ntohs(mnl_attr_get_u16(a));
    }
}

static struct side side_read(const struct nlattr *tuple)
{
    struct side side = {0};
    const struct nlattr *part;
    mnl_attr_for_each_nested(part, tuple) part_read(part, &side);
    return side;
}

static struct nlmsghdr *request(char space[REQUEST_MAX], unsigned type, unsigned flags,
                                uint8_t family)
{
    struct nlmsghdr *h = mnl_nlmsg_put_header(space);
    h->nlmsg_type = (uint16_t)(NFNL_SUBSYS_CTNETLINK << 8 | type);
    h->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
    struct nfgenmsg *g = mnl_nlmsg_put_extra_header(h, sizeof *g);
    g->nfgen_family = family;
    g->version = NFNETLINK_V0;
    return h;
}

static void removal_add(struct connection_search *s, uint8_t family, const struct nlattr *original,
                        const struct nlattr *id)
{
    alignas(struct nlmsghdr) char space[REQUEST_MAX];
    struct nlmsghdr *h = request(space, IPCTNL_MSG_CT_DELETE, 0, family);
    uint16_t n = mnl_attr_get_payload_len(original);
    if (n > REQUEST_MAX / 2) return;
    mnl_attr_put(h, CTA_TUPLE_ORIG | NLA_F_NESTED, n, mnl_attr_get_payload(original));
    if (id) mnl_attr_put(h, CTA_ID, mnl_attr_get_payload_len(id), mnl_attr_get_payload(id));
    buf_append(&s->removals, h, MNL_ALIGN(h->nlmsg_len));
}

static int connection_found(const struct nlmsghdr *h, void *arg)
{
    struct connection_search *s = arg;
    const struct nfgenmsg *g = mnl_nlmsg_get_payload(h);
    const struct nlattr *a, *original = NULL, *reply = NULL, *id = NULL;
    mnl_attr_for_each(a, h, sizeof *g)
    {
        if (mnl_attr_get_type(a) == CTA_TUPLE_ORIG) original = a;
        if (mnl_attr_get_type(a) == CTA_TUPLE_REPLY) reply = a;
        if (mnl_attr_get_type(a) == CTA_ID) id = a;
    }
    if (!original || !reply) return MNL_CB_OK;
    struct side there = side_read(original), back = side_read(reply);
    if (there.protocol != s->protocol) return MNL_CB_OK;
    struct tracked_connection c = {there.to, back.from, there.to_port, back.from_port};
    if (s->ends(s->arg, &c)) removal_add(s, g->nfgen_family, original, id);
    return MNL_CB_OK;
}

static int connections_read(struct mnl_socket *socket, struct connection_search *s)
{
    alignas(struct nlmsghdr) char space[REQUEST_MAX];
    char answer[ANSWER_MAX];
    struct nlmsghdr *h = request(space, IPCTNL_MSG_CT_GET, NLM_F_DUMP, AF_UNSPEC);
    ssize_t got = mnl_socket_sendto(socket, h, h->nlmsg_len);
    int rc = MNL_CB_OK;
    while (got >= 0 && rc > MNL_CB_STOP) {
        got = mnl_socket_recvfrom(socket, answer, sizeof answer);
        if (got >= 0) rc = mnl_cb_run(answer, (size_t)got, 0, 0, connection_found, s);
    }
    return got < 0 || rc < 0 ? -errno : 0;
}

/* The replies are ignored, because it is not an error if a connection has already ended. */
static void removals_send(struct mnl_socket *socket, const struct buf *removals)
{
    enum { CHUNK = 32 * 1024 };
    size_t at = 0;
    while (at < removals->len) {
        size_t n = 0;
        while (at + n < removals->len && n < CHUNK)
            n += MNL_ALIGN(((const struct nlmsghdr *)(removals->data + at + n))->nlmsg_len);
        mnl_socket_sendto(socket, removals->data + at, n);
        at += n;
    }
}

int connections_delete(uint8_t protocol, connection_ends_fn *ends, void *arg, struct error *err)
{
    struct connection_search s = {protocol, ends, arg, BUF_INIT};
    struct mnl_socket *socket = mnl_socket_open2(NETLINK_NETFILTER, SOCK_CLOEXEC);
    int rc = !socket || mnl_socket_bind(socket, 0, MNL_SOCKET_AUTOPID) < 0
                 ? -errno
                 : connections_read(socket, &s);
    if (s.removals.len) removals_send(socket, &s.removals);
    if (socket) mnl_socket_close(socket);
    buf_free(&s.removals);
    return rc ? error_set(err, E_IO, "connection tracking: %s", strerror(-rc)) : 0;
}

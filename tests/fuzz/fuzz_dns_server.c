/* Input: steps of the clients of a DNS server and of the two name servers behind it, which all use real sockets on
 * loopback. A step is a byte for its action, a byte for its variant, two bytes for a length, and that many bytes.
 * Whatever they send, each client gets only whole responses that fit its transport, and the server leaves nothing
 * behind. */
#include "base/mem.h"
#include "node/host/interface.h"
#include "node/network/dns/dns.h"
#include "node/network/dns/dns_message.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <sodium.h>
#include <unistd.h>
#include <uv.h>

enum action {
    UDP_QUERY,
    TCP_QUERY, /* The bytes follow their length, unless the variant has RAW. */
    TCP_RESET,
    UDP_RESPONSE, /* The bytes become the response to the last query that was forwarded over UDP. */
    TCP_RESPONSE,
    LOOP_BACK, /* A name server sends that query back to the DNS server. */
    TIME_OUT,  /* One of the server's timers expires. */
    PASS_TIME,
    SET_SERVERS,
    CHANGE_VIEW,
    ACTIONS
};
/* The bits of a variant. Without RAW, a response gets the query's ID. Without OWN_QUESTION, it also gets the query's
 * question, and the bytes are the rest of its header and its records. */
enum { SECOND_CLIENT = 1, RAW = 2, OWN_QUESTION = 4 };
enum { STEPS_MAX = 48, TURNS = 3, STREAMS = 2, UPSTREAMS = 2 };

static const struct ip own_ip = {4, {127, 0, 0, 1}};
static const struct ip upstream_ips[UPSTREAMS] = {{4, {127, 0, 0, 2}}, {4, {127, 0, 0, 3}}};

static struct {
    uv_loop_t loop;
    struct view *view;
    struct dns_sockets sockets;
    struct dns_socket_pair upstreams[UPSTREAMS];
    uint16_t upstream_port;
    int udp_client;
} world;

struct run {
    struct dns *dns;
    int streams[STREAMS];
    struct buf received[STREAMS];
    /* The last query that was forwarded over UDP, the socket that received it, and its sender. */
    struct buf udp_query;
    int udp_upstream;
    struct sockaddr_in udp_from;
    /* The last connection to a name server, and the bytes that have arrived on it. */
    int tcp_upstream;
    struct buf tcp_query;
};

/* The cache reads this clock, which replaces libuv's, so that an input can let responses expire. */
static uint64_t now_ms;
uint64_t uv_now(const uv_loop_t *loop)
{
    (void)loop;
    return now_ms;
}

/* --- the cluster --- */

static void object_put(const char *resource, const char *ns, const char *name, const char *json)
{
    buf_auto struct buf whole = BUF_INIT, record = BUF_INIT;
    const struct kind *kind = kind_by_key(str_of(resource));
    struct ident *id = ident_new(kind, ns ? istr_of(ns) : NULL, str_of(name));
    struct object_parts parts;
    struct network_record r;
    size_t used;
    mem_auto char *text = mem_strdup(json);
    for (char *c = text; *c; c++) *c = *c == '\'' ? '"' : *c;
    if (json_parse(text, strlen(text), &whole, NULL) ||
        object_split(kind, mp_read(whole.data, whole.len), &parts, NULL))
        abort();
    struct object *o = object_new(id, parts.body, parts.status);
    network_record_write(id, o, &record);
    if (network_record_read(buf_str(&record), &r, &used, NULL) != 1 ||
        view_put(world.view, &r, NULL))
        abort();
    object_unref(o);
}

static void alias_put(const char *name, const char *target)
{
    mem_auto char *json =
        mem_printf("{'metadata':{},'spec':{'type':'ExternalName','externalName':'%s'}}", target);
    object_put("services", "n", name, json);
}

static void endpoints_put(unsigned count)
{
    buf_auto struct buf json = BUF_INIT;
    buf_puts(&json,
             "{'metadata':{'labels':{'kubernetes.io/service-name':'db'}},'addressType':'IPv4',"
             "'ports':[{'name':'p','protocol':'TCP','port':80}],'endpoints':[");
    for (unsigned i = 0; i < count; i++)
        buf_printf(&json, "%s{'addresses':['10.1.0.%u']%s}", i ? "," : "", i,
                   i % 2 ? ",'hostname':'h'" : "");
    buf_puts(&json, "]}");
    object_put("endpointslices.discovery.k8s.io", "n", "db-1", json.data);
    view_settle(world.view);
}

static void cluster_make(void)
{
    world.view = view_new(istr_of("n1"));
    view_end_sync(world.view, VIEW_CLUSTER, 1);
    object_put("namespaces", NULL, "n", "{'metadata':{}}");
    object_put("services", "n", "web",
               "{'metadata':{},'spec':{'clusterIPs':['10.96.0.9','fd96::9'],"
               "'ports':[{'name':'p','protocol':'TCP','port':80}]}}");
    object_put("services", "n", "db", "{'metadata':{},'spec':{'clusterIP':'None'}}");
    alias_put("out", "a.example");
    alias_put("via", "out.n.svc.cluster.local");
    alias_put("in", "db.n.svc.cluster.local");
    alias_put("self", "self.n.svc.cluster.local");
}

/* --- sockets --- */

static struct sockaddr_in address_of(int fd)
{
    struct sockaddr_in at = {0};
    socklen_t size = sizeof at;
    if (getsockname(fd, (struct sockaddr *)&at, &size)) abort();
    return at;
}

static int connection_open(int server, int type)
{
    struct sockaddr_in to = address_of(server);
    int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1;
    assert(fd >= 0);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)!connect(fd, (struct sockaddr *)&to, sizeof to);
    return fd;
}

/* A reset leaves no connection in TIME_WAIT, which would use up the ports. */
static void connection_close(int *fd)
{
    if (*fd < 0) return;
    setsockopt(*fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    close(*fd);
    *fd = -1;
}

/* Unlike the server's sockets, these share their port with nobody, so other fuzzers can run at the same time. */
static int socket_bind(struct ip ip, uint16_t port, int type)
{
    struct sockaddr_storage at = ip_to_socket(ip, port);
    int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (!bind(fd, (struct sockaddr *)&at, sizeof at) && (type == SOCK_DGRAM || !listen(fd, 128)))
        return fd;
    close(fd);
    return -1;
}

/* All name servers must have the same port, for both transports. Returns false if one of them cannot have it. */
static bool upstreams_bind(void)
{
    bool bound = true;
    int first = socket_bind(upstream_ips[0], 0, SOCK_STREAM);
    world.upstream_port = ntohs(address_of(first).sin_port);
    for (unsigned i = 0; i < UPSTREAMS; i++) {
        struct dns_socket_pair *u = &world.upstreams[i];
        u->tcp = i ? socket_bind(upstream_ips[i], world.upstream_port, SOCK_STREAM) : first;
        u->udp = socket_bind(upstream_ips[i], world.upstream_port, SOCK_DGRAM);
        bound = bound && u->tcp >= 0 && u->udp >= 0;
    }
    return bound;
}

static void world_open(void)
{
    signal(SIGPIPE, SIG_IGN);
    if (sodium_init() < 0 || uv_loop_init(&world.loop)) abort();
    cluster_make();
    for (unsigned tries = 0; !upstreams_bind(); tries++) assert(tries < 10);
    world.sockets.pairs[0] = (struct dns_socket_pair){.udp = socket_bind(own_ip, 0, SOCK_DGRAM),
                                                      .tcp = socket_bind(own_ip, 0, SOCK_STREAM)};
    world.udp_client = connection_open(world.sockets.pairs[0].udp, SOCK_DGRAM);
}

/* --- what the server sends --- */

static char packet[DNS_MESSAGE_MAX + 1];

static void response_check(struct str response, size_t limit)
{
    assert(response.n >= DNS_HEADER && response.n <= limit && (response.p[2] & 0x80));
}

static void stream_receive(int fd, struct buf *into)
{
    for (ssize_t n; fd >= 0 && (n = recv(fd, packet, sizeof packet, MSG_DONTWAIT)) > 0;)
        buf_append(into, packet, (size_t)n);
}

static void clients_receive(struct run *r)
{
    for (ssize_t n; (n = recv(world.udp_client, packet, sizeof packet, 0)) >= 0;)
        response_check((struct str){packet, (size_t)n}, DNS_UDP_MAX);
    for (unsigned i = 0; i < STREAMS; i++) {
        struct buf *in = &r->received[i];
        stream_receive(r->streams[i], in);
        for (size_t n; in->len >= 2 && in->len >= 2 + (n = dns_u16(buf_str(in), 0));) {
            response_check((struct str){in->data + 2, n}, DNS_MESSAGE_MAX);
            buf_consume(in, 2 + n);
        }
    }
}

static void upstream_receive(struct run *r, struct dns_socket_pair upstream)
{
    struct dns_question q;
    socklen_t size = sizeof r->udp_from;
    for (ssize_t n; (n = recvfrom(upstream.udp, packet, sizeof packet, 0,
                                  (struct sockaddr *)&r->udp_from, &size)) >= 0;) {
        buf_clear(&r->udp_query);
        buf_append(&r->udp_query, packet, (size_t)n);
        r->udp_upstream = upstream.udp;
        int code = dns_question_read(buf_str(&r->udp_query), &q);
        assert(code == DNS_OK);
    }
    for (int fd; (fd = accept4(upstream.tcp, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0;) {
        connection_close(&r->tcp_upstream);
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        r->tcp_upstream = fd;
        buf_clear(&r->tcp_query);
    }
}

static void run_receive(struct run *r)
{
    clients_receive(r);
    for (unsigned i = 0; i < UPSTREAMS; i++) upstream_receive(r, world.upstreams[i]);
    stream_receive(r->tcp_upstream, &r->tcp_query);
}

/* --- the steps --- */

static void stream_send(int fd, struct str bytes, bool with_length)
{
    if (with_length)
        send(fd, (char[]){(char)(bytes.n >> 8), (char)bytes.n}, 2, MSG_NOSIGNAL | MSG_MORE);
    send(fd, bytes.p, bytes.n, MSG_NOSIGNAL);
}

static void response_make(struct str query, unsigned variant, struct str bytes, struct buf *out)
{
    enum { ID = 2, REST = DNS_HEADER - ID };
    struct dns_question q;
    if (!(variant & RAW) && bytes.n >= REST && dns_question_read(query, &q) == DNS_OK) {
        buf_append(out, query.p, ID);
        buf_append(out, bytes.p, REST);
        if (!(variant & OWN_QUESTION)) buf_append(out, query.p + DNS_HEADER, q.end - DNS_HEADER);
        bytes = (struct str){bytes.p + REST, bytes.n - REST};
    }
    buf_append(out, bytes.p, bytes.n);
}

static void udp_respond(struct run *r, unsigned variant, struct str bytes)
{
    buf_auto struct buf response = BUF_INIT;
    if (!r->udp_query.len) return;
    response_make(buf_str(&r->udp_query), variant, bytes, &response);
    sendto(r->udp_upstream, response.data, response.len, 0, (struct sockaddr *)&r->udp_from,
           sizeof r->udp_from);
    /* The sender's port is free once it has a response, and may then belong to somebody else. */
    buf_clear(&r->udp_query);
}

static void tcp_respond(struct run *r, unsigned variant, struct str bytes)
{
    buf_auto struct buf response = BUF_INIT;
    if (r->tcp_upstream < 0 || r->tcp_query.len < 2) return;
    response_make((struct str){r->tcp_query.data + 2, r->tcp_query.len - 2}, variant, bytes,
                  &response);
    stream_send(r->tcp_upstream, buf_str(&response), !(variant & RAW));
    if (!bytes.n) connection_close(&r->tcp_upstream);
}

static void timer_expire(uv_handle_t *handle, void *arg)
{
    unsigned *skipped = arg;
    uv_timer_t *timer = (uv_timer_t *)handle;
    if (handle->type == UV_TIMER && uv_is_active(handle) && (*skipped)-- == 0)
        uv_timer_start(timer, timer->timer_cb, 0, uv_timer_get_repeat(timer));
}

static void servers_set(struct run *r, unsigned count)
{
    struct ip servers[DNS_SERVERS_MAX] = {0};
    memcpy(servers, upstream_ips, count * sizeof *servers);
    dns_set_servers(r->dns, servers);
}

static void step_take(struct run *r, enum action action, unsigned variant, struct str bytes)
{
    int *stream = &r->streams[variant & SECOND_CLIENT];
    if (action == UDP_QUERY) send(world.udp_client, bytes.p, bytes.n, 0);
    if (action == TCP_QUERY && *stream < 0)
        *stream = connection_open(world.sockets.pairs[0].tcp, SOCK_STREAM);
    if (action == TCP_QUERY) stream_send(*stream, bytes, !(variant & RAW));
    if (action == TCP_RESET) connection_close(stream);
    if (action == TCP_RESET) buf_clear(&r->received[variant & SECOND_CLIENT]);
    if (action == UDP_RESPONSE) udp_respond(r, variant, bytes);
    if (action == TCP_RESPONSE) tcp_respond(r, variant, bytes);
    if (action == LOOP_BACK) send(world.udp_client, r->udp_query.data, r->udp_query.len, 0);
    if (action == TIME_OUT) uv_walk(&world.loop, timer_expire, &variant);
    if (action == LOOP_BACK || action == TIME_OUT) buf_clear(&r->udp_query);
    if (action == PASS_TIME) now_ms += variant * 250ull;
    if (action == SET_SERVERS) servers_set(r, variant % (UPSTREAMS + 1));
    if (action == CHANGE_VIEW) endpoints_put(variant % 64);
    for (unsigned i = 0; i < TURNS; i++) uv_run(&world.loop, UV_RUN_NOWAIT);
    run_receive(r);
}

static void run_open(struct run *r)
{
    const struct dns_socket_pair *kept = &world.sockets.pairs[0];
    const struct dns_options options = {
        .loop = &world.loop,
        .view = world.view,
        .sockets = {.pairs = {{.udp = dup(kept->udp), .tcp = dup(kept->tcp)}}, .count = 1},
        .forward_port = world.upstream_port};
    *r = (struct run){.streams = {-1, -1}, .tcp_upstream = -1};
    if (dns_open(&r->dns, &options, NULL)) abort();
    servers_set(r, UPSTREAMS);
    endpoints_put(3);
}

static void run_close(struct run *r)
{
    dns_close(r->dns);
    uv_run(&world.loop, UV_RUN_DEFAULT); /* This returns only if every handle has been closed. */
    run_receive(r);
    for (unsigned i = 0; i < STREAMS; i++) {
        connection_close(&r->streams[i]);
        buf_free(&r->received[i]);
    }
    connection_close(&r->tcp_upstream);
    buf_free(&r->udp_query);
    buf_free(&r->tcp_query);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { STEP_HEAD = 4 };
    struct str rest = {(const char *)data, size};
    struct run r;
    if (!world.view) world_open();
    run_open(&r);
    for (unsigned i = 0; i < STEPS_MAX && rest.n >= STEP_HEAD; i++) {
        size_t n = dns_u16(rest, 2) < rest.n - STEP_HEAD ? dns_u16(rest, 2) : rest.n - STEP_HEAD;
        step_take(&r, (unsigned char)rest.p[0] % ACTIONS, (unsigned char)rest.p[1],
                  (struct str){rest.p + STEP_HEAD, n});
        rest = (struct str){rest.p + STEP_HEAD + n, rest.n - STEP_HEAD - n};
    }
    run_close(&r);
    return 0;
}

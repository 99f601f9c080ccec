/* Binds listening sockets and accepts connections on them. */
#include "net/conn/conn_internal.h"

#include "base/open_files.h"
#include "base/trace.h"
#include "net/tls/tls_internal.h"

/* The number of connections that one iteration of the event loop accepts. The others wait in the kernel. */
enum { LISTENER_ACCEPTS = 128 };

struct conn_listener {
    uv_tcp_t tcp;
    uv_idle_t idle; /* Resets `offered` in the next iteration. */
    unsigned offered, open_handles;
    struct handshakes *handshakes;
    struct conn_loop *loop;
    struct conn_listener_options options;
    char address[64];
    uint64_t warned_ms; /* The time of the last warning about too many connections, or 0. */
    void (*closed)(void *arg);
    void *closed_arg;
};

static char *peer_address(struct conn *c)
{
    struct sockaddr_storage sa = {0};
    char text[64];
    int n = sizeof sa;
    uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&sa, &n);
    address_format((const struct sockaddr *)&sa, text);
    return mem_strdup(text);
}

static void listener_adopt(struct conn_listener *l, struct conn *c)
{
    if (!c->address) c->address = peer_address(c);
    if (!l->options.accepted(l->options.arg, c)) {
        conn_abort(c, E_BUSY, "refused");
        return;
    }
    conn_set_tcp_options(c);
    c->state = CONN_HANDSHAKE;
    conn_start_reading(c);
    if (c->ssl)
        handshakes_join(l->handshakes, c);
    else
        conn_set_open(c);
}

static void listener_refuse(struct conn_listener *l, struct conn *c)
{
    enum { WARN_EVERY_MS = 60 * 1000 };
    uint64_t now_ms = uv_now(l->tcp.loop);
    conn_close_handles(c);
    if (l->warned_ms && now_ms - l->warned_ms < WARN_EVERY_MS) return;
    l->warned_ms = now_ms;
    trace_warn(
        "conn",
        "%s: connections are refused, because %u are open and this process is running out of file "
        "descriptors. Raise the limit of open files (ulimit -n, or LimitNOFILE= of the service)",
        l->address, open_files_for_connections());
}

static bool listener_has_room(const struct conn *c)
{
    int fd;
    return uv_fileno((const uv_handle_t *)&c->tcp, &fd) == 0 && open_files_allow_connection(fd);
}

static void listener_accept(struct conn_listener *l)
{
    struct conn *c = conn_new(l->loop, l->options.tls, true);
    if (c->ssl && l->options.http2) tls_offer_http2(c->ssl);
    if (uv_accept((uv_stream_t *)&l->tcp, (uv_stream_t *)&c->tcp) != 0)
        conn_close_handles(c);
    else if (listener_has_room(c))
        listener_adopt(l, c);
    else
        listener_refuse(l, c);
}

static void listener_on_idle(uv_idle_t *idle)
{
    struct conn_listener *l = container_of(idle, struct conn_listener, idle);
    uv_idle_stop(idle);
    if (l->offered > LISTENER_ACCEPTS) listener_accept(l);
    l->offered = 0;
}

static void listener_on_connection(uv_stream_t *stream, int status)
{
    struct conn_listener *l = container_of((uv_tcp_t *)stream, struct conn_listener, tcp);
    /* An error such as too many open files is temporary, so keep listening. */
    if (status < 0) return;
    uv_idle_start(&l->idle, listener_on_idle);
    /* libuv offers no further connection until this one has been accepted. */
    if (++l->offered <= LISTENER_ACCEPTS) listener_accept(l);
}

void conn_listener_accept_socket(struct conn_listener *l, int fd, const char *address)
{
    struct conn *c = conn_new(l->loop, l->options.tls, true);
    c->address = mem_strdup(address);
    if (!conn_open_socket(c, fd)) return;
    if (listener_has_room(c))
        listener_adopt(l, c);
    else
        listener_refuse(l, c);
}

static int listener_resolve(uv_loop_t *loop, const char *address, struct sockaddr_storage *out,
                            struct error *err)
{
    char host[256], port[8];
    int result = conn_split_address(address, host, port, err);
    if (result != 0) return result;
    if (address_from_ip(host, port, out)) return 0;
    uv_getaddrinfo_t req;
    int status = address_lookup(loop, &req, NULL, host, port);
    if (status != 0) return error_set(err, E_IO, "%s: %s", address, uv_strerror(status));
    memcpy(out, req.addrinfo->ai_addr, req.addrinfo->ai_addrlen);
    uv_freeaddrinfo(req.addrinfo);
    return 0;
}

static int listener_enable(struct conn_listener *l, int level, int option)
{
    int fd, on = 1;
    int status = uv_fileno((uv_handle_t *)&l->tcp, &fd);
    if (status != 0) return status;
    return setsockopt(fd, level, option, &on, sizeof on) == 0 ? 0 : -errno;
}

static int listener_bind(struct conn_listener *l, const struct sockaddr *sa)
{
    int status = l->options.reuse_port ? listener_enable(l, SOL_SOCKET, SO_REUSEPORT) : 0;
    /* Linux honors this IPv4 option on IPv6 sockets too. */
    if (status == 0 && l->options.free_bind) status = listener_enable(l, IPPROTO_IP, IP_FREEBIND);
    if (status == 0) status = uv_tcp_bind(&l->tcp, sa, 0);
    if (status == 0) status = uv_listen((uv_stream_t *)&l->tcp, 1024, listener_on_connection);
    if (status != 0) return status;
    struct sockaddr_storage bound = {0};
    int n = sizeof bound;
    status = uv_tcp_getsockname(&l->tcp, (struct sockaddr *)&bound, &n);
    address_format((const struct sockaddr *)&bound, l->address);
    return status;
}

int conn_listen(struct conn_listener **out, const struct conn_listener_options *options,
                struct error *err)
{
    struct sockaddr_storage sa = {0};
    int result = listener_resolve(options->loop, options->address, &sa, err);
    if (result != 0) return result;
    struct conn_listener *l = mem_new(struct conn_listener);
    l->options = *options;
    /* The string belongs to the caller, so l->address is used instead. */
    l->options.address = NULL;
    l->loop = conn_loop_get(options->loop);
    uv_tcp_init_ex(options->loop, &l->tcp, sa.ss_family);
    uv_idle_init(options->loop, &l->idle);
    l->open_handles = 2;
    l->handshakes = handshakes_new(options->loop, options->handshake_ms);
    int status = listener_bind(l, (const struct sockaddr *)&sa);
    if (status != 0) {
        conn_listener_close(l, NULL, NULL);
        return error_set(err, status == UV_EADDRINUSE ? E_EXISTS : E_IO, "listen on %s: %s",
                         options->address, uv_strerror(status));
    }
    *out = l;
    return 0;
}

const char *conn_listener_address(const struct conn_listener *l)
{
    return l->address;
}

static void listener_on_closed(uv_handle_t *handle)
{
    struct conn_listener *l = handle->data;
    if (--l->open_handles) return;
    if (l->closed) l->closed(l->closed_arg);
    conn_loop_put(l->loop);
    mem_free(l);
}

void conn_listener_close(struct conn_listener *l, void (*closed)(void *arg), void *arg)
{
    l->closed = closed;
    l->closed_arg = arg;
    handshakes_unref(l->handshakes);
    l->tcp.data = l->idle.data = l;
    uv_close((uv_handle_t *)&l->idle, listener_on_closed);
    uv_close((uv_handle_t *)&l->tcp, listener_on_closed);
}

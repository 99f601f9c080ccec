/* Opens outgoing connections by resolving the host name and trying its addresses in order. */
#include "net/conn/conn_internal.h"
#include "net/conn/connect_share.h"
#include "net/tls/tls_internal.h"

#include <assert.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* The state of an outgoing connection until its socket is connected. While it exists, either a libuv request is in
 * flight or the socket of a failed attempt is being closed. */
struct conn_connect {
    union {
        uv_getaddrinfo_t lookup;
        uv_connect_t connect;
    };
    struct conn *c; /* The connection, or NULL if connecting was canceled. */
    /* A libuv request is in flight. After a cancellation, its callback frees this struct. */
    bool running;
    char host[256];
    char *tls_name; /* The server name for TLS, or NULL to use `host`. */
    unsigned handshake_ms, unacked_ms;
    uint64_t end;                /* The deadline for trying all addresses, in loop time. */
    struct addrinfo *found;      /* The result of the DNS lookup, or NULL. */
    const struct addrinfo *next; /* The next address to try, or NULL if none is left. */
    unsigned count;              /* The number of addresses in `found`. */
    int status;                  /* The libuv error of the last failed attempt. */
};

static void connect_free(struct conn_connect *cc)
{
    if (cc->found) uv_freeaddrinfo(cc->found);
    mem_free(cc->tls_name);
    mem_free(cc);
}

static void connect_fail(struct conn_connect *cc)
{
    struct conn *c = cc->c;
    unsigned count = cc->count;
    int status = cc->status;
    c->connecting = NULL;
    connect_free(cc);
    if (count > 1)
        conn_abort(c, E_IO, "%s: none of its %u addresses responds; last error: %s", c->address,
                   count, uv_strerror(status));
    else
        conn_abort(c, E_IO, "%s: %s", c->address, uv_strerror(status));
}

static void conn_limit_unacked(struct conn *c, unsigned ms)
{
    uv_os_fd_t fd;
    if (ms && uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0)
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

/* --- trying each address in turn --- */

static void connect_next(struct conn_connect *cc);

static void conn_on_attempt_closed(uv_handle_t *handle)
{
    struct conn *c = container_of((uv_tcp_t *)handle, struct conn, tcp);
    if (c->state == CONN_CLOSED) {
        conn_on_handle_closed(handle);
        return;
    }
    uv_tcp_init(c->loop->uv, &c->tcp);
    connect_next(c->connecting);
}

/* Ends a failed attempt. A socket cannot be reused for another connect, so it is closed before the next address is
 * tried. */
static void attempt_end(struct conn_connect *cc, int status)
{
    cc->status = status;
    if (cc->next)
        uv_close((uv_handle_t *)&cc->c->tcp, conn_on_attempt_closed);
    else
        connect_fail(cc);
}

static void conn_on_connected(uv_connect_t *req, int status)
{
    struct conn_connect *cc = container_of(req, struct conn_connect, connect);
    struct conn *c = cc->c;
    cc->running = false;
    /* This attempt has already timed out. */
    if (c && uv_is_closing((uv_handle_t *)&c->tcp)) return;
    if (c && status < 0) {
        attempt_end(cc, status);
        return;
    }
    if (c) {
        c->connecting = NULL;
        conn_set_tcp_options(c);
        conn_limit_unacked(c, cc->unacked_ms);
        uint64_t now = uv_now(c->loop->uv), left = cc->end > now ? cc->end - now : 1;
        conn_set_state_deadline(c, cc->handshake_ms ? cc->handshake_ms : (unsigned)left);
        c->state = CONN_HANDSHAKE;
        conn_start_reading(c);
        conn_schedule(c);
        if (c->ssl)
            conn_tls_connect(c, cc->tls_name ? cc->tls_name : cc->host);
        else
            conn_set_open(c);
    }
    connect_free(cc);
}

static void connect_dial(struct conn_connect *cc, const struct sockaddr *to)
{
    int status = uv_tcp_connect(&cc->connect, &cc->c->tcp, to, conn_on_connected);
    cc->running = status == 0;
    if (status) attempt_end(cc, status);
}

static void connect_next(struct conn_connect *cc)
{
    const struct addrinfo *now = cc->next;
    uint64_t at = uv_now(cc->c->loop->uv), left = cc->end > at ? cc->end - at : 1;
    unsigned addresses = 0;
    assert(now);
    for (const struct addrinfo *a = now; a; a = a->ai_next) addresses++;
    conn_set_state_deadline(cc->c, (unsigned)connect_share_ms(left, addresses));
    cc->next = now->ai_next;
    connect_dial(cc, now->ai_addr);
}

bool conn_connect_skip(struct conn *c)
{
    struct conn_connect *cc = c->connecting;
    if (!cc || !cc->next || uv_now(c->loop->uv) >= cc->end) return false;
    if (!uv_is_closing((uv_handle_t *)&c->tcp)) attempt_end(cc, UV_ETIMEDOUT);
    return true;
}

static void conn_on_lookup(uv_getaddrinfo_t *req, int status, struct addrinfo *found)
{
    struct conn_connect *cc = container_of(req, struct conn_connect, lookup);
    cc->running = false;
    cc->found = found;
    cc->status = status;
    for (const struct addrinfo *a = found; a; a = a->ai_next) cc->count++;
    if (!cc->c) {
        connect_free(cc);
    } else if (status < 0) {
        connect_fail(cc);
    } else {
        cc->next = found;
        connect_next(cc);
    }
}

void conn_connect_cancel(struct conn *c)
{
    struct conn_connect *cc = c->connecting;
    if (!cc) return;
    c->connecting = NULL;
    cc->c = NULL;
    if (!cc->running) connect_free(cc);
}

struct conn *conn_connect(struct uv_loop_s *loop, const struct conn_target *target,
                          const struct conn_events *events, void *owner)
{
    struct conn_loop *cl = conn_loop_get(loop);
    struct conn *c = conn_new(cl, target->tls, false);
    conn_loop_put(cl);
    conn_set_owner(c, events, owner);
    c->address = mem_strdup(target->address);
    c->check_name = target->check_name;
    if (target->node) node_client_attach(c->ssl, target->tls, target->node);
    if (c->ssl && target->http2) tls_ask_for_http2(c->ssl);
    uv_update_time(loop);
    unsigned handshake_ms = target->handshake_ms ? target->handshake_ms : CONN_HANDSHAKE_MS;
    conn_set_state_deadline(c, target->connect_ms ? target->connect_ms : handshake_ms);
    struct error err;
    struct sockaddr_storage only;
    char port[8];
    struct conn_connect *cc = mem_new(struct conn_connect);
    cc->end = c->deadline;
    cc->handshake_ms = target->connect_ms ? handshake_ms : 0;
    cc->unacked_ms = target->unacked_ms;
    cc->tls_name = target->tls_name ? mem_strdup(target->tls_name) : NULL;
    if (conn_split_address(target->address, cc->host, port, &err) != 0) {
        connect_free(cc);
        conn_abort(c, err.code, "%s", err.text);
        return c;
    }
    cc->c = c;
    c->connecting = cc;
    if (address_from_ip(cc->host, port, &only)) {
        connect_dial(cc, (const struct sockaddr *)&only);
        return c;
    }
    cc->status = address_lookup(loop, &cc->lookup, conn_on_lookup, cc->host, port);
    cc->running = cc->status == 0;
    if (cc->status) connect_fail(cc);
    return c;
}

/* The life cycle of a connection: state changes, deadlines, graceful shutdown and cleanup. */
#include "net/conn/conn_internal.h"
#include "net/conn/conn_session.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>

enum {
    /* How long a closing connection may try to send its queued bytes without making progress. */
    CONN_FINISH_MS = 30000,
    /* How long a closing connection waits for the peer's end of stream. */
    CONN_LINGER_MS = 2000,
    /* Replaces both timeouts for a hop of a tunnel. */
    CONN_TUNNEL_CLOSE_MS = 10 * 60 * 1000,
    CONN_TUNNEL_KEEPALIVE_S = 15,
    CONN_PAUSED_CHECK_MS = 1000,
};

static void conn_on_timer(uv_timer_t *timer);

struct conn *conn_new(struct conn_loop *cl, struct tls_config *tls, bool server)
{
    struct conn *c = mem_new(struct conn);
    conn_loop_ref(cl);
    c->loop = cl;
    list_init(&c->dirty);
    uv_tcp_init(cl->uv, &c->tcp);
    uv_timer_init(cl->uv, &c->timer);
    c->open_handles = 2;
    c->state = CONN_CONNECTING;
    if (tls) conn_tls_start(c, tls, server);
    return c;
}

void conn_set_owner(struct conn *c, const struct conn_events *events, void *owner)
{
    c->events = events;
    c->owner = owner;
}

void *conn_owner(const struct conn *c)
{
    return c->owner;
}

const char *conn_address(const struct conn *c)
{
    return c->address;
}

bool conn_own_ip(const struct conn *c, char out[46])
{
    struct sockaddr_storage sa = {0};
    int n = sizeof sa;
    return uv_tcp_getsockname(&c->tcp, (struct sockaddr *)&sa, &n) == 0 &&
           uv_ip_name((const struct sockaddr *)&sa, out, 46) == 0;
}

unsigned conn_peer_ip(const struct conn *c, char out[46])
{
    struct sockaddr_storage sa = {0};
    int n = sizeof sa;
    if (uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&sa, &n) != 0 ||
        uv_ip_name((const struct sockaddr *)&sa, out, 46) != 0)
        return 0;
    return ntohs(sa.ss_family == AF_INET6 ? ((const struct sockaddr_in6 *)&sa)->sin6_port
                                          : ((const struct sockaddr_in *)&sa)->sin_port);
}

int conn_descriptor(const struct conn *c)
{
    int fd;
    return uv_fileno((const uv_handle_t *)&c->tcp, &fd) == 0 ? fd : -1;
}

bool conn_is_connecting(const struct conn *c)
{
    return c->state == CONN_CONNECTING;
}

const struct tls_peer *conn_peer(const struct conn *c)
{
    static const struct tls_peer anonymous;
    return c->peer ? c->peer : &anonymous;
}

/* TCP keepalive is enabled in order to detect a peer that has disappeared. */
void conn_set_tcp_options(struct conn *c)
{
    uv_tcp_nodelay(&c->tcp, 1);
    uv_tcp_keepalive(&c->tcp, 1, 60);
}

void conn_set_tunneled(struct conn *c)
{
    c->tunneled = true;
    uv_tcp_keepalive(&c->tcp, 1, CONN_TUNNEL_KEEPALIVE_S);
}

void conn_set_open(struct conn *c)
{
    c->state = CONN_OPEN;
    handshakes_leave(c);
    c->deadline = 0;
    if (c->events->open) c->events->open(c);
}

void conn_schedule(struct conn *c)
{
    if (c->state != CONN_CLOSED && list_empty(&c->dirty)) list_push(&c->loop->dirty, &c->dirty);
}

void conn_request_sent_event(struct conn *c)
{
    c->sent_event = true;
    conn_schedule(c);
}

struct buf *conn_output(struct conn *c)
{
    if (!c->plain.data) conn_loop_lend_buffer(c->loop, &c->plain);
    conn_schedule(c);
    return &c->plain;
}

void conn_write(struct conn *c, const void *bytes, size_t n)
{
    buf_append(conn_output(c), bytes, n);
}

void conn_flush_all(struct conn *c)
{
    conn_loop_flush(c->loop);
}

int conn_poll_hangup(const struct conn *c)
{
    struct pollfd p = {.events = POLLRDHUP};
    return uv_fileno((const uv_handle_t *)&c->tcp, &p.fd) == 0 && poll(&p, 1, 0) == 1 ? p.revents
                                                                                      : 0;
}

static bool conn_needs_checks(const struct conn *c)
{
    return c->paused && c->state == CONN_OPEN && c->events->eof_ahead;
}

/* Restarts the timer only if it would otherwise fire too late. Every request moves the deadline and almost none is ever
 * reached, so it is cheaper to let the timer fire early and restart it then. */
void conn_start_timer(struct conn *c)
{
    if (!c->deadline && !conn_needs_checks(c)) return;
    uint64_t now = uv_now(c->loop->uv);
    uint64_t wait = c->deadline > now ? c->deadline - now : 0;
    if (conn_needs_checks(c) && (!c->deadline || wait > CONN_PAUSED_CHECK_MS))
        wait = CONN_PAUSED_CHECK_MS;
    if (uv_is_active((uv_handle_t *)&c->timer) && uv_timer_get_due_in(&c->timer) <= wait) return;
    uv_timer_start(&c->timer, conn_on_timer, wait, 0);
}

void conn_set_state_deadline(struct conn *c, unsigned ms)
{
    c->deadline = ms ? uv_now(c->loop->uv) + ms : 0;
    if (c->deadline) conn_start_timer(c);
}

void conn_set_deadline(struct conn *c, unsigned ms)
{
    /* The other states manage their own deadlines. */
    if (c->state == CONN_OPEN) conn_set_state_deadline(c, ms);
}

static void conn_on_timer(uv_timer_t *timer)
{
    struct conn *c = container_of(timer, struct conn, timer);
    int hangup = conn_needs_checks(c) ? conn_poll_hangup(c) : 0;
    if (hangup & POLLERR)
        conn_abort(c, E_IO, "%s: the connection is broken", c->address);
    else if (hangup & POLLRDHUP)
        c->events->eof_ahead(c);
    if (c->state == CONN_CLOSED) return;
    bool is_due = c->deadline && uv_now(c->loop->uv) >= c->deadline;
    if (is_due) c->deadline = 0;
    conn_start_timer(c);
    if (!is_due) return;
    if (c->state == CONN_OPEN && c->events->timeout)
        c->events->timeout(c);
    else if (c->state == CONN_CONNECTING && conn_connect_skip(c))
        return;
    else if (c->state == CONN_CONNECTING)
        conn_abort(c, E_TIMEOUT, "%s: connecting timed out", c->address);
    else if (c->state == CONN_HANDSHAKE)
        conn_abort(c, E_TIMEOUT, "%s: the TLS handshake timed out", c->address);
    else
        conn_abort(c, E_TIMEOUT, "%s: timed out", c->address);
}

static void conn_set_reason(struct conn *c, int code, const char *format, va_list args)
{
    if (c->reason) return;
    c->reason = mem_new(struct error);
    c->reason->code = code;
    vsnprintf(c->reason->text, sizeof c->reason->text, format, args);
}

static void conn_set_closing_deadline(struct conn *c, unsigned usual_ms)
{
    conn_set_state_deadline(c, c->tunneled ? CONN_TUNNEL_CLOSE_MS : usual_ms);
}

static void conn_start_closing(struct conn *c)
{
    if (c->state >= CONN_FINISHING) return;
    if (c->state == CONN_CONNECTING) {
        conn_close_handles(c);
        return;
    }
    /* The peer is not authenticated yet, so it must not receive the queued data. */
    if (c->state == CONN_HANDSHAKE) conn_discard_output(c);
    c->state = CONN_FINISHING;
    handshakes_leave(c);
    c->paused = c->resume = false;
    buf_free(&c->held);
    /* Reading continues only to detect the peer's end of stream. Any data is dropped. */
    conn_start_reading(c);
    conn_set_closing_deadline(c, CONN_FINISH_MS);
    conn_schedule(c);
}

void conn_close(struct conn *c, int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    conn_set_reason(c, code, format, args);
    va_end(args);
    conn_start_closing(c);
}

void conn_abort(struct conn *c, int code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    conn_set_reason(c, code, format, args);
    va_end(args);
    conn_close_handles(c);
}

static void conn_on_discarded(struct conn *c, const struct error *reason)
{
    (void)c, (void)reason;
}

void conn_discard(struct conn *c)
{
    static const struct conn_events events = {.closed = conn_on_discarded};
    if (!c) return;
    conn_set_owner(c, &events, NULL);
    conn_abort(c, E_CLOSED, "no longer needed");
}

void conn_on_eof(struct conn *c)
{
    if (c->eof) return;
    c->eof = true;
    if (c->state == CONN_LINGERING)
        conn_close_handles(c);
    else if (c->state == CONN_HANDSHAKE)
        conn_abort(c, E_CLOSED, "%s: closed during the TLS handshake", c->address);
    else if (c->state == CONN_OPEN && c->events->eof)
        c->events->eof(c);
    else
        conn_close(c, E_CLOSED, "%s: closed by the peer", c->address);
}

/* Called when a closing connection has sent all its queued bytes. It shuts down TLS once, and then waits for the peer's
 * end of stream. */
static void conn_on_all_sent(struct conn *c)
{
    if (!c->shutdown_sent) {
        c->shutdown_sent = true;
        if (c->ssl) conn_tls_shutdown(c);
        if (c->out.len) {
            conn_schedule(c);
            return;
        }
    }
    if (c->eof) {
        conn_close_handles(c);
        return;
    }
    int fd;
    if (uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0) shutdown(fd, SHUT_WR);
    c->state = CONN_LINGERING;
    conn_set_closing_deadline(c, CONN_LINGER_MS);
}

void conn_run(struct conn *c)
{
    if (c->resume) {
        c->resume = false;
        struct buf held = c->held;
        c->held = BUF_INIT;
        conn_input(c, held.data, held.len);
        buf_free(&held);
    }
    bool progress = conn_flush(c);
    if (c->state == CONN_FINISHING) {
        if (progress) conn_set_closing_deadline(c, CONN_FINISH_MS);
        if (!conn_queued(c) && !c->pending_write && !c->out.len) conn_on_all_sent(c);
    } else if (c->state == CONN_OPEN && (progress || c->sent_event)) {
        c->sent_event = false;
        if (c->events->sent) c->events->sent(c);
    }
}

void conn_on_handle_closed(uv_handle_t *handle)
{
    struct conn *c = handle->data;
    if (--c->open_handles) return;
    static const struct error unknown = {E_CLOSED, "closed"};
    if (c->events) c->events->closed(c, c->reason ? c->reason : &unknown);
    conn_tls_free(c);
    conn_loop_reclaim_buffer(c->loop, &c->plain);
    conn_loop_reclaim_buffer(c->loop, &c->out);
    buf_free(&c->held);
    conn_loop_put(c->loop);
    mem_free(c->reason);
    mem_free(c->address);
    mem_free(c);
}

void conn_close_handles(struct conn *c)
{
    if (c->state == CONN_CLOSED) return;
    bool reset = c->state == CONN_OPEN && c->reason;
    c->state = CONN_CLOSED;
    handshakes_leave(c);
    list_remove(&c->dirty);
    conn_connect_cancel(c);
    if (c->pair) conn_pair_end(c);
    c->tcp.data = c->timer.data = c;
    uv_close((uv_handle_t *)&c->timer, conn_on_handle_closed);
    /* The socket of a failed connect attempt is already being closed. */
    if (uv_is_closing((uv_handle_t *)&c->tcp)) return;
    if (!reset || uv_tcp_close_reset(&c->tcp, conn_on_handle_closed) != 0)
        uv_close((uv_handle_t *)&c->tcp, conn_on_handle_closed);
}

/* Implements in-process connections (conn_connect_in_process), copying between two connections (conn_join), and
 * tunnels that end in this process (conn_join_pair). */
#include "net/conn/conn_internal.h"
#include "net/tls/tls_internal.h"

#include <assert.h>

/* --- in-process connections --- */

void conn_pair_end(struct conn *c)
{
    struct conn *other = c->pair;
    c->pair = other->pair = NULL;
    if (other->state == CONN_HANDSHAKE && c->reason)
        conn_abort(other, c->reason->code, "%s", c->reason->text);
}

static int pair_open(struct conn *a, struct conn *b)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) != 0) return -errno;
    int status = uv_tcp_open(&a->tcp, fds[0]);
    if (status != 0) close(fds[0]);
    int second = uv_tcp_open(&b->tcp, fds[1]);
    if (second != 0) close(fds[1]);
    return status ? status : second;
}

struct conn *conn_connect_in_process(struct uv_loop_s *loop, const struct conn_target *target,
                                     const struct conn_events *events, void *owner,
                                     struct conn **other_end)
{
    assert(target->tls);
    struct conn_loop *cl = conn_loop_get(loop);
    struct conn *c = conn_new(cl, target->tls, false), *other = conn_new(cl, NULL, false);
    conn_loop_put(cl);
    conn_set_owner(c, events, owner);
    c->address = mem_strdup(target->address);
    other->address = mem_strdup(target->address);
    c->check_name = target->check_name;
    if (target->node) node_client_attach(c->ssl, target->tls, target->node);
    if (target->http2) tls_ask_for_http2(c->ssl);
    *other_end = other;
    char host[256], port[8];
    struct error err = {0};
    int status = conn_split_address(target->address, host, port, &err) ? 0 : pair_open(c, other);
    if (status) error_set(&err, E_IO, "%s: %s", target->address, uv_strerror(status));
    if (err.code) {
        conn_abort(c, err.code, "%s", err.text);
        conn_abort(other, err.code, "%s", err.text);
        return c;
    }
    c->pair = other;
    other->pair = c;
    uv_update_time(loop);
    c->state = CONN_HANDSHAKE;
    conn_set_state_deadline(c, target->handshake_ms ? target->handshake_ms : CONN_HANDSHAKE_MS);
    other->state = CONN_OPEN;
    conn_start_reading(c);
    conn_start_reading(other);
    conn_tls_connect(c, target->tls_name ? target->tls_name : host);
    return c;
}

/* --- copying --- */

/* The number of bytes that may be queued for a slow receiver before the sender is paused. */
enum { JOIN_AHEAD = 256 * 1024 };

struct conn_join {
    /* The two joined connections. An entry becomes NULL when its connection closes. */
    struct conn *ends[2];
};

static struct conn **join_other(struct conn *c)
{
    struct conn_join *j = conn_owner(c);
    return &j->ends[j->ends[0] == c];
}

static void join_on_data(struct conn *c, const char *bytes, size_t n)
{
    struct conn *to = *join_other(c);
    if (!to) return;
    conn_write(to, bytes, n);
    if (conn_queued(to) > JOIN_AHEAD) conn_pause(c, true);
}

static void join_on_sent(struct conn *c)
{
    struct conn *from = *join_other(c);
    if (from && conn_queued(c) <= JOIN_AHEAD / 4) conn_pause(from, false);
}

static void join_on_closed(struct conn *c, const struct error *reason)
{
    struct conn_join *j = conn_owner(c);
    struct conn *other = *join_other(c);
    j->ends[j->ends[1] == c] = NULL;
    /* A graceful close still delivers the queued bytes. */
    if (other)
        conn_close(other, reason->code, "%s", reason->text);
    else
        mem_free(j);
}

void conn_join(struct conn *a, struct conn *b)
{
    static const struct conn_events events = {
        .data = join_on_data, .sent = join_on_sent, .closed = join_on_closed};
    struct conn_join *j = mem_new(struct conn_join);
    j->ends[0] = a;
    j->ends[1] = b;
    conn_set_owner(a, &events, j);
    conn_set_owner(b, &events, j);
    conn_set_deadline(a, 0);
    conn_set_deadline(b, 0);
}

/* --- tunnels that end in this process --- */

bool conn_open_socket(struct conn *c, int fd)
{
    int status = uv_tcp_open(&c->tcp, fd);
    c->tunneled = true;
    if (status == 0) return true;
    close(fd);
    conn_abort(c, E_IO, "%s: %s", c->address, uv_strerror(status));
    return false;
}

void conn_join_socket(struct conn *c, int fd)
{
    struct conn *end = conn_new(c->loop, NULL, false);
    end->address = mem_strdup(c->address);
    conn_set_tunneled(c);
    conn_join(c, end);
    if (!conn_open_socket(end, fd)) return;
    end->state = CONN_OPEN;
    conn_start_reading(end);
}

int conn_join_pair(struct conn *c, struct error *err)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) != 0) {
        error_set(err, E_IO, "cannot create a socket: %s", uv_strerror(-errno));
        conn_discard(c);
        return E_IO;
    }
    conn_join_socket(c, fds[0]);
    return fds[1];
}

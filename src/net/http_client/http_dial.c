#include "net/http_client/http_dial.h"

#include "net/conn/conn.h"
#include "net/http_client/http_client_internal.h"
#include "net/http_client/proxy_handshake.h"

#include <assert.h>

enum { DIAL_MS = 5000, DIAL_LEAST_MS = 250, DIAL_REFUSAL_MAX = 300 };

struct http_dial {
    struct uv_loop_s *loop;
    char *address;
    uint64_t end; /* The deadline for all attempts together, in loop time. */
    /* The in-process connection that carries the client's ciphertext, or NULL if the client has closed it. */
    struct conn *inner;
    struct buf early;             /* Ciphertext that the client sent before a route was open. */
    struct conn *direct;          /* The direct connection that is being opened, or NULL. */
    struct proxy_handshake proxy; /* It is used if `direct` leads to a proxy. */
    unsigned proxy_ms;
    struct http_client *other;
    struct http_call *call; /* The upgrade request to the intermediate server, or NULL. */
    struct http_dial_result result;
    void (*then)(void *arg, const struct http_dial_result *result);
    void *arg;
};

const char *http_dial_address(const struct http_dial *d)
{
    return d->address;
}

bool http_dial_is_wanted(const struct http_dial *d)
{
    return d->inner != NULL;
}

static void dial_free(struct http_dial *d)
{
    mem_free(d->address);
    buf_free(&d->early);
    proxy_handshake_free(&d->proxy);
    mem_free(d);
}

static void dial_on_dropped(struct conn *c, const struct error *reason)
{
    (void)c, (void)reason;
}

void http_dial_fail(struct http_dial *d, int code, const char *text)
{
    static const struct conn_events dropped = {.closed = dial_on_dropped};
    if (d->inner) {
        conn_set_owner(d->inner, &dropped, NULL);
        conn_abort(d->inner, code, "%s", text);
    }
    dial_free(d);
}

/* --- the client's connection, until a route is open --- */

static void inner_on_data(struct conn *c, const char *bytes, size_t n)
{
    buf_append(&((struct http_dial *)conn_owner(c))->early, bytes, n);
}

static void inner_on_closed(struct conn *c, const struct error *reason)
{
    struct http_dial *d = conn_owner(c);
    d->inner = NULL;
    if (d->direct) conn_abort(d->direct, reason->code, "no longer needed");
    if (d->call) http_call_cancel(d->call);
}

/* --- one attempt --- */

/* Reports the result of an attempt to the dialer, which may then try another route. */
static void dial_settle(struct http_dial *d)
{
    const struct http_dial_result result = d->result;
    void (*then)(void *, const struct http_dial_result *) = d->then;
    void *arg = d->arg;
    if (result.open) dial_free(d);
    then(arg, &result);
}

static void dial_join(struct http_dial *d, struct conn *outer, struct str rest)
{
    d->result.open = true;
    conn_join(d->inner, outer);
    conn_write(outer, d->early.data, d->early.len);
    conn_write(d->inner, rest.p, rest.n);
}

static void direct_on_open(struct conn *c)
{
    struct http_dial *d = conn_owner(c);
    d->direct = NULL;
    dial_join(d, c, STR(""));
    dial_settle(d);
}

static void direct_on_closed(struct conn *c, const struct error *reason)
{
    struct http_dial *d = conn_owner(c);
    d->direct = NULL;
    d->result.err = *reason;
    dial_settle(d);
}

static void proxy_send(struct http_dial *d)
{
    conn_write(d->direct, d->proxy.output.data, d->proxy.output.len);
    buf_clear(&d->proxy.output);
}

static void proxy_on_open(struct conn *c)
{
    struct http_dial *d = conn_owner(c);
    conn_set_deadline(c, d->proxy_ms);
    proxy_send(d);
}

static void proxy_on_timeout(struct conn *c)
{
    conn_abort(c, E_TIMEOUT, "no response to CONNECT");
}

static void proxy_on_data(struct conn *c, const char *bytes, size_t n)
{
    struct http_dial *d = conn_owner(c);
    struct error err;
    if (proxy_handshake_read(&d->proxy, (struct str){bytes, n}, &err)) {
        conn_abort(c, err.code, "%s", err.text);
        return;
    }
    proxy_send(d);
    if (d->proxy.state != PROXY_OPEN) return;
    conn_set_deadline(c, 0);
    d->direct = NULL;
    dial_join(d, c, buf_str(&d->proxy.input));
    dial_settle(d);
}

static void dial_proxy(struct http_dial *d, const struct http_route *way, unsigned ms)
{
    static const struct conn_events events = {.open = proxy_on_open,
                                              .data = proxy_on_data,
                                              .timeout = proxy_on_timeout,
                                              .closed = direct_on_closed};
    proxy_handshake_begin(&d->proxy, way->proxy, d->address);
    d->proxy_ms = ms;
    d->direct = conn_connect(
        d->loop, &(struct conn_target){.address = way->address, .handshake_ms = ms}, &events, d);
}

static void other_on_status(struct http_call *c, int status, struct str type)
{
    (void)type;
    ((struct http_dial *)http_call_data(c))->result.status = status;
}

static void other_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct error *err = &((struct http_dial *)http_call_data(c))->result.err;
    size_t have = strlen(err->text);
    if (n > DIAL_REFUSAL_MAX - have) n = DIAL_REFUSAL_MAX - have;
    memcpy(err->text + have, bytes, n);
    err->text[have + n] = '\0';
}

static void other_on_upgraded(struct http_call *c, struct conn *conn, struct str rest)
{
    struct http_dial *d = http_call_data(c);
    if (d->inner)
        dial_join(d, conn, rest);
    else
        conn_discard(conn);
}

static void other_on_done(struct http_call *c, const struct error *err)
{
    struct http_dial *d = http_call_data(c);
    d->call = NULL;
    http_client_close(d->other);
    if (err->code)
        d->result.err = *err;
    else if (!d->result.open)
        d->result.err.code = E_DENIED;
    dial_settle(d);
}

static void dial_through(struct http_dial *d, const struct http_route *way, unsigned ms)
{
    static const struct http_call_events events = {
        .status = other_on_status, .body = other_on_body, .done = other_on_done};
    d->other = http_client_new(d->loop, way->address, way->tls);
    if (way->conn) http_client_adopt(d->other, way->conn);
    d->call = http_call(d->other, "GET", way->through, "Connection: Upgrade\r\nUpgrade: tcp\r\n",
                        NULL, 0, ms, &events, d);
    http_call_on_upgrade(d->call, other_on_upgraded);
}

unsigned http_dial_attempt_ms(const struct http_dial *d)
{
    uint64_t now = uv_now(d->loop), half = d->end > now ? (d->end - now) / 2 : 0;
    return half > DIAL_LEAST_MS ? (unsigned)half : DIAL_LEAST_MS;
}

void http_dial_try(struct http_dial *d, const struct http_route *way,
                   void (*then)(void *arg, const struct http_dial_result *result), void *arg)
{
    static const struct conn_events events = {.open = direct_on_open, .closed = direct_on_closed};
    assert(d->inner && !d->call && !d->direct);
    unsigned ms = http_dial_attempt_ms(d);
    d->then = then;
    d->arg = arg;
    d->result = (struct http_dial_result){.open = false};
    if (way->proxy) {
        dial_proxy(d, way, ms);
        return;
    }
    if (way->through) {
        dial_through(d, way, ms);
        return;
    }
    struct conn_target target = {.address = way->address, .handshake_ms = ms};
    d->direct = conn_connect(d->loop, &target, &events, d);
}

struct conn *http_dial(const struct http_dialer *dialer, struct uv_loop_s *loop,
                       const struct conn_target *target, const struct conn_events *events,
                       void *owner)
{
    static const struct conn_events inner = {.data = inner_on_data, .closed = inner_on_closed};
    struct http_dial *d = mem_new(struct http_dial);
    struct conn *c = conn_connect_in_process(loop, target, events, owner, &d->inner);
    conn_set_owner(d->inner, &inner, d);
    d->loop = loop;
    d->address = mem_strdup(target->address);
    d->end = uv_now(loop) + (target->handshake_ms ? target->handshake_ms : DIAL_MS);
    dialer->dial(dialer->ctx, d);
    return c;
}

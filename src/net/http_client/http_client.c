/* Manages the connection of the HTTP/1.1 client. It is opened for the first call, reused for later calls, and replaced
 * when it is lost. */
#include "net/http_client/http_client_internal.h"

#include "net/conn/conn.h"
#include "net/http_client/http_dial.h"
#include "net/tls/tls_internal.h"

#include <assert.h>

/* The upper limit on the time to connect, whatever the timeout of the call. */
enum { CLIENT_CONNECT_MS = 30 * 1000 };

static void call_end(struct http_call *call, const struct error *err)
{
    call->events.done(call, err);
    buf_free(&call->request);
    mem_free(call);
}

static void client_on_freed(uv_handle_t *handle)
{
    struct http_client *hc = container_of((uv_timer_t *)handle, struct http_client, deferred);
    mem_free(hc->address);
    mem_free(hc->host);
    mem_free(hc->tls_name);
    buf_free(&hc->response.head);
    mem_free(hc);
}

static void client_on_later(uv_timer_t *timer)
{
    struct http_client *hc = container_of(timer, struct http_client, deferred);
    for (struct http_call *call; (call = hc->failed);) {
        hc->failed = call->next_failed;
        if (!hc->failed) hc->last_failed = &hc->failed;
        call_end(call, &call->err);
    }
    if (hc->closing)
        uv_close((uv_handle_t *)timer, client_on_freed);
    else
        http_client_next(hc);
}

void http_call_fail(struct http_call *call, int code, const char *text)
{
    struct http_client *hc = call->client;
    error_set(&call->err, code, "%s", text);
    list_remove(&call->link);
    *hc->last_failed = call;
    hc->last_failed = &call->next_failed;
    uv_timer_start(&hc->deferred, client_on_later, 0, 0);
}

struct http_call *http_client_take_call(struct http_client *hc)
{
    struct http_call *call = hc->current;
    hc->current = NULL;
    hc->response.call = NULL;
    return call;
}

static void client_on_dropped_closed(struct conn *c, const struct error *reason)
{
    (void)c;
    (void)reason;
}

void http_client_drop_conn(struct http_client *hc, bool gracefully)
{
    static const struct conn_events dropped = {.closed = client_on_dropped_closed};
    struct conn *c = hc->conn;
    if (!c) return;
    hc->conn = NULL;
    conn_set_owner(c, &dropped, NULL);
    if (gracefully)
        conn_close(c, 0, "done");
    else
        conn_abort(c, 0, "no longer needed");
}

/* Handles the loss of the connection by retrying or failing the running call. */
static void client_on_conn_lost(struct http_client *hc, const struct error *reason)
{
    struct http_call *call = http_client_take_call(hc);
    if (!call) return;
    if (hc->reused && call->idempotent && !call->response_begun && !call->retried &&
        reason->code != E_TIMEOUT) {
        /* The server closed the idle connection just as the call reused it. */
        call->retried = true;
        /* Put the call back at the head of the queue. */
        list_push(hc->queue.next, &call->link);
        return;
    }
    struct error err = *reason;
    if (err.code == 0) err.code = E_CLOSED;
    if (hc->opened && !call->idempotent && !call->response_begun) err.code = E_UNKNOWN;
    call_end(call, &err);
}

static void client_fail(struct http_client *hc, int code, const char *text)
{
    struct error err;
    error_set(&err, code, "%s: %s", hc->address, text);
    http_client_drop_conn(hc, false);
    client_on_conn_lost(hc, &err);
    http_client_next(hc);
}

static void client_finish_call(struct http_client *hc, bool keep)
{
    static const struct error no_error;
    struct http_call *call = http_client_take_call(hc);
    /* A server that responds before the end of an upload may still expect the rest. */
    if (keep && !call->is_writing) {
        hc->reused = true;
        conn_set_deadline(hc->conn, 0);
        conn_pause(hc->conn, false);
    } else {
        http_client_drop_conn(hc, true);
    }
    call_end(call, &no_error);
    http_client_next(hc);
}

/* Passes the connection to the call's `upgraded` callback after the server has switched protocols. */
static void client_hand_over(struct http_client *hc, struct str rest)
{
    static const struct error no_error;
    struct http_call *call = http_client_take_call(hc);
    struct conn *c = hc->conn;
    hc->conn = NULL;
    conn_set_deadline(c, 0);
    call->upgraded(call, c, rest);
    call_end(call, &no_error);
    http_client_next(hc);
}

static void client_on_data(struct conn *c, const char *bytes, size_t n)
{
    struct http_client *hc = conn_owner(c);
    if (!hc->current) {
        /* The server sent data although no request is outstanding. */
        http_client_drop_conn(hc, false);
        return;
    }
    conn_set_deadline(c, hc->current->timeout_ms);
    size_t used;
    bool good = http_response_parse(&hc->response, bytes, n, &used);
    if (hc->conn != c || !hc->current) return; /* A callback has canceled the call. */
    if (hc->response.complete && hc->response.parser.head.upgrade && hc->current->upgraded)
        client_hand_over(hc, (struct str){bytes + used, n - used});
    else if (hc->response.complete)
        client_finish_call(hc, used == n && hc->response.parser.head.keep_alive &&
                                   !hc->response.parser.head.upgrade);
    else if (!good)
        client_fail(hc, E_INVALID, "malformed response");
}

static void client_on_open(struct conn *c)
{
    struct http_client *hc = conn_owner(c);
    hc->opened = true;
    if (hc->current) conn_set_deadline(c, hc->current->timeout_ms);
}

static void client_on_sent(struct conn *c)
{
    struct http_call *call = ((struct http_client *)conn_owner(c))->current;
    if (!call || !call->is_upload) return;
    conn_set_deadline(c, call->timeout_ms);
    if (call->sent) call->sent(call);
}

static void client_on_eof(struct conn *c)
{
    struct http_client *hc = conn_owner(c);
    size_t used;
    bool is_cut_off = hc->current && hc->current->response_begun &&
                      !http_response_parse(&hc->response, NULL, 0, &used);
    if (hc->conn != c) return;
    if (!is_cut_off && hc->current && hc->response.complete)
        client_finish_call(hc, false);
    else
        client_fail(hc, E_CLOSED, "closed by the server");
}

static void client_on_timeout(struct conn *c)
{
    struct http_client *hc = conn_owner(c);
    client_fail(hc, E_TIMEOUT, "no response in time");
}

static void client_on_closed(struct conn *c, const struct error *reason)
{
    struct http_client *hc = conn_owner(c);
    hc->conn = NULL;
    client_on_conn_lost(hc, reason);
    http_client_next(hc);
}

static const struct conn_events client_events = {
    .open = client_on_open,
    .data = client_on_data,
    .eof = client_on_eof,
    .sent = client_on_sent,
    .timeout = client_on_timeout,
    .closed = client_on_closed,
};

void http_client_next(struct http_client *hc)
{
    if (hc->current || hc->closing || list_empty(&hc->queue)) return;
    struct http_call *call = container_of(list_shift(&hc->queue), struct http_call, link);
    hc->current = call;
    if (!hc->conn) {
        struct conn_target target = {
            .address = hc->address,
            .tls = hc->tls,
            .check_name = hc->tls && tls_checks_server(hc->tls),
            .tls_name = hc->tls_name,
            .handshake_ms =
                call->timeout_ms < CLIENT_CONNECT_MS ? call->timeout_ms : CLIENT_CONNECT_MS,
        };
        if (hc->connect_ms && (!target.handshake_ms || hc->connect_ms < target.handshake_ms))
            target.handshake_ms = hc->connect_ms;
        hc->reused = hc->opened = false;
        hc->conn = hc->dialer ? http_dial(hc->dialer, hc->loop, &target, &client_events, hc)
                              : conn_connect(hc->loop, &target, &client_events, hc);
    }
    http_response_begin(&hc->response, call);
    conn_set_deadline(hc->conn, call->timeout_ms);
    conn_write(hc->conn, call->request.data, call->request.len);
}

struct http_client *http_client_new(struct uv_loop_s *loop, const char *address,
                                    struct tls_config *tls)
{
    struct http_client *hc = mem_new(struct http_client);
    hc->loop = loop;
    hc->address = mem_strdup(address);
    hc->tls = tls;
    list_init(&hc->queue);
    hc->last_failed = &hc->failed;
    uv_timer_init(loop, &hc->deferred);
    return hc;
}

void http_client_set_host(struct http_client *hc, struct str host)
{
    mem_free(hc->host);
    hc->host = mem_strndup(host.p, host.n);
}

void http_client_set_tls_name(struct http_client *hc, const char *name)
{
    mem_free(hc->tls_name);
    hc->tls_name = mem_strdup(name);
}

void http_client_limit_connect(struct http_client *hc, unsigned ms)
{
    hc->connect_ms = ms;
}

bool http_client_last_call_was_sent(const struct http_client *hc)
{
    return hc->opened;
}

void http_client_set_dialer(struct http_client *hc, const struct http_dialer *dialer)
{
    hc->dialer = dialer;
}

void http_client_adopt(struct http_client *hc, struct conn *c)
{
    assert(!hc->conn);
    hc->conn = c;
    hc->opened = true;
    conn_set_owner(c, &client_events, hc);
}

void http_client_close(struct http_client *hc)
{
    assert(!hc->closing);
    hc->closing = true;
    http_client_drop_conn(hc, false);
    struct http_call *current = http_client_take_call(hc);
    if (current) http_call_fail(current, E_CLOSED, "the client was closed");
    while (!list_empty(&hc->queue))
        http_call_fail(container_of(hc->queue.next, struct http_call, link), E_CLOSED,
                       "the client was closed");
    uv_timer_start(&hc->deferred, client_on_later, 0, 0);
}

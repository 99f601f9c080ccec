/* Creates, pauses and cancels the calls of the HTTP/1.1 client, and formats their requests. */
#include "net/conn/conn.h"
#include "net/http_client/http_client_internal.h"

#include <assert.h>

static bool call_is_printable(const char *text)
{
    for (; *text; text++)
        if ((unsigned char)*text <= ' ' || *text == 127) return false;
    return true;
}

void http_put_escaped(struct str text, const char *plain, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (letter || (c && (strchr("-._~", c) || strchr(plain, c))))
            buf_putc(out, (char)c);
        else
            buf_printf(out, "%%%02X", c);
    }
}

static void call_write_request(struct http_call *call, const char *method, const char *target,
                               const char *headers, struct str body)
{
    struct buf *out = &call->request;
    const char *host = call->client->host ? call->client->host : call->client->address;
    buf_printf(out, "%s %s HTTP/1.1\r\nHost: %s\r\n", method, target, host);
    if (headers) buf_puts(out, headers);
    if (body.n || !call->idempotent) buf_printf(out, "Content-Length: %zu\r\n", body.n);
    buf_puts(out, "\r\n");
    buf_append(out, body.p, body.n);
}

struct http_call *http_call(struct http_client *hc, const char *method, const char *target,
                            const char *headers, const void *body, size_t n, unsigned timeout_ms,
                            const struct http_call_events *events, void *data)
{
    assert(!hc->closing);
    struct http_call *call = mem_new(struct http_call);
    call->client = hc;
    list_init(&call->link);
    call->events = *events;
    call->data = data;
    call->timeout_ms = timeout_ms;
    call->is_head = strcmp(method, "HEAD") == 0;
    call->idempotent = call->is_head || strcmp(method, "GET") == 0;
    if (!call_is_printable(method) || !call_is_printable(target)) {
        http_call_fail(call, E_INVALID, "the method or target holds spaces or control characters");
        return call;
    }
    call_write_request(call, method, target, headers, (struct str){body, n});
    list_push(&hc->queue, &call->link);
    http_client_next(hc);
    return call;
}

void *http_call_data(struct http_call *c)
{
    return c->data;
}

void http_call_on_upgrade(struct http_call *c,
                          void (*upgraded)(struct http_call *c, struct conn *conn, struct str rest))
{
    c->upgraded = upgraded;
}

void http_call_cancel(struct http_call *c)
{
    struct http_client *hc = c->client;
    if (c->err.code) return; /* The call has already failed. */
    if (c == hc->current) {
        http_client_take_call(hc);
        http_client_drop_conn(hc, false);
    }
    http_call_fail(c, E_CLOSED, "cancelled");
}

void http_call_pause(struct http_call *c, bool paused)
{
    if (c == c->client->current && c->client->conn) conn_pause(c->client->conn, paused);
}

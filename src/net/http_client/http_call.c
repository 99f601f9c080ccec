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

/* Creates a call, whose request so far lacks the length of the body and the end of the headers. */
static struct http_call *call_new(struct http_client *hc, const char *method, const char *target,
                                  const char *headers, unsigned timeout_ms,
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
    buf_printf(&call->request, "%s %s HTTP/1.1\r\nHost: %s\r\n", method, target,
               hc->host ? hc->host : hc->address);
    if (headers) buf_puts(&call->request, headers);
    if (!call_is_printable(method) || !call_is_printable(target))
        http_call_fail(call, E_INVALID,
                       "the method or target contains spaces or control characters");
    return call;
}

static struct http_call *call_queue(struct http_call *call)
{
    if (call->err.code) return call;
    list_push(&call->client->queue, &call->link);
    http_client_next(call->client);
    return call;
}

struct http_call *http_call(struct http_client *hc, const char *method, const char *target,
                            const char *headers, const void *body, size_t n, unsigned timeout_ms,
                            const struct http_call_events *events, void *data)
{
    struct http_call *call = call_new(hc, method, target, headers, timeout_ms, events, data);
    call->idempotent = call->is_head || strcmp(method, "GET") == 0;
    if (n || !call->idempotent) buf_printf(&call->request, "Content-Length: %zu\r\n", n);
    buf_puts(&call->request, "\r\n");
    buf_append(&call->request, body, n);
    return call_queue(call);
}

struct http_call *http_call_upload(struct http_client *hc, const char *method, const char *target,
                                   const char *headers, const uint64_t *length, unsigned timeout_ms,
                                   const struct http_call_events *events, void *data)
{
    assert(!hc->current && list_empty(&hc->queue));
    struct http_call *call = call_new(hc, method, target, headers, timeout_ms, events, data);
    call->is_upload = call->is_writing = true;
    call->is_chunked = !length;
    if (length)
        buf_printf(&call->request, "Content-Length: %llu\r\n\r\n", (unsigned long long)*length);
    else
        buf_puts(&call->request, "Transfer-Encoding: chunked\r\n\r\n");
    return call_queue(call);
}

/* Returns the connection on which the call is running, or NULL. */
static struct conn *call_conn(const struct http_call *c)
{
    return c == c->client->current ? c->client->conn : NULL;
}

void http_call_on_sent(struct http_call *c, void (*sent)(struct http_call *c))
{
    c->sent = sent;
}

void http_call_write(struct http_call *c, struct str bytes, bool is_last)
{
    if (!c->is_writing || !call_conn(c)) return;
    struct buf *out = conn_output(call_conn(c));
    /* An empty chunk would end the body. */
    bool frames = c->is_chunked && bytes.n;
    if (frames) buf_printf(out, "%zx\r\n", bytes.n);
    buf_append(out, bytes.p, bytes.n);
    if (frames) buf_puts(out, "\r\n");
    if (c->is_chunked && is_last) buf_puts(out, "0\r\n\r\n");
    c->is_writing = !is_last;
}

size_t http_call_queued(const struct http_call *c)
{
    return call_conn(c) ? conn_queued(call_conn(c)) : 0;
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
    if (call_conn(c)) conn_pause(call_conn(c), paused);
}

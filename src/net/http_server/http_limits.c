/* Limits the memory of incomplete requests, and builds the error responses that the server generates itself, which are
 * Kubernetes Status objects. */
#include "net/http_server/http_server_internal.h"

#include "base/mem.h"
#include "proto/record/record.h"

struct http_refusal {
    int status;
    const char *reason, *message;
};

static const struct http_refusal http_refusals[] = {
    {.status = 400, .reason = "BadRequest", .message = "the request is malformed"},
    {.status = 401, .reason = "Unauthorized", .message = "Unauthorized"},
    {.status = 405, .reason = "MethodNotAllowed", .message = "the method is unknown"},
    {.status = 408, .reason = "Timeout", .message = "the request did not arrive in time"},
    {.status = 413, .reason = "RequestEntityTooLarge", .message = "the request body is too large"},
    {.status = 414,
     .reason = "BadRequest",
     .message = "the request target is too long: the limits are 1 MiB, of which 32 KiB for the "
                "path, and 16384 parameters"},
    {.status = 417,
     .reason = "BadRequest",
     .message = "only \\\"Expect: 100-continue\\\" is supported"},
    {.status = 431, .reason = "BadRequest", .message = "the request headers are too large"},
    {.status = 501,
     .reason = "BadRequest",
     .message = "the method or transfer encoding is not supported"},
    {.status = 503, .reason = "ServiceUnavailable", .message = "too many connections or requests"},
    {.status = 505, .reason = "BadRequest", .message = "only HTTP/1.0 and HTTP/1.1 are supported"},
};

void http_incomplete_begin(struct http_session *s)
{
    list_push(&s->server->incomplete, &s->incomplete);
}

void http_incomplete_end(struct http_session *s)
{
    s->server->incomplete_bytes -= s->incomplete_bytes;
    s->incomplete_bytes = 0;
    list_remove(&s->incomplete);
}

/* When the memory limit is exceeded, the oldest incomplete requests are disconnected first. Normal requests arrive
 * quickly, so the oldest ones come from the slowest clients. */
int http_incomplete_set(struct http_session *s, size_t bytes)
{
    struct http_server *server = s->server;
    server->incomplete_bytes += bytes - s->incomplete_bytes;
    s->incomplete_bytes = bytes;
    while (server->incomplete_bytes > server->options.incomplete_max) {
        struct http_session *first =
            container_of(server->incomplete.next, struct http_session, incomplete);
        if (first == s) return 503;
        http_incomplete_end(first);
        conn_abort(first->conn, E_BUSY, "incomplete requests take too much memory");
    }
    return 0;
}

int http_incomplete_grow(struct http_session *s)
{
    return http_incomplete_set(s, s->x->head.cap + s->x->body.cap);
}

static const struct http_refusal *find_refusal(int status)
{
    const struct http_refusal *r = http_refusals;
    while (r->status != status && r + 1 < http_refusals + sizeof http_refusals / sizeof *r) r++;
    return r;
}

char *http_refusal_body(int *status)
{
    const struct http_refusal *r = find_refusal(*status);
    *status = r->status;
    return http_failure_body(r->status, r->reason, r->message);
}

char *http_failure_body(int status, const char *reason, const char *message)
{
    struct buf json = BUF_INIT;
    record_write_json(&json, RECORD(FIELD_TEXT("kind", "Status"), FIELD_TEXT("apiVersion", "v1"),
                                    FIELD_MAP("metadata", FIELD_NONE),
                                    FIELD_TEXT("status", "Failure"), FIELD_TEXT("message", message),
                                    FIELD_TEXT("reason", reason), FIELD_INT("code", status)));
    buf_putc(&json, '\n');
    return buf_detach(&json);
}

void http_refuse(struct http_session *s, int status)
{
    http_incomplete_end(s);
    mem_auto char *body = http_refusal_body(&status);
    struct http_head head = {status, "application/json",
                             status == 503 ? "Retry-After: 1\r\n" : NULL, true};
    struct buf *out = http_write_head(s, &head);
    buf_printf(out, "Content-Length: %zu\r\n\r\n", strlen(body));
    if (!s->x || !s->x->is_head) buf_puts(out, body);
    conn_close(s->conn, E_INVALID, "%s", find_refusal(status)->message);
}

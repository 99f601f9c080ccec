/* Two connections that are copied to each other. */
#include "net/http_forward/http_forward_internal.h"

static void join_on_client_bytes(struct http_raw *r, const void *bytes, size_t n)
{
    struct http_forward *f = http_raw_data(r);
    if (!f->server) return;
    conn_set_deadline(f->server, f->options.idle_ms);
    conn_write(f->server, bytes, n);
    if (conn_queued(f->server) > FORWARD_AHEAD) http_raw_pause(r, true);
}

static void join_on_client_drained(struct http_raw *r)
{
    struct http_forward *f = http_raw_data(r);
    if (f->server) conn_pause(f->server, false);
}

static void join_on_client_closed(struct http_raw *r)
{
    struct http_forward *f = http_raw_data(r);
    f->raw = NULL;
    if (f->server) conn_close(f->server, 0, "the client has closed its side");
    http_forward_check_end(f);
}

static void join_on_server_data(struct conn *c, const char *bytes, size_t n)
{
    struct http_forward *f = conn_owner(c);
    if (!f->raw) return;
    conn_set_deadline(c, f->options.idle_ms);
    if (http_raw_write(f->raw, bytes, n) > FORWARD_AHEAD) conn_pause(c, true);
}

static void join_on_server_sent(struct conn *c)
{
    struct http_forward *f = conn_owner(c);
    if (f->raw && conn_queued(c) <= FORWARD_AHEAD / 4) http_raw_pause(f->raw, false);
}

/* The end of the stream, or nothing has moved for too long. */
static void join_on_server_end(struct conn *c)
{
    struct http_forward *f = conn_owner(c);
    if (f->raw) http_raw_close(f->raw); /* once it has got everything */
    conn_close(c, 0, "the end of the stream");
}

static void join_on_server_closed(struct conn *c, const struct error *reason)
{
    (void)reason;
    struct http_forward *f = conn_owner(c);
    f->server = NULL;
    if (f->raw) http_raw_close(f->raw);
    http_forward_check_end(f);
}

void http_join(struct http_forward *f, struct conn *server, struct str lines, struct str rest)
{
    static const struct http_raw_events client_events = {
        .bytes = join_on_client_bytes,
        .drained = join_on_client_drained,
        .closed = join_on_client_closed,
    };
    static const struct conn_events server_events = {
        .data = join_on_server_data,
        .eof = join_on_server_end,
        .sent = join_on_server_sent,
        .timeout = join_on_server_end,
        .closed = join_on_server_closed,
    };
    buf_auto struct buf headers = BUF_INIT;
    struct str to = http_headers_find(lines, "upgrade");
    http_headers_filter(lines, NULL, &headers);
    buf_printf(&headers, "Connection: Upgrade\r\nUpgrade: %.*s\r\n", STR_ARGS(to));
    f->server = server;
    conn_set_owner(server, &server_events, f);
    conn_set_deadline(server, f->options.idle_ms);
    f->raw = http_hijack(f->x, headers.data, &client_events, f);
    if (rest.n) join_on_server_data(server, rest.p, rest.n);
}

/* Copies or translates bytes between the client and the server after a protocol upgrade. */
#include "net/http_forward/http_forward_internal.h"

#include "net/http_server/http_websocket.h"

/* Replies to pings are dropped when this many bytes are queued for the side that sent them. Backpressure keeps normal
 * traffic far below this limit, so only a peer that sends pings without reading can reach it. */
enum { ANSWERS_AHEAD = 4 * FORWARD_AHEAD };

static void join_to_server(struct http_forward *f, struct str bytes)
{
    conn_write(f->server, bytes.p, bytes.n);
    if (conn_queued(f->server) > FORWARD_AHEAD) http_raw_pause(f->raw, true);
}

static void join_to_client(struct http_forward *f, struct str bytes)
{
    if (http_raw_write(f->raw, bytes.p, bytes.n) > FORWARD_AHEAD && f->server)
        conn_pause(f->server, true);
}

static void join_translate(struct http_forward *f, enum http_translation_event event,
                           struct str bytes)
{
    struct http_translated *out = &f->translated;
    buf_clear(&out->to_client);
    buf_clear(&out->to_server);
    bool goes_on = f->options.translation->translate(f->options.ctx, event, bytes, out);
    if (event == TRANSLATE_FROM_CLIENT && http_raw_write(f->raw, "", 0) > ANSWERS_AHEAD)
        buf_clear(&out->to_client);
    if (event == TRANSLATE_FROM_SERVER && conn_queued(f->server) > ANSWERS_AHEAD)
        buf_clear(&out->to_server);
    if (out->to_client.len) join_to_client(f, buf_str(&out->to_client));
    if (out->to_server.len && f->server) join_to_server(f, buf_str(&out->to_server));
    if (goes_on) return;
    http_raw_close(f->raw);
    if (f->server) conn_close(f->server, 0, "the end of the session");
}

/* Notifies the translation, if there is one, that the server has ended. It then closes the client's connection after
 * everything that is queued for it has been sent. */
static void join_close_client(struct http_forward *f)
{
    if (f->options.translation) join_translate(f, TRANSLATE_SERVER_ENDED, STR(""));
    http_raw_close(f->raw);
}

static void join_on_client_bytes(struct http_raw *r, const void *bytes, size_t n)
{
    struct http_forward *f = http_raw_data(r);
    if (!f->server) return;
    conn_set_deadline(f->server, f->options.idle_ms);
    if (f->options.translation)
        join_translate(f, TRANSLATE_FROM_CLIENT, (struct str){bytes, n});
    else
        join_to_server(f, (struct str){bytes, n});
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
    if (f->options.translation)
        join_translate(f, TRANSLATE_FROM_SERVER, (struct str){bytes, n});
    else
        join_to_client(f, (struct str){bytes, n});
}

static void join_on_server_sent(struct conn *c)
{
    struct http_forward *f = conn_owner(c);
    if (f->raw && conn_queued(c) <= FORWARD_AHEAD / 4) http_raw_pause(f->raw, false);
}

/* Called when the server ends its stream or the idle timeout expires. */
static void join_on_server_end(struct conn *c)
{
    struct http_forward *f = conn_owner(c);
    if (f->raw) join_close_client(f);
    conn_close(c, 0, "the end of the stream");
}

static void join_on_server_closed(struct conn *c, const struct error *reason)
{
    (void)reason;
    struct http_forward *f = conn_owner(c);
    f->server = NULL;
    if (f->raw) join_close_client(f);
    http_forward_check_end(f);
}

static void put_switch_headers(const struct http_forward *f, struct str lines, struct buf *out)
{
    if (f->options.translation) {
        http_websocket_put_handshake(f->x, str_of(f->options.translation->websocket_protocol), out);
        return;
    }
    struct str to = http_headers_find(lines, "upgrade");
    http_headers_filter(lines, NULL, out);
    buf_printf(out, "Connection: Upgrade\r\nUpgrade: %.*s\r\n", STR_ARGS(to));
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
    put_switch_headers(f, lines, &headers);
    f->server = server;
    conn_set_owner(server, &server_events, f);
    conn_set_deadline(server, f->options.idle_ms);
    f->raw = http_hijack(f->x, headers.data, &client_events, f);
    if (f->options.translation) join_translate(f, TRANSLATE_BEGIN, STR(""));
    if (rest.n) join_on_server_data(server, rest.p, rest.n);
}

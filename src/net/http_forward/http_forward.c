#include "net/http_forward/http_forward_internal.h"

#include "base/mem.h"
#include "net/http_client/http_dial.h"

void http_forward_check_end(struct http_forward *f)
{
    if (f->x || f->call || f->raw || f->server) return;
    f->options.ended(f->options.ctx);
    buf_free(&f->refusal);
    buf_free(&f->translated.to_client);
    buf_free(&f->translated.to_server);
    mem_free(f);
}

/* --- the request --- */

static void put_request_lines(const struct http_exchange *x, const char *const *without,
                              struct buf *out)
{
    struct str name, value;
    for (unsigned i = 0; http_header_at(x, i, &name, &value); i++) {
        if (http_name_is_among(without, name)) continue;
        buf_append(out, name.p, name.n);
        buf_puts(out, ": ");
        buf_append(out, value.p, value.n);
        buf_puts(out, "\r\n");
    }
}

bool http_wants_upgrade(const struct http_exchange *x, struct str *to)
{
    *to = http_header(x, "Upgrade");
    return to->n && http_list_has(http_header(x, "Connection"), STR("upgrade"));
}

/* Writes X-Forwarded-For, with the client's IP address appended to the addresses that earlier proxies have listed. */
static void put_forwarded_for(const struct http_exchange *x, struct buf *out)
{
    struct str before = http_header(x, "X-Forwarded-For"), from = str_of(http_peer_address(x));
    while (from.n && from.p[from.n - 1] != ':') from.n--;
    if (from.n) from.n--;
    if (from.n && *from.p == '[') from.p++, from.n -= 2;
    buf_printf(out, "X-Forwarded-For: %.*s%s%.*s\r\n", STR_ARGS(before), before.n ? ", " : "",
               STR_ARGS(from));
}

static void put_request_headers(const struct http_exchange *x,
                                const struct http_forward_options *options, struct buf *out)
{
    static const char *const without[] = {
        "x-forwarded-for", "host", "content-length", "expect", "authorization",
        "impersonate-",    NULL};
    buf_auto struct buf lines = BUF_INIT;
    struct str to;
    put_request_lines(x, options->without, &lines);
    http_headers_filter(buf_str(&lines), without + !options->tell_client, out);
    if (options->tell_client) put_forwarded_for(x, out);
    if (options->translation)
        buf_printf(out, "Connection: Upgrade\r\nUpgrade: %s\r\n%s",
                   options->translation->server_upgrade, options->translation->server_headers);
    else if (http_wants_upgrade(x, &to))
        buf_printf(out, "Connection: Upgrade\r\nUpgrade: %.*s\r\n", STR_ARGS(to));
    if (options->headers) buf_puts(out, options->headers);
}

/* Passes on what has arrived of an upload, unless the server has yet to read the earlier parts. */
static void forward_upload(struct http_forward *f)
{
    if (!f->x || !f->call || http_call_queued(f->call) > FORWARD_AHEAD) return;
    buf_auto struct buf part = BUF_INIT;
    bool is_last = http_upload_take(f->x, &part);
    if (part.len || is_last) http_call_write(f->call, buf_str(&part), is_last);
}

static void forward_on_readable(struct http_exchange *x)
{
    forward_upload(http_data(x));
}

static void forward_on_sent(struct http_call *c)
{
    forward_upload(http_call_data(c));
}

/* --- the response --- */

static void forward_begin_body(struct http_forward *f, struct buf *headers)
{
    struct str lines = http_call_headers(f->call),
               text = http_headers_find(lines, "content-length");
    uint64_t length;
    bool chunked = http_headers_find(lines, "transfer-encoding").p != NULL;
    if (f->way == FORWARD_PASS && !chunked && str_to_u64(text, &length))
        http_stream_begin_sized(f->x, f->status, NULL, headers->data, length);
    else
        http_stream_begin(f->x, f->status, NULL, headers->data);
}

static void forward_on_status(struct http_call *c, int status, struct str type)
{
    /* Our own HTTP server adds these headers itself. */
    static const char *const without[] = {"content-length", "date", NULL};
    (void)type;
    struct http_forward *f = http_call_data(c);
    f->status = status;
    if (status == 101 || !f->x) return;
    buf_auto struct buf headers = BUF_INIT;
    buf_reserve(&headers, 1)[0] = '\0';
    http_headers_filter(http_call_headers(c), without, &headers);
    f->way = FORWARD_PASS;
    if (f->options.response) f->way = f->options.response(f->options.ctx, status, &headers);
    if (f->way != FORWARD_REFUSE) forward_begin_body(f, &headers);
}

static void forward_on_drained(struct http_exchange *x)
{
    struct http_forward *f = http_data(x);
    http_stream_on_drain(x, NULL);
    if (f->call) http_call_pause(f->call, false);
}

/* Writes part of the body to the client. Returns the number of bytes that are queued for the client. */
static size_t forward_write(struct http_forward *f, struct str bytes)
{
    if (f->way == FORWARD_PASS) return http_stream_write(f->x, bytes.p, bytes.n);
    buf_auto struct buf changed = BUF_INIT;
    f->options.change(f->options.ctx, bytes, &changed);
    return http_stream_write(f->x, changed.data, changed.len);
}

static void forward_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct http_forward *f = http_call_data(c);
    if (!f->x) return;
    if (f->way == FORWARD_REFUSE) {
        if (f->refusal.len + n <= FORWARD_REFUSAL_MAX) buf_append(&f->refusal, bytes, n);
        return;
    }
    if (forward_write(f, (struct str){bytes, n}) <= FORWARD_AHEAD) return;
    http_stream_on_drain(f->x, forward_on_drained);
    http_call_pause(c, true);
}

static void forward_on_upgraded(struct http_call *c, struct conn *server, struct str rest)
{
    http_join(http_call_data(c), server, http_call_headers(c), rest);
}

void http_forward_refuse(struct http_forward *f, const struct error *err)
{
    struct http_exchange *x = f->x;
    f->x = NULL;
    http_set_data(x, NULL, NULL);
    http_upload_on_readable(x, NULL);
    f->options.refused(f->options.ctx, x, f->status,
                       (struct str){f->refusal.data ? f->refusal.data : "", f->refusal.len}, err);
}

static void forward_on_done(struct http_call *c, const struct error *err)
{
    struct http_forward *f = http_call_data(c);
    f->call = NULL;
    if (!f->options.client) http_client_close(f->client);
    if (f->x && !f->raw && f->way == FORWARD_REFUSE) {
        http_forward_refuse(f, err);
    } else if (f->x && !f->raw) {
        if (f->way == FORWARD_CHANGE) forward_write(f, (struct str){0});
        (err->code ? http_stream_break : http_stream_end)(f->x);
    }
    http_forward_check_end(f);
}

/* Called when the exchange ends, because the client has received its response or has disconnected. */
static void forward_on_client_end(struct http_exchange *x, void *data)
{
    (void)x;
    struct http_forward *f = data;
    f->x = NULL;
    if (f->call) http_call_cancel(f->call);
    http_forward_check_end(f);
}

static void forward_send(struct http_forward *f, const char *headers)
{
    static const struct http_call_events events = {
        .status = forward_on_status, .body = forward_on_body, .done = forward_on_done};
    const struct http_forward_options *o = &f->options;
    const char *method = o->translation ? "POST" : http_method(f->x).p;
    if (!http_is_upload(f->x)) {
        struct str body = http_body(f->x);
        f->call = http_call(f->client, method, o->target, headers, body.p, body.n, o->idle_ms,
                            &events, f);
        return;
    }
    uint64_t length;
    bool is_sized = str_to_u64(http_header(f->x, "Content-Length"), &length);
    f->call = http_call_upload(f->client, method, o->target, headers, is_sized ? &length : NULL,
                               o->idle_ms, &events, f);
    http_call_on_sent(f->call, forward_on_sent);
    http_upload_on_readable(f->x, forward_on_readable);
    forward_upload(f);
}

void http_forward(struct http_exchange *x, const struct http_forward_options *options)
{
    struct http_forward *f = mem_new(struct http_forward);
    buf_auto struct buf headers = BUF_INIT;
    struct str host = options->host ? str_of(options->host) : http_header(x, "Host"), to;
    f->options = *options;
    f->x = x;
    http_set_data(x, f, forward_on_client_end);
    http_watch_client(x, options->idle_ms);
    put_request_headers(x, options, &headers);
    f->client = options->client;
    if (!f->client) f->client = http_client_new(options->loop, options->address, options->tls);
    if (host.n && !options->client) http_client_set_host(f->client, host);
    if (options->conn) http_client_adopt(f->client, options->conn);
    if (options->dialer) http_client_set_dialer(f->client, options->dialer);
    if (options->tls_name) http_client_set_tls_name(f->client, options->tls_name);
    forward_send(f, headers.data);
    if (http_wants_upgrade(x, &to)) http_call_on_upgrade(f->call, forward_on_upgraded);
}

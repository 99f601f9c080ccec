#include "client/concurrent/api_watch.h"

#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

enum { WATCH_FAILURES_MAX = 10, WATCH_REJECTION_MAX = 1 << 20 };

struct api_watch {
    struct api_channel channel;
    struct api_watch_options options;
    struct list link;
    struct buf text; /* The incomplete last line, or the body of an error response. */
    struct buf version;
    unsigned failures;
    bool stopped;
};

static void watch_fail(struct api_watch *w, const char *why)
{
    const char *path = w->options.path;
    w->stopped = true;
    api_fail(w->channel.api, E_CLOSED, "the watch of %.*s failed: %s", (int)strcspn(path, "?"),
             path, why);
}

static void watch_expire(struct api_watch *w)
{
    buf_clear(&w->version);
    if (w->options.expired)
        w->options.expired(w->options.ctx);
    else
        watch_fail(w, "it fell behind, and the server no longer has the missed events");
}

static void watch_parse_line(struct api_watch *w, struct str line)
{
    struct buf *packed = &w->channel.api->packed;
    buf_clear(packed);
    if (json_parse_response(line, packed, NULL)) {
        watch_fail(w, "an event is not valid JSON");
        return;
    }
    struct mp event = mp_whole(packed->data, packed->len), type = mp_get(event, "type"),
              object = mp_get(event, "object");
    if (mp_is(type, "ERROR")) {
        if (mp_i64(mp_get(object, "code"), 0) == 410) watch_expire(w);
        return;
    }
    struct str version = mp_str(mp_get(mp_get(object, "metadata"), "resourceVersion"));
    w->failures = 0;
    buf_clear(&w->version);
    buf_append(&w->version, version.p, version.n);
    w->options.event(w->options.ctx, object, mp_is(type, "DELETED"));
}

static void watch_on_body(struct api_channel *c, struct str bytes)
{
    struct api_watch *w = container_of(c, struct api_watch, channel);
    if (w->stopped || !bytes.n || (c->status != 200 && w->text.len > WATCH_REJECTION_MAX)) return;
    buf_append(&w->text, bytes.p, bytes.n);
    if (c->status != 200) return;
    char *from = w->text.data, *end = from + w->text.len, *cut;
    for (; !w->stopped && (cut = memchr(from, '\n', (size_t)(end - from))); from = cut + 1) {
        struct str line = {from, (size_t)(cut - from)};
        if (w->options.line)
            w->options.line(w->options.ctx, line);
        else if (line.n)
            watch_parse_line(w, line);
    }
    buf_consume(&w->text, (size_t)(from - w->text.data));
    /* The empty buffer is freed, because thousands of watches may each have one. */
    if (!w->text.len) buf_free(&w->text);
}

static void watch_on_done(struct api_channel *c, const struct error *err)
{
    struct api_watch *w = container_of(c, struct api_watch, channel);
    if (!w->stopped && c->status == 410) watch_expire(w);
    if (w->stopped) return;
    /* The HTTP/2 client does not reconnect. */
    if (!w->options.line && !c->is_multiplexed && c->status != 403 &&
        w->failures < WATCH_FAILURES_MAX) {
        api_channel_retry(c, w->failures++);
        return;
    }
    mem_auto char *rejection = api_status_text(c->status, buf_str(&w->text));
    watch_fail(w, err->code ? err->text : c->status == 200 ? "the server ended it" : rejection);
}

static void watch_send(struct api_channel *c)
{
    struct api_watch *w = container_of(c, struct api_watch, channel);
    buf_auto struct buf path = BUF_INIT;
    if (w->stopped || (c->is_multiplexed && c->api->err.code)) return;
    buf_puts(&path, w->options.path);
    session_put_param(&path, "watch", "true");
    session_put_param(&path, "timeoutSeconds", "86400");
    session_put_param(&path, "resourceVersion", w->version.len ? w->version.data : NULL);
    buf_clear(&w->text);
    api_channel_send(c, (struct http2_call_request){.method = "GET", .target = path.data}, 0);
}

struct api_watch *api_watch_start(struct api_client *api, struct api_watch_options options,
                                  struct str version)
{
    struct api_watch *w = mem_new(struct api_watch);
    w->options = options;
    w->channel = (struct api_channel){.api = api,
                                      .body = watch_on_body,
                                      .done = watch_on_done,
                                      .resend = watch_send,
                                      .is_multiplexed = options.is_multiplexed};
    if (version.n) buf_append(&w->version, version.p, version.n);
    list_push(&api->watches, &w->link);
    uv_update_time(&api->loop);
    watch_send(&w->channel);
    return w;
}

bool api_watch_is_open(const struct api_watch *w)
{
    return w->channel.status == 200;
}

void api_watch_stop(struct api_watch *w)
{
    w->stopped = true;
    if (!w->channel.client) return;
    list_remove(&w->channel.link);
    http_client_close(w->channel.client);
    w->channel.client = NULL;
}

void api_stop_watches(struct api_client *api)
{
    list_each(it, &api->watches) api_watch_stop(container_of(it, struct api_watch, link));
}

void api_free_watches(struct api_client *api)
{
    list_each_safe(it, &api->watches)
    {
        struct api_watch *w = container_of(it, struct api_watch, link);
        buf_free(&w->text);
        buf_free(&w->version);
        mem_free(w);
    }
}

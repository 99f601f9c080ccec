/* Watches a collection, and resumes the watch when it ends. */
#include "recorder/source/source_internal.h"

#include "base/hash.h"

enum {
    /* A watch lasts up to twice this long, so that they do not all end together. */
    WATCH_MIN_S = 240,
    WATCH_OVERDUE_MS = 30 * 1000,
    WATCH_BOOKMARK_MS = 90 * 1000,
    WATCH_LINE_BYTES = 32 << 20,
};

static void watching_send(struct recorder *r, struct collection *c)
{
    buf_auto struct buf path = BUF_INIT;
    unsigned seconds = WATCH_MIN_S + (unsigned)(hash_bytes(c->id, strlen(c->id)) % WATCH_MIN_S);
    type_path(&c->type, c->ns, NULL, &path);
    buf_printf(&path, "?watch=true&allowWatchBookmarks=true&timeoutSeconds=%u", seconds);
    session_put_param(&path, "resourceVersion", c->received.data);
    c->state = COLLECTION_WATCHING;
    c->watch_ms = seconds * 1000;
    c->late_ms = 0;
    c->has_progressed = false;
    transport_get(r->transport, &c->call, path.data, c->watch_ms + WATCH_OVERDUE_MS);
}

static void watching_ask_version(struct recorder *r, const struct collection *c,
                                 struct transport_call *call)
{
    buf_auto struct buf path = BUF_INIT;
    type_path(&c->type, c->ns, NULL, &path);
    buf_puts(&path, "?limit=1");
    transport_get(r->transport, call, path.data, SOURCE_REQUEST_MS);
}

static int watching_read_version(const struct transport_call *call, uint64_t *version,
                                 struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    int rc = transport_result(call, &packed, err);
    *version =
        rc ? 0
           : response_version(mp_str(mp_path(mp_read_buf(&packed), "metadata.resourceVersion")));
    return rc;
}

void watching_start(struct recorder *r, struct collection *c)
{
    bool is_fresh =
        r->now_ms - c->listed_ms < SOURCE_HOLD_MS || r->now_ms - c->expired_ms < SOURCE_HOLD_MS;
    c->late_until = 0;
    c->state = COLLECTION_CHECKING;
    if (is_fresh)
        watching_send(r, c);
    else
        watching_ask_version(r, c, &c->call);
}

/* A watch from a version that the source has not reached would silently wait for it. */
static void watching_check(struct recorder *r, struct collection *c)
{
    struct error err;
    if (watching_read_version(&c->call, &c->late_until, &err))
        collection_fail(r, c, &err);
    else if (!c->late_until || c->late_until >= response_version(buf_str(&c->received)))
        watching_send(r, c);
    else
        collection_lose(r, c, LOSS_RESTORED);
}

static void watching_take(struct recorder *r, struct collection *c, const struct watch_line *event)
{
    uint64_t version = response_version(event->version);
    bool is_late = version && version <= c->late_until;
    if (event->type != WATCH_LINE_BOOKMARK) {
        const struct observation seen = {.object = output_prepare(r, c, event->object),
                                         .is_deleted = event->type == WATCH_LINE_DELETED,
                                         .how = is_late ? OBSERVED_LATE : OBSERVED_LIVE};
        if (!c->queued) c->written = response_version(buf_str(&c->received));
        output_queue(r, c, seen, version > c->order ? version : c->order, version);
        if (is_late) c->late_ms = r->now_ms;
        c->has_progressed |= version > response_version(buf_str(&c->received));
        if (c->kind == kind_crd) kinds_note_crd(r, event);
        if (c->kind == kind_crd || c->kind == kind_apiservice) kinds_refresh_soon(r);
    }
    if (!event->version.n) return;
    buf_clear(&c->received);
    buf_append(&c->received, event->version.p, event->version.n);
}

static int watching_read(struct recorder *r, struct collection *c, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    struct buf *text = &c->call.body;
    size_t at = 0;
    for (const char *end; (end = memchr(text->data + at, '\n', text->len - at));) {
        struct str line = {text->data + at, (size_t)(end - text->data) - at};
        struct watch_line event;
        at += line.n + 1;
        if (!line.n) continue;
        int rc = response_read_event(line, &packed, &event, err);
        if (rc) return rc;
        watching_take(r, c, &event);
    }
    buf_consume(text, at);
    if (!text->len) buf_free(text);
    return text->len > WATCH_LINE_BYTES ? error_set(err, E_INVALID, "a watch event is too large")
                                        : 0;
}

/* Watches of Events get no bookmarks, so the version of a quiet one would expire. If the watch stays silent for long
 * after a list, the version of that list is as good as a bookmark. */
static void watching_use_bookmark(const struct recorder *r, struct collection *c)
{
    uint64_t version;
    if (!c->bookmark.is_done || c->call.heard_ms >= c->bookmark.sent_ms ||
        r->now_ms - c->bookmark.heard_ms < WATCH_BOOKMARK_MS / 2 ||
        watching_read_version(&c->bookmark, &version, NULL) ||
        version <= response_version(buf_str(&c->received)))
        return;
    buf_clear(&c->received);
    buf_put_uint(&c->received, version);
}

static void watching_continue(struct recorder *r, struct collection *c)
{
    if (!c->late_ms) c->late_ms = r->now_ms;
    if (!c->is_current && r->now_ms - c->late_ms >= SOURCE_SETTLE_MS) {
        c->is_current = true;
        c->has_ended = false;
        c->failures = 0;
    }
    if (!c->bookmark.sent_ms && r->now_ms - c->call.heard_ms > WATCH_BOOKMARK_MS &&
        r->now_ms - c->call.sent_ms > c->watch_ms - WATCH_BOOKMARK_MS)
        watching_ask_version(r, c, &c->bookmark);
}

static void watching_fail(struct recorder *r, struct collection *c, const struct error *err)
{
    /* The server has not ended the watch in time, so it may have been dead since its last event. */
    if (err->code == E_TIMEOUT && c->call.heard_ms < c->complete_ms)
        c->complete_ms = c->call.heard_ms;
    if (err->code != E_GONE || c->loss) collection_fail(r, c, err);
    if (err->code == E_INVALID) collection_lose(r, c, "the cluster sent a malformed watch event");
    if (err->code == E_GONE)
        collection_lose(r, c,
                        c->has_own_gap ? LOSS_UNREAD
                        : r->outage    ? r->outage
                                       : "a watch could not be resumed");
}

void watching_step(struct recorder *r, struct collection *c)
{
    buf_auto struct buf packed = BUF_INIT;
    struct transport_call *call = &c->call;
    struct error err;
    if (c->state == COLLECTION_CHECKING) {
        if (call->is_done) watching_check(r, c);
        return;
    }
    int rc = call->status == 200 && call->body.len ? watching_read(r, c, &err) : 0;
    if (!rc && call->is_done && (call->err.code || call->status != 200))
        rc = transport_result(call, &packed, &err);
    if (!rc && call->is_done && !c->is_current && !c->has_progressed)
        rc = error_set(&err, E_CLOSED, "the server ends each watch at once");
    if (rc) {
        watching_fail(r, c, &err);
    } else if (call->is_done) {
        /* The server also ends a watch whose client is too slow, and the next one then has to catch up. */
        if (r->now_ms - call->sent_ms >= c->watch_ms) c->expired_ms = r->now_ms;
        watching_use_bookmark(r, c);
        collection_stop(c);
        c->has_ended = true;
    } else if (call->status == 200) {
        watching_continue(r, c);
    }
}

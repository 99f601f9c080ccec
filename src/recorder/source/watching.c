/* Watches a collection, and resumes the watch when it ends. */
#include "recorder/source/source_internal.h"

#include "base/hash.h"

enum {
    /* A watch lasts between half of this time and all of it, so that they do not all end together. */
    WATCH_MS = 480 * 1000,
    /* Without bookmarks, a quiet watch must end well before etcd compacts its version, which takes five minutes. */
    WATCH_UNMARKED_MS = 90 * 1000,
    WATCH_OVERDUE_MS = 30 * 1000,
    WATCH_IDLE_MIN_MS = 2500,
    /* After this many short watches, a longer one tests whether the idle timeout still exists. */
    WATCH_SHORT_COUNT = 100,
    WATCH_DELAY_MAX_MS = 20 * 1000,
};

static void watching_send(struct recorder *r, struct collection *c)
{
    buf_auto struct buf path = BUF_INIT;
    unsigned most_ms = c->has_bookmarks ? WATCH_MS : WATCH_UNMARKED_MS;
    if (c->short_watches && c->idle_limit_ms < most_ms) most_ms = c->idle_limit_ms;
    if (c->short_watches) c->short_watches--;
    unsigned seconds =
        (most_ms - (unsigned)(hash_bytes(c->id, strlen(c->id)) % (most_ms / 2))) / 1000;
    type_path(&c->type, c->ns, NULL, &path);
    buf_printf(&path, "?watch=true&allowWatchBookmarks=true&timeoutSeconds=%u", seconds);
    session_put_param(&path, "resourceVersion", c->received.data);
    c->state = COLLECTION_WATCHING;
    c->watch_ms = seconds * 1000;
    c->late_ms = c->backlog_ms = 0;
    c->has_progressed = false;
    transport_get(r->transport, &c->call, path.data, TRANSPORT_WATCH,
                  c->watch_ms + WATCH_OVERDUE_MS);
}

void watching_start(struct recorder *r, struct collection *c)
{
    buf_auto struct buf path = BUF_INIT;
    c->late_until = 0;
    bool is_fresh = r->now_ms - c->listed_ms < SOURCE_HOLD_MS ||
                    (c->has_bookmarks && r->now_ms - c->expired_ms < SOURCE_HOLD_MS);
    if (is_fresh && !c->needs_bridge) {
        watching_send(r, c);
        return;
    }
    c->state = COLLECTION_CHECKING;
    type_path(&c->type, c->ns, NULL, &path);
    buf_puts(&path, "?limit=1");
    transport_get(r->transport, &c->call, path.data, TRANSPORT_READ, SOURCE_REQUEST_MS);
}

/* A watch from a version that the source has not reached would silently wait for it. */
static void watching_check(struct recorder *r, struct collection *c)
{
    buf_auto struct buf packed = BUF_INIT;
    struct error err;
    if (transport_result(&c->call, &packed, &err)) {
        collection_fail(r, c, &err);
        return;
    }
    c->late_until =
        response_version(mp_str(mp_path(mp_read_buf(&packed), "metadata.resourceVersion")));
    if (c->late_until && c->late_until < response_version(buf_str(&c->received)))
        collection_lose(r, c, LOSS_RESTORED);
    else if (c->needs_bridge)
        bridge_begin(r, c, c->late_until);
    else
        watching_send(r, c);
}

static void watching_take(struct recorder *r, struct collection *c, const struct watch_line *event)
{
    uint64_t version = response_version(event->version);
    bool is_late =
        (version && version <= c->late_until && r->now_ms - c->expired_ms >= SOURCE_HOLD_MS) ||
        r->now_ms < c->backlog_ms;
    c->has_bookmarks |= event->type == WATCH_LINE_BOOKMARK;
    if (event->type != WATCH_LINE_BOOKMARK) {
        struct observation seen = {.object = output_prepare(r, c, event->object),
                                   .is_deleted = event->type == WATCH_LINE_DELETED,
                                   .is_older =
                                       r->exclusions.len && event->type == WATCH_LINE_MODIFIED,
                                   .how = is_late ? OBSERVED_LATE : OBSERVED_LIVE};
        /* Redaction may replace the label by which the object is excluded. */
        if (output_excludes(r, c->kind, event->object))
            seen = (struct observation){.object = seen.object,
                                        .is_deleted = true,
                                        .how = OBSERVED_EXCLUDED,
                                        .time_ms = is_late ? c->complete_ms : r->now_ms};
        if (!c->queued) c->written = response_version(buf_str(&c->received));
        output_queue(r, c, seen, version > c->order ? version : c->order, version);
        bridge_note_version(r, c, version);
        if (is_late) c->late_ms = r->now_ms;
        c->has_progressed |= version > response_version(buf_str(&c->received));
        if (c->kind == kind_crd) kinds_note_crd(r, event);
        if (c->kind == kind_crd || c->kind == kind_apiservice) kinds_refresh_soon(r);
    }
    if (!event->version.n) return;
    buf_clear(&c->received);
    buf_append(&c->received, event->version.p, event->version.n);
}

struct watch_reader {
    struct recorder *recorder;
    struct collection *collection;
    struct buf packed;
};

static int watching_take_line(void *reader, struct str line, struct error *err)
{
    struct watch_reader *w = reader;
    struct watch_line event;
    int rc = watch_stream_parse(line, &w->packed, &event, err);
    if (!rc) watching_take(w->recorder, w->collection, &event);
    return rc;
}

static int watching_read(struct recorder *r, struct collection *c, struct error *err)
{
    struct watch_reader reader = {r, c, BUF_INIT};
    if (!c->late_ms) {
        c->late_ms = r->now_ms;
        if (r->now_ms - c->call.sent_ms > SOURCE_LAG_MS)
            c->backlog_ms = r->now_ms + SOURCE_SETTLE_MS;
    }
    if (!c->call.body.len) return 0;
    int rc = watch_stream_read(&c->call.body, watching_take_line, &reader, err);
    buf_free(&reader.packed);
    return rc;
}

/* A proxy with an idle timeout cuts off quiet watches at the same age. Shorter ones end in good order, with a bookmark,
 * so that their versions stay valid and need no check. */
static void watching_note_cut(struct collection *c, unsigned age_ms)
{
    if (c->has_progressed || age_ms < WATCH_IDLE_MIN_MS) return;
    if (llabs((int64_t)age_ms - c->cut_ms) < age_ms / 10 + SOURCE_SETTLE_MS) {
        c->idle_limit_ms = age_ms - age_ms / 8;
        c->short_watches = WATCH_SHORT_COUNT;
    }
    c->cut_ms = age_ms;
}

/* A user who may not read a CRD sees its change only as the early end of a watch, or as a new cache. */
static void watching_suspect_schema(struct collection *c)
{
    if (c->kind->custom && c->is_apart) c->reread_due_ms = clock_now_ms() + SOURCE_LAG_MS;
}

/* A server also ends a watch whose client is too slow, and the next one then has to catch up. */
static void watching_end(struct recorder *r, struct collection *c)
{
    unsigned age_ms = (unsigned)(clock_now_ms() - c->call.request.sent_ms);
    c->has_ended = !c->call.request.err.code && !c->call.body.len;
    if (!c->has_ended || age_ms < c->watch_ms) {
        watching_note_cut(c, age_ms);
        if (c->has_ended && !c->has_progressed) watching_suspect_schema(c);
    } else if (c->is_current) {
        /* Watches of Events get no bookmarks. But one that stayed silent has nothing up to the version of its check. */
        if (!c->has_bookmarks && !c->has_progressed &&
            c->late_until > response_version(buf_str(&c->received)))
            collection_set_position(c, c->late_until);
        /* A short watch may begin and end between two probes of the server. */
        if (!c->loss && !r->outage && !r->is_blocked && r->now_ms - SOURCE_LAG_MS > c->complete_ms)
            c->complete_ms = r->now_ms - SOURCE_LAG_MS;
        if (age_ms > c->cut_ms) c->cut_ms = 0;
        c->expired_ms = r->now_ms;
    }
    bool was_current = c->is_current;
    collection_stop(c);
    c->is_resuming = was_current;
}

/* The recording begins when its first lists are complete, so until then a later list may replace an earlier one. */
static bool watching_repeat_first_list(struct recorder *r, struct collection *c)
{
    if (c->loss || !str_is(str_of(r->outage), LOSS_STARTING) || c->bridges == SOURCE_BRIDGES_MAX)
        return false;
    collection_lose(r, c, NULL);
    c->bridges++;
    c->listed_ms = 0;
    return true;
}

static void watching_fail(struct recorder *r, struct collection *c, const struct error *err)
{
    if (err->code == E_GONE) watching_suspect_schema(c);
    if (err->code == E_GONE && (watching_repeat_first_list(r, c) || bridge_request(r, c))) return;
    bool is_malformed = err->code == E_INVALID && c->call.status == 200;
    /* The server has not ended the watch in time, so it may have been dead since its last event. */
    if (err->code == E_TIMEOUT && c->call.heard_ms < c->complete_ms)
        c->complete_ms = c->call.heard_ms;
    if (err->code != E_GONE || c->loss) collection_fail(r, c, err);
    if (is_malformed) collection_lose(r, c, "the cluster sent a malformed watch event");
    if (err->code == E_GONE)
        collection_lose(r, c, c->has_own_gap ? LOSS_UNREAD : r->outage ? r->outage : LOSS_EXPIRED);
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
    /* After a long wait, as for a login, only a new check can tell the missed changes from live ones. */
    if (call->status == 200 &&
        call->request.sent_ms - call->request.started_ms > WATCH_DELAY_MAX_MS) {
        collection_stop(c);
        return;
    }
    int rc = call->status == 200 ? watching_read(r, c, &err) : 0, cut = call->request.err.code;
    bool has_worked = (c->is_current || c->has_progressed) && cut != E_TIMEOUT;
    if (!rc && call->is_done && !has_worked)
        rc = cut || call->status != 200
                 ? transport_result(call, &packed, &err)
                 : error_set(&err, E_CLOSED, "the server ends each watch at once");
    if (rc) {
        watching_fail(r, c, &err);
    } else if (call->is_done) {
        watching_end(r, c);
    } else if (call->status == 200 && r->now_ms - c->late_ms >= SOURCE_SETTLE_MS) {
        c->is_current = true;
        c->has_ended = false;
        c->failures = c->bridges = 0;
    }
}

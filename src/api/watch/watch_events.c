/* Encodes watch events, either as {"type":"ADDED","object":{...}} followed by a newline, or as the equivalent protobuf
 * frame. An event is encoded once for all watches that need it in the same format. */
#include "api/watch/watch.h"

#include "kube/crd/served.h"
#include "kube/protobuf/protobuf.h"
#include "proto/codec/json.h"

/* These strings are compared by address. */
static const char type_added[] = "ADDED", type_modified[] = "MODIFIED", type_deleted[] = "DELETED";

void encoded_events_free(struct encoded_events *r)
{
    for (unsigned i = 0; i < r->count; i++) buf_free(&r->items[i].line);
    r->count = 0;
}

/* Returns whether Kubernetes would store two consecutive changes of a batch with one write. A batch is one log entry,
 * and all of its events for an object come from one command. Creation is a separate write in Kubernetes, and so is the
 * condition that precedes a deletion. An entry of a recording can hold several writes, each with its own version. */
static bool watch_is_same_write(const struct feed_change *first, const struct feed_change *next)
{
    const struct object *a = first->after, *b = next->after;
    if (!a || next->before != a) return false;
    if (a->source_version) return b && a->source_version == b->source_version;
    return first->type != EVENT_CREATED && first->type != EVENT_CONDITION;
}

bool watch_change_at(const struct feed_batch *b, size_t i, struct feed_change *out)
{
    *out = b->changes[i];
    if (i + 1 < b->count && watch_is_same_write(out, &b->changes[i + 1])) return false;
    for (; i && watch_is_same_write(&b->changes[i - 1], &b->changes[i]); i--)
        out->before = b->changes[i - 1].before;
    return true;
}

bool watch_is_about(const struct watch *w, const struct object *o)
{
    return o->id->kind->index == w->encoder.version->kind->index &&
           (!w->ns || str_eq(istr_str(o->id->ns), str_of(w->ns))) &&
           (!w->name || str_is(object_name(o), w->name));
}

bool watch_matches(const struct watch *w, const struct object *o)
{
    return watch_is_about(w, o) && filter_matches(&w->filter, o);
}

size_t watch_queued(const struct watch *w)
{
    return http_stream_queued(w->request->x) + watch_backlog_bytes(w);
}

static void line_begin(const char *type, struct buf *line)
{
    buf_puts(line, "{\"type\":\"");
    buf_puts(line, type);
    buf_puts(line, "\",\"object\":");
}

static void line_end(const struct watch *w, struct buf *line)
{
    buf_auto struct buf doc = BUF_INIT;
    buf_puts(line, "}\n");
    if (!w->encoder.form.protobuf) return;
    int rc = json_parse(line->data, line->len, &doc, NULL);
    buf_clear(line);
    if (!rc) protobuf_encode_event(mp_read_buf(&doc), line);
}

static size_t line_write(struct watch *w, const struct buf *line)
{
    return http_stream_write(w->request->x, line->data, line->len);
}

static size_t line_send(struct watch *w, struct buf *line)
{
    line_end(w, line);
    return line_write(w, line);
}

/* Appends the event. If the object cannot be encoded, it appends an ERROR event with the reason and returns false. */
static bool line_encode(const struct watch *w, const char *type, struct object *o, struct buf *line)
{
    struct error err = {0};
    size_t start = line->len;
    line_begin(type, line);
    bool shown = !encode_object(&w->encoder, o, !w->columns_sent, line, &err);
    if (!shown) {
        line->len = start;
        line_begin("ERROR", line);
        status_put(&(struct status){.code = 500, .message = err.text}, line);
    }
    line_end(w, line);
    return shown;
}

/* A DELETED event has the last version of the object, with the revision of the deletion. */
static bool watch_encode(const struct watch *w, const struct feed_change *c, const char *type,
                         struct buf *line)
{
    struct object *o = c->after;
    bool deleted = type == type_deleted;
    if (deleted) {
        o = object_next(c->before);
        o->revision = c->revision;
    }
    if (!deleted && w->encoder.form.kind != FORM_PARTIAL)
        served_note_change(c->before, o, w->encoder.version);
    bool shown = line_encode(w, type, o, line);
    if (deleted) object_unref(o);
    return shown;
}

static const struct buf *watch_encoded(struct watch *w, const struct feed_change *c,
                                       const char *type, struct encoded_events *r, struct buf *own)
{
    unsigned form = form_id(w->encoder.form);
    bool protobuf = w->encoder.form.protobuf;
    bool first_table = w->encoder.form.kind == FORM_TABLE && !w->columns_sent;
    for (unsigned i = 0; i < r->count && !first_table; i++)
        if (r->items[i].form == form && r->items[i].protobuf == protobuf &&
            r->items[i].type == type && r->items[i].version == w->encoder.version) {
            w->failed = r->items[i].failed;
            return &r->items[i].line;
        }
    if (first_table || r->count == ENCODED_EVENTS_MAX) {
        w->failed = !watch_encode(w, c, type, own);
        return own;
    }
    struct buf *line = &r->items[r->count].line;
    *line = BUF_INIT;
    r->items[r->count].form = form;
    r->items[r->count].protobuf = protobuf;
    r->items[r->count].type = type;
    r->items[r->count].version = w->encoder.version;
    r->items[r->count++].failed = w->failed = !watch_encode(w, c, type, line);
    return line;
}

size_t watch_write_change(struct watch *w, const struct feed_change *c, struct encoded_events *r)
{
    bool before = c->before && watch_matches(w, c->before);
    bool after = c->after && watch_matches(w, c->after);
    if ((!before && !after) || w->failed) return 0;
    buf_auto struct buf own = BUF_INIT;
    const char *type = !after ? type_deleted : before ? type_modified : type_added;
    const struct buf *line = watch_encoded(w, c, type, r, &own);
    w->columns_sent = true;
    return line_write(w, line);
}

size_t watch_send_change(struct watch *w, const struct feed_change *c, struct encoded_events *r)
{
    if (!w->backlog) return watch_write_change(w, c, r);
    watch_backlog_add(w, c);
    return watch_queued(w);
}

void watch_send_added(struct watch *w, struct object *o)
{
    buf_auto struct buf line = BUF_INIT;
    if (w->backlog) watch_backlog_add(w, &(struct feed_change){.after = o});
    if (w->backlog || w->failed || !watch_matches(w, o)) return;
    w->failed = !line_encode(w, type_added, o, &line);
    w->columns_sent = true;
    line_write(w, &line);
}

void watch_write_bookmark(struct watch *w, uint64_t revision, bool initial_end)
{
    buf_auto struct buf line = BUF_INIT;
    if (w->failed) return;
    line_begin("BOOKMARK", &line);
    encode_bookmark(&w->encoder, revision, initial_end, &line);
    line_send(w, &line);
}

/* A bookmark must not overtake events in the backlog. While some are waiting, a periodic bookmark is skipped, and the
 * one that ends the initial events is queued. */
void watch_send_bookmark(struct watch *w, uint64_t revision, bool initial_end)
{
    if (!watch_backlog_bytes(w))
        watch_write_bookmark(w, revision, initial_end);
    else if (initial_end)
        watch_backlog_add(w, &(struct feed_change){.revision = revision});
}

void watch_send_error(struct watch *w, const struct status *s)
{
    buf_auto struct buf line = BUF_INIT;
    line_begin("ERROR", &line);
    status_put(s, &line);
    line_send(w, &line);
}

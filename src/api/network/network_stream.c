/* Serves the network stream of one node: decides how it starts, and sends its records. */
#include "api/network/network_feed.h"

#include "api/auth/authorize.h"
#include "api/auth/viewer.h"
#include "api/network/handlers.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "kube/network/network_record.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

enum {
    /* The number of buffered bytes at which sending to a node pauses. */
    STREAM_AHEAD = 256 * 1024,
    STREAM_PIECE = 64 * 1024,
    /* The idle time after which the REVISION record is repeated. */
    STREAM_SILENT_MS = 10 * 1000,
    /* A stream ends after a random time between this value and twice this value. Reconnecting spreads the nodes over
     * the masters again after one was down, and makes each node present a valid token. */
    STREAM_LIFE_MS = 15 * 60 * 1000
};

static void stream_free(void *state)
{
    struct node_stream *s = state;
    list_remove(&s->link);
    viewer_free(s->viewer);
    mem_free(s);
}

void node_stream_end(struct node_stream *s)
{
    struct http_exchange *x = s->request->x;
    list_remove(&s->link);
    if (!x) return;
    http_stream_on_drain(x, NULL);
    http_stream_end(x);
}

/* --- sending --- */

static void stream_put_revision(struct node_stream *s, struct buf *out)
{
    uint64_t now_ms = uv_now(s->request->api->options.loop), revision = s->records->index.revision;
    if (revision == s->revision && now_ms - s->spoken_ms < STREAM_SILENT_MS) return;
    network_record_write_revision(revision, NETWORK_VERSION, out);
    s->revision = revision;
    s->spoken_ms = now_ms;
}

/* Removes the records of objects that the client may not list. */
static void stream_filter(const struct viewer *viewer, struct buf *records)
{
    struct network_record r;
    size_t kept = 0, used;
    for (struct str rest = buf_str(records); network_record_read(rest, &r, &used, NULL) > 0;
         rest.p += used, rest.n -= used) {
        const struct kind *kind = network_kind_of(r.type);
        if (!kind || !viewer_may_read(viewer, kind, r.ns, r.name)) continue;
        memmove(records->data + kept, rest.p, used);
        kept += used;
    }
    records->len = kept;
}

static void stream_tell(struct node_stream *s)
{
    struct http_exchange *x = s->request->x;
    const struct record_index *index = &s->records->index;
    buf_auto struct buf piece = BUF_INIT;
    if (record_index_reader_is_stale(index, &s->reader) || !viewer_is_ready(s->viewer)) {
        node_stream_end(s); /* The node reconnects and then receives all records. */
        return;
    }
    s->behind = true;
    while (s->behind && http_stream_queued(x) < STREAM_AHEAD) {
        buf_clear(&piece);
        s->behind = !record_index_read(index, &s->reader, STREAM_PIECE, &piece);
        if (s->viewer) stream_filter(s->viewer, &piece);
        if (!s->behind) stream_put_revision(s, &piece);
        http_stream_write(x, piece.data, piece.len);
        s->records->feed->told_bytes += piece.len;
    }
}

static void stream_drained(struct http_exchange *x)
{
    struct node_stream *s = ((struct request *)http_data(x))->state;
    if (s->behind) stream_tell(s);
}

/* --- starting a stream --- */

static void stream_begin(struct node_stream *s)
{
    struct http_exchange *x = s->request->x;
    uint64_t revision = s->records->index.revision;
    char headers[80];
    snprintf(headers, sizeof headers, "Logship-Network: %s\r\nLogship-Revision: %" PRIu64 "\r\n",
             s->whole ? "whole" : "changes", revision);
    s->reader =
        s->whole ? (struct record_reader){.unborn = revision} : (struct record_reader){0, s->since};
    s->begun = true;
    s->end_ms = uv_now(s->request->api->options.loop) + STREAM_LIFE_MS +
                randombytes_uniform(STREAM_LIFE_MS);
    http_stream_begin(x, 200, "application/x-msgpack", headers);
    http_stream_on_drain(x, stream_drained);
}

/* Called when a linearizable read has confirmed this master's current revision. */
static void stream_confirmed(struct request *r, struct fetch *f)
{
    struct node_stream *s = r->state;
    s->quorum = QUORUM_CONFIRMED;
    /* A node that is still ahead has seen a different history from ours, so it needs all records. */
    if (f->revision < s->since) s->whole = true;
    node_stream_serve(s);
}

/* Returns whether the stream can start now. If it cannot, node_stream_serve is called again when the missing data has
 * arrived. */
static bool stream_can_begin(struct node_stream *s)
{
    struct record_set *t = s->records;
    struct str none = {0};
    record_set_load(t);
    if (t->phase != RECORD_SET_READY || s->quorum == QUORUM_ASKED) return false;
    if (s->whole) return true;
    if (s->since > t->index.revision) {
        /* If the revision is confirmed to exist, wait for the feed to deliver it. */
        if (s->quorum == QUORUM_CONFIRMED) return false;
        s->quorum = QUORUM_ASKED;
        fetch_start(s->request, NULL, none, none, FRESH_LINEARIZABLE, stream_confirmed);
        return false;
    }
    if (s->since >= t->index.since) return true;
    if (!record_set_catch_up(t, s->since)) return false;
    s->whole = s->since < t->index.since;
    return true;
}

void node_stream_serve(struct node_stream *s)
{
    if (!s->request->x || s->request->api->stopping) return;
    bool not_serving = atomic_load(&s->request->api->options.gate->not_serving);
    if (!s->begun) {
        if (not_serving || !stream_can_begin(s)) return;
        stream_begin(s);
    }
    /* A master that is not serving may have a wrong state, so the node should use another one. */
    if (not_serving)
        node_stream_end(s);
    else if (!s->behind && uv_now(s->request->api->options.loop) >= s->end_ms)
        node_stream_end(s);
    else
        stream_tell(s);
}

void serve_network(struct request *r)
{
    struct str since = http_param(r->x, "since"), kinds = http_param(r->x, "kinds");
    uint64_t revision = 0;
    if (!str_is(http_method(r->x), "GET")) {
        reply_no_such_method(r);
        return;
    }
    if (since.n && !str_to_u64(since, &revision)) {
        reply_error(r, 400, NULL, "?since= must be a revision, the number in a REVISION record");
        return;
    }
    if (kinds.n && !str_is(kinds, "pods")) {
        reply_error(r, 400, NULL,
                    "?kinds= can only be \"pods\"; without it, all kinds except pods are sent");
        return;
    }
    struct node_stream *s = mem_new(struct node_stream);
    s->request = r;
    s->viewer = authorize_node(r).n ? NULL : viewer_new(r);
    s->records = &r->api->network->record_sets[kinds.n > 0];
    s->since = revision;
    s->whole = !revision;
    list_push(&s->records->streams, &s->link);
    r->state = s;
    r->state_free = stream_free;
    node_stream_serve(s);
}

#include "api/auth/viewer.h"
#include "api/encoding/gzip.h"
#include "api/overview/handlers.h"
#include "api/overview/overview_rows.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/budget.h"
#include "base/mem.h"
#include "proto/record/record.h"

enum { OVERVIEW_PIECE = 64 * 1024, OVERVIEW_AHEAD = 1024 * 1024 };
/* An overview with fewer objects fits in a few packets, and is not compressed. */
enum { OVERVIEW_COMPRESS_ABOVE = 100 };

struct overview {
    struct gate_query query;
    struct request *request;
    uint64_t known; /* The revision that the client already has, or 0. */
    uint64_t revision;
    int64_t time_ms;
    struct object **objects;
    size_t count, at;
    struct viewer *viewer;
    /* The last object whose kind and namespace were checked against the client's permissions. */
    const struct object *judged;
    bool visible; /* The client may list objects with the kind and namespace of `judged`. */
    struct overview_rows rows;
    struct gzip *gzip; /* The compressor of the response, or NULL. */
};

static void overview_free(void *state)
{
    struct overview *v = state;
    objects_free(v->objects, v->count);
    viewer_free(v->viewer);
    overview_rows_free(&v->rows);
    gzip_free(v->gzip);
    mem_free(v);
}

/* Runs on the core thread. */
static void overview_on_core(struct gate_query *q, struct system *s)
{
    struct overview *v = container_of(q, struct overview, query);
    struct world *w = system_world(s);
    const struct kind *kind;
    size_t all = 0;
    v->revision = w->revision;
    v->time_ms = w->time_ms;
    if (v->revision == v->known) return;
    for (unsigned i = 0; (kind = overview_kind(i)); i++) all += world_count(w, kind);
    v->objects = mem_alloc((all + 1) * sizeof(struct object *));
    for (unsigned i = 0; (kind = overview_kind(i)); i++)
        for (struct actor *a = world_first(w, kind, NULL); a; a = world_next(a, NULL))
            v->objects[v->count++] = object_ref(a->object);
}

/* Returns whether the client may see the object. Objects are ordered by kind and namespace, so the previous decision
 * can usually be reused. */
static bool overview_shows(struct overview *v, const struct object *o)
{
    const struct object *last = v->judged;
    if (!last || last->id->kind != o->id->kind || last->id->ns != o->id->ns)
        v->visible = viewer_may_read(v->viewer, o->id->kind, istr_str(o->id->ns), (struct str){0});
    v->judged = o;
    return v->visible;
}

static void overview_step(struct task *t);

static void overview_drained(struct http_exchange *x)
{
    http_stream_on_drain(x, NULL);
    request_run_later(http_data(x), overview_step);
}

static void overview_resume(void *request)
{
    struct request *r = request;
    ((struct overview *)r->state)->judged = NULL;
    if (r->x) request_run_later(r, overview_step);
}

/* Writes the next piece of the response. The work is split into steps so that a large cluster does not block other
 * requests. */
static void overview_step(struct task *t)
{
    struct request *r = container_of(t, struct request, task);
    struct overview *v = r->state;
    struct buf *json = &v->rows.json;
    const struct budget budget = budget_of_ms(BUDGET_STEP_MS);
    for (; v->at < v->count && json->len < OVERVIEW_PIECE && !budget_is_spent(&budget); v->at++) {
        const struct object *o = v->objects[v->at];
        if (!viewer_covers(v->viewer, o->id->kind, istr_str(o->id->ns), object_name(o))) continue;
        bool shows = overview_shows(v, o);
        if (viewer_waits(v->viewer, overview_resume, r)) return;
        (shows ? overview_rows_add : overview_rows_hide)(&v->rows, o);
    }
    if (viewer_failure(v->viewer)) {
        http_abort(r->x);
        return;
    }
    bool over = v->at == v->count;
    if (over) {
        overview_rows_end(&v->rows);
        buf_puts(json, "}\n");
    }
    size_t queued = reply_piece(r, v->gzip, buf_str(json), over);
    buf_clear(json);
    if (over)
        http_stream_end(r->x);
    else if (queued > OVERVIEW_AHEAD)
        http_stream_on_drain(r->x, overview_drained);
    else
        request_run_later(r, overview_step);
}

static void overview_answer_unchanged(struct request *r, uint64_t revision)
{
    buf_auto struct buf json = BUF_INIT;
    record_write_json(&json,
                      RECORD(FIELD_TEXT("kind", "Overview"), FIELD_UINT("revision", revision),
                             FIELD_BOOL("unchanged", true)));
    reply_json(r, 200, &json);
}

static void overview_begin(struct request *r, struct overview *v)
{
    struct buf *json = &v->rows.json;
    const struct api *live = r->api->live ? r->api->live : r->api;
    v->viewer = viewer_new(r);
    if (!viewer_is_ready(v->viewer)) {
        reply_error(r, 503, NULL, "this master has not read the roles yet; try again");
        return;
    }
    overview_rows_init(&v->rows, v->time_ms / 1000);
    record_write_json(json,
                      RECORD(FIELD_TEXT("kind", "Overview"), FIELD_UINT("revision", v->revision),
                             FIELD_TIME_MS("time", v->time_ms),
                             OMIT_EMPTY(FIELD_BOOL("recording", live->options.gate->is_recording)),
                             FIELD_TEXT("cluster", r->api->options.cluster)));
    json->data[json->len - 1] = ','; /* Replace the closing brace, because the rows follow. */
    if (v->count > OVERVIEW_COMPRESS_ABOVE) v->gzip = reply_compress(r);
    http_stream_begin(r->x, 200, "application/json", reply_headers(r));
    overview_step(&r->task);
}

static void overview_done(struct gate_query *q, int status)
{
    struct overview *v = container_of(q, struct overview, query);
    struct request *r = v->request;
    if (!r->x) {
        overview_free(v);
    } else if (status) {
        overview_free(v);
        reply_error(r, 503, NULL, "the masters have no leader that could confirm this read: %s",
                    error_string(status));
    } else if (v->revision == v->known) {
        overview_answer_unchanged(r, v->revision);
        overview_free(v);
    } else {
        r->state = v;
        r->state_free = overview_free;
        overview_begin(r, v);
    }
    request_unref(r);
}

void serve_overview(struct request *r)
{
    if (!str_is(http_method(r->x), "GET")) {
        reply_no_such_method(r);
        return;
    }
    uint64_t known = 0;
    struct str after = http_param(r->x, "after");
    if (after.n && !str_to_u64(after, &known)) {
        reply_error(r, 400, NULL, "?after= must be a revision");
        return;
    }
    struct overview *v = mem_new(struct overview);
    v->known = known;
    v->request = request_ref(r);
    v->query = (struct gate_query){.on_core = overview_on_core, .done = overview_done};
    bool fresh = str_is(http_param(r->x, "fresh"), "true");
    api_query(r->api, &v->query, fresh ? FRESH_LINEARIZABLE : FRESH_ANY);
}

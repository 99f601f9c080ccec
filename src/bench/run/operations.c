#include "bench/run/operations.h"

#include "base/clock.h"
#include "bench/measure/latencies.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"

/* --- requests --- */

static void choose_timestamp(struct operations *o, struct operation_client *c)
{
    buf_auto struct buf packed = BUF_INIT;
    int64_t now_us = clock_wall_us();
    o->timestamp_us = now_us > o->timestamp_us ? now_us : o->timestamp_us + 1;
    record_write(&packed, FIELD_TIME_US(NULL, o->timestamp_us));
    struct str text = mp_str(mp_read_buf(&packed));
    buf_clear(&c->timestamp);
    buf_append(&c->timestamp, text.p, text.n);
    map_put(&o->by_timestamp, c->timestamp.data, c->timestamp.len, c);
}

static void name_operation_pod(const struct operations *o, const struct operation_client *c,
                               uint64_t number, struct buf *out)
{
    buf_clear(out);
    buf_printf(out, "operation-%zu-%td-%llu", o->step->index, c - o->clients,
               (unsigned long long)number);
}

bool operation_remove_pod(struct operations *o, struct operation_client *c, struct api_task *t)
{
    if (c->removed == c->created) return false;
    name_operation_pod(o, c, c->removed++, &t->name);
    run_remove_pod(t, o->step->ns, t->name.data);
    return true;
}

void operation_request(struct operations *o, struct operation_client *c, struct api_task *t)
{
    const struct plan_step *step = o->step;
    choose_timestamp(o, c);
    c->awaited = 1 + o->watch_count;
    memset(c->shown, 0, o->watch_count * sizeof *c->shown);
    if (step->operation == OPERATION_LIST) {
        /* An informer's first list accepts any version, which lets Kubernetes serve it from its cache. */
        api_request(t, "GET", 0, FIELD_NONE, "%s?resourceVersion=0", c->path.data);
        return;
    }
    if (step->operation == OPERATION_SCALE) {
        api_request(t, "PATCH", 0, RECORD(FIELD_MAP("spec", FIELD_UINT("replicas", ++c->created))),
                    "%s", c->path.data);
        return;
    }
    workload_object_set(&c->object, FIELD_TEXT(step->field, &c->timestamp));
    if (step->operation == OPERATION_SCHEDULE) {
        name_operation_pod(o, c, c->created++, &t->name);
        run_create(t, &c->object, step->ns, 0);
        return;
    }
    api_request(t, step->operation == OPERATION_UPDATE ? "PUT" : "PATCH", 0,
                FIELD_VALUE(NULL, &c->object), "%s", c->path.data);
}

int operation_read_response(struct operations *o, struct operation_client *c,
                            const struct api_task *t)
{
    struct api_client *api = &o->run->api;
    if (api->err.code || !o->step->field) return api->err.code;
    /* A server skips a write that changes nothing, which would look like a very fast update. */
    if (!t->response.n ||
        !memmem(t->response.p, t->response.n, c->timestamp.data, c->timestamp.len))
        return api_fail(api, E_INVALID,
                        "%s %s (HTTP status %d) has not stored the timestamp in %s; the field must "
                        "keep microseconds, and a status may need 'subresources: [status]'",
                        t->method, c->path.data, t->status, o->step->field);
    if (o->step->operation != OPERATION_UPDATE) return 0;
    buf_clear(&c->object);
    return json_parse_response(t->response, &c->object, &api->err);
}

/* --- watches --- */

struct operation_watch {
    struct operations *operations;
    struct api_watch *watch;
};

static void watch_has_shown(struct operation_watch *w, struct str timestamp)
{
    struct operations *o = w->operations;
    struct operation_client *c =
        timestamp.n ? map_get(&o->by_timestamp, timestamp.p, timestamp.n) : NULL;
    if (!c || c->shown[w - o->watches]) return;
    c->shown[w - o->watches] = true;
    operation_confirm(o, c);
}

/* The events are searched instead of parsed, so that hundreds of watches leave the CPUs to the servers. */
static void on_watched_line(void *ctx, struct str line)
{
    struct operation_watch *w = ctx;
    struct str mark = str_of(w->operations->mark);
    const char *at = line.p, *end = line.p + line.n;
    while ((at = memmem(at, (size_t)(end - at), mark.p, mark.n))) {
        at += mark.n;
        const char *quote = memchr(at, '"', (size_t)(end - at));
        if (quote) watch_has_shown(w, (struct str){at, (size_t)(quote - at)});
    }
}

/* This is the state that `kubectl rollout status` waits for. */
static bool is_rolled_out(struct mp deployment)
{
    static const char *const counts[] = {"replicas", "updatedReplicas", "availableReplicas"};
    struct mp status = mp_get(deployment, "status");
    for (size_t i = 0; i < COUNT_OF(counts); i++)
        if (mp_i64(mp_get(status, counts[i]), 0) != mp_i64(mp_path(deployment, "spec.replicas"), 1))
            return false;
    return mp_i64(mp_get(status, "observedGeneration"), 0) >=
           mp_i64(mp_path(deployment, "metadata.generation"), 0);
}

static void on_watched_outcome(void *ctx, struct mp object, bool deleted)
{
    struct operation_watch *w = ctx;
    const struct plan_step *step = w->operations->step;
    bool is_done = step->operation == OPERATION_ROLLOUT
                       ? is_rolled_out(object)
                       : mp_str(mp_path(object, "spec.nodeName")).n > 0;
    if (is_done && !deleted) watch_has_shown(w, mp_str(mp_path(object, step->field)));
}

/* The operation scale has one client, so a pod that becomes ready in its namespace is the one that it has asked for. */
static void on_watched_replica(void *ctx, struct mp pod, bool deleted)
{
    struct operation_watch *w = ctx;
    struct operations *o = w->operations;
    struct str name = mp_str(mp_path(pod, "metadata.name"));
    bool is_ready = object_condition_is_true(pod, "Ready");
    if (deleted || (is_ready && !str_eq(name, buf_str(&o->starting)))) return;
    buf_clear(&o->starting);
    if (is_ready)
        watch_has_shown(w, buf_str(&o->clients->timestamp));
    else
        buf_append(&o->starting, name.p, name.n);
}

static int open_operation_watches(struct operations *o, const char *collection)
{
    struct api_client *api = &o->run->api;
    const char *field = str_not_null(o->step->field), *dot = strrchr(field, '.');
    mem_auto char *first_page = mem_printf("%s?limit=1", collection);
    buf_auto struct buf list = BUF_INIT;
    o->mark = mem_printf("\"%s\":\"", dot ? dot + 1 : field);
    int rc = api_fetch(api, first_page, &list);
    for (size_t i = 0; !rc && i < o->watch_count; i++) {
        struct operation_watch *w = &o->watches[i];
        const struct api_watch_options options = {
            .path = collection,
            .line = i < o->step->watchers ? on_watched_line : NULL,
            .event =
                o->step->operation == OPERATION_SCALE ? on_watched_replica : on_watched_outcome,
            .ctx = w};
        w->operations = o;
        w->watch = api_watch_start(api, options,
                                   mp_str(mp_path(mp_read_buf(&list), "metadata.resourceVersion")));
        for (uint64_t since_ns = uv_hrtime(); !rc && !api_watch_is_open(w->watch);)
            rc = bench_seconds_since(since_ns) < o->run->options->stall_s
                     ? api_turn(api)
                     : api_fail(api, E_TIMEOUT, "watch %zu of %s has not opened (--timeout)", i + 1,
                                collection);
    }
    return rc;
}

/* --- clients --- */

/* Leaves the body of the client's requests in c->object, apart from the timestamp. */
static int open_operation_client(struct operations *o, uint32_t position,
                                 struct operation_client *c)
{
    struct run *r = o->run;
    const struct plan_step *step = o->step;
    bool changes = step->operation != OPERATION_LIST && step->operation != OPERATION_SCHEDULE;
    c->shown = arena_array(r->arena, bool, o->watch_count + 1);
    list_push(&o->idle, &c->link);
    if (!run_object(r, step, 0, (uint64_t)(c - o->clients), position, &c->object))
        return api_fail(&r->api, E_INVALID,
                        "the template must have the same objects for each index");
    struct mp object = mp_read_buf(&c->object);
    struct str name = changes ? mp_str(mp_path(object, "metadata.name")) : (struct str){0};
    int rc = run_path(r, object, step->ns, name, &c->path);
    if (rc || !changes) return rc;
    if (!map_get(&r->created_set, c->path.data, c->path.len) &&
        !(name.n && run_discover(r, object)->namespaced))
        return api_fail(&r->api, E_DENIED,
                        "the workload has not created %s, so it may not change it", c->path.data);
    run_put_subresources(step, &c->path);
    if (step->operation == OPERATION_UPDATE) return api_fetch(&r->api, c->path.data, &c->object);
    if (step->operation == OPERATION_SCALE) {
        /* An earlier step may have scaled the Deployment. */
        buf_clear(&c->object);
        rc = api_fetch(&r->api, c->path.data, &c->object);
        if (!rc)
            c->created = (uint64_t)mp_i64(mp_path(mp_read_buf(&c->object), "spec.replicas"), 0);
        return rc;
    }
    buf_clear(&c->object);
    record_write(&c->object, RECORD(FIELD_NONE));
    return 0;
}

int operations_open(struct operations *o)
{
    struct run *r = o->run;
    const struct plan_step *step = o->step;
    struct mp objects = r->templates[step->index]->kept[0];
    struct mp last = mp_at(objects, objects.count - 1);
    /* These operations need one more watch, which shows their outcome. */
    static const char *const kinds[] = {[OPERATION_ROLLOUT] = "Deployment",
                                        [OPERATION_SCHEDULE] = "Pod",
                                        [OPERATION_SCALE] = "Deployment"};
    const char *kind = kinds[step->operation];
    buf_auto struct buf collection = BUF_INIT, pod = BUF_INIT;
    o->watch_count = step->watchers + (kind != NULL);
    o->watches = arena_array(r->arena, struct operation_watch, o->watch_count + 1);
    o->clients = arena_array(r->arena, struct operation_client, step->clients);
    list_init(&o->idle);
    if (kind && !mp_is(mp_get(last, "kind"), kind))
        return api_fail(&r->api, E_INVALID, "the operation %s needs a template that ends with a %s",
                        step->operation_name, kind);
    int rc = run_discover_kinds(r, step);
    for (size_t i = 0; !rc && i < step->clients; i++)
        rc = open_operation_client(o, objects.count - 1, &o->clients[i]);
    if (rc || !o->watch_count) return rc;
    if (step->operation == OPERATION_SCALE) {
        record_write(&pod, RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod")));
        last = mp_read_buf(&pod);
        run_discover(r, last);
    }
    rc = run_path(r, last, step->ns, (struct str){0}, &collection);
    return rc ? rc : open_operation_watches(o, arena_text(r->arena, buf_str(&collection)));
}

void operations_close(struct operations *o)
{
    for (size_t i = 0; i < o->watch_count && o->watches[i].watch; i++)
        api_watch_stop(o->watches[i].watch);
    for (size_t i = 0; i < o->step->clients; i++) {
        buf_free(&o->clients[i].path);
        buf_free(&o->clients[i].object);
        buf_free(&o->clients[i].timestamp);
    }
    map_free(&o->by_timestamp);
    buf_free(&o->starting);
    mem_free(o->mark);
}

#include "bench/run/pod_tracker.h"

#include "bench/bench_stream.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

enum { WATCH_FAILURES_MAX = 10 };

struct tracked_pod *pod_tracker_entry(struct tracked_namespace *ns, struct str name)
{
    struct tracked_pod *pod = map_get(&ns->pods, name.p, name.n);
    if (pod) return pod;
    pod = mem_zalloc(sizeof *pod + name.n + 1);
    pod->ns = ns;
    pod->since_ns = uv_hrtime();
    memcpy(pod->name, name.p, name.n);
    map_put(&ns->pods, pod->name, name.n, pod);
    return pod;
}

bool tracked_pod_matches(const struct tracked_pod *pod, struct mp selector)
{
    for (struct mp_iter it = mp_items(selector); mp_iter_next(&it);)
        if (!mp_same(mp_get_str(mp_read_buf(&pod->labels), it.key), it.value)) return false;
    return true;
}

static void goal_count(struct pod_goal *goal, struct tracked_pod *pod)
{
    if (pod->ns != goal->ns) return;
    goal->reached -= pod->counted;
    pod->counted = pod->present && tracked_pod_is(pod, goal->stage) &&
                   tracked_pod_matches(pod, goal->selector);
    goal->reached += pod->counted;
}

void pod_tracker_set_goal(struct pod_tracker *t, struct pod_goal goal)
{
    struct tracked_pod *pod;
    t->goal = goal;
    for (size_t i = 0; (pod = map_next(&goal.ns->pods, &i));) {
        pod->counted = false;
        goal_count(&t->goal, pod);
    }
}

static void pod_reach(struct pod_tracker *t, struct tracked_pod *pod, enum pod_stage stage,
                      struct str node)
{
    if (tracked_pod_is(pod, stage)) return;
    pod->stages |= 1u << stage;
    t->events->reached(t->ctx, pod, stage, node);
}

static void pod_set_present(struct pod_tracker *t, struct tracked_pod *pod, bool present)
{
    pod->ns->present += (uint64_t)(present - pod->present);
    pod->present = present;
    goal_count(&t->goal, pod);
}

static bool has_scheduled_condition(struct mp pod)
{
    for (struct mp_iter it = mp_items(mp_path(pod, "status.conditions")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "type"), "PodScheduled")) return true;
    return false;
}

static void track_pod(struct pod_tracker *t, struct tracked_pod *pod, struct mp object,
                      struct mp metadata, bool deleted)
{
    bool is_new = !pod->labels.len;
    struct mp labels = mp_get(metadata, "labels");
    buf_clear(&pod->labels);
    mp_put_raw(&pod->labels, labels.type == MP_MAP ? labels.raw : STR("\x80"));
    if (is_new) t->events->appeared(t->ctx, pod);
    if (!tracked_pod_is(pod, STAGE_SCHEDULED)) {
        struct str node = mp_str(mp_path(object, "spec.nodeName"));
        if (node.n || has_scheduled_condition(object)) pod_reach(t, pod, STAGE_ATTEMPTED, node);
        if (node.n) pod_reach(t, pod, STAGE_SCHEDULED, node);
    }
    if (!deleted && !pod->terminating && mp_get(metadata, "deletionTimestamp").type == MP_STR) {
        pod->terminating = true;
        t->events->terminating(t->ctx, pod);
    }
    pod_set_present(t, pod, !deleted);
}

static void track_slice(struct pod_tracker *t, struct tracked_namespace *ns, struct mp slice)
{
    for (struct mp_iter it = mp_items(mp_get(slice, "endpoints")); mp_iter_next(&it);) {
        struct str name = mp_str(mp_path(it.value, "targetRef.name"));
        if (!name.n || !mp_bool(mp_path(it.value, "conditions.ready"), true)) continue;
        struct tracked_pod *pod = pod_tracker_entry(ns, name);
        pod_reach(t, pod, STAGE_SERVING, (struct str){0});
        goal_count(&t->goal, pod);
    }
}

/* The server no longer has the events since the watch's version. The next watch then starts with all existing objects,
 * so the pods that it does not mention have been deleted. */
static void watch_forget(struct tracker_watch *w)
{
    struct pod_tracker *t = w->tracker;
    struct tracked_namespace *ns;
    struct tracked_pod *pod;
    buf_clear(&w->version);
    for (size_t i = 0; w == &t->pods && (ns = map_next(&t->namespaces, &i));)
        for (size_t k = 0; (pod = map_next(&ns->pods, &k));) pod_set_present(t, pod, false);
}

static void tracker_line(void *ctx, struct str line)
{
    struct tracker_watch *w = ctx;
    struct pod_tracker *t = w->tracker;
    buf_clear(&t->packed);
    if (json_parse(line.p, line.n, &t->packed, NULL)) return;
    struct mp event = mp_whole(t->packed.data, t->packed.len), type = mp_get(event, "type");
    struct mp object = mp_get(event, "object"), metadata = mp_get(object, "metadata");
    if (mp_is(type, "ERROR")) {
        if (mp_i64(mp_get(object, "code"), 0) == 410) watch_forget(w);
        return;
    }
    w->failures = 0;
    buf_clear(&w->version);
    http_put_escaped(mp_str(mp_get(metadata, "resourceVersion")), "", &w->version);
    if (w == &t->pods && t->events->observed)
        t->events->observed(t->ctx, object, mp_is(type, "DELETED"));
    struct str in = mp_str(mp_get(metadata, "namespace")), name = mp_str(mp_get(metadata, "name"));
    struct tracked_namespace *ns = in.n && name.n ? map_get(&t->namespaces, in.p, in.n) : NULL;
    if (!ns) return;
    if (w == &t->pods)
        track_pod(t, pod_tracker_entry(ns, name), object, metadata, mp_is(type, "DELETED"));
    else
        track_slice(t, ns, object);
}

static void tracker_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct tracker_watch *)http_call_data(c))->status = status;
}

static void tracker_body(struct http_call *c, const void *bytes, size_t n)
{
    struct tracker_watch *w = http_call_data(c);
    if (w->status == 200) bench_lines(&w->line, bytes, n, tracker_line, w);
}

static void watch_open(struct tracker_watch *w);

/* Servers end watches after a time limit and when the client falls behind, so the watch is resumed. */
static void tracker_done(struct http_call *c, const struct error *err)
{
    struct tracker_watch *w = http_call_data(c);
    if (w->tracker->closing) return;
    if (w->status == 410) watch_forget(w);
    if (++w->failures <= WATCH_FAILURES_MAX)
        watch_open(w);
    else if (err->code)
        api_fail(w->tracker->api, E_CLOSED, "the watch of %s ended: %s", w->path, err->text);
    else
        api_fail(w->tracker->api, E_CLOSED, "the watch of %s keeps ending, with HTTP status %d",
                 w->path, w->status);
}

static void watch_open(struct tracker_watch *w)
{
    static const struct http_call_events events = {tracker_status, tracker_body, tracker_done};
    mem_auto char *path = mem_printf("%s?watch=true&timeoutSeconds=86400&resourceVersion=%.*s",
                                     w->path, STR_ARGS(buf_str(&w->version)));
    w->status = 0;
    buf_clear(&w->line);
    http_call(w->client, "GET", path, w->tracker->api->target->credentials, NULL, 0, 0, &events, w);
}

static int watch_start(struct pod_tracker *t, struct tracker_watch *w, const char *path)
{
    mem_auto char *list = mem_printf("%s?limit=1", path);
    int status = api_call(t->api, "GET", list, FIELD_NONE, &t->packed);
    struct mp answer = mp_read_buf(&t->packed);
    if (status != 200)
        return api_fail(t->api, E_DENIED, "GET %s: HTTP status %d: %.*s", path, status,
                        STR_ARGS(mp_str(mp_get(answer, "message"))));
    *w = (struct tracker_watch){
        .tracker = t, .path = path, .client = bench_connect(&t->api->loop, t->api->target)};
    http_put_escaped(mp_str(mp_path(answer, "metadata.resourceVersion")), "", &w->version);
    watch_open(w);
    return 0;
}

int pod_tracker_start(struct pod_tracker *t, bool serving)
{
    int rc = watch_start(t, &t->pods, "/api/v1/pods");
    if (!rc && serving) rc = watch_start(t, &t->slices, "/apis/discovery.k8s.io/v1/endpointslices");
    return rc;
}

void pod_tracker_stop(struct pod_tracker *t)
{
    t->closing = true;
    if (t->pods.client) http_client_close(t->pods.client);
    if (t->slices.client) http_client_close(t->slices.client);
}

void pod_tracker_free(struct pod_tracker *t)
{
    struct tracked_namespace *ns;
    struct tracked_pod *pod;
    for (size_t i = 0; (ns = map_next(&t->namespaces, &i));) {
        for (size_t k = 0; (pod = map_next(&ns->pods, &k));) {
            buf_free(&pod->labels);
            mem_free(pod);
        }
        map_free(&ns->pods);
    }
    map_free(&t->namespaces);
    struct buf *buffers[] = {&t->pods.line, &t->pods.version, &t->slices.line, &t->slices.version,
                             &t->packed};
    for (size_t i = 0; i < COUNT_OF(buffers); i++) buf_free(buffers[i]);
}

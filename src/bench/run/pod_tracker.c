#include "bench/run/pod_tracker.h"

#include "proto/object/condition.h"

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
    mp_each(it, selector)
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
        if (node.n || object_condition(object, "PodScheduled").type != MP_END)
            pod_reach(t, pod, STAGE_ATTEMPTED, node);
        if (node.n) pod_reach(t, pod, STAGE_SCHEDULED, node);
    }
    if (!deleted && !pod->terminating && mp_get(metadata, "deletionTimestamp").type == MP_STR) {
        pod->terminating = true;
        if (t->events->terminating) t->events->terminating(t->ctx, pod);
    }
    pod_set_present(t, pod, !deleted);
}

static struct tracked_namespace *tracker_namespace(struct pod_tracker *t, struct mp metadata)
{
    struct str name = mp_str(mp_get(metadata, "namespace"));
    return name.n ? map_get(&t->namespaces, name.p, name.n) : NULL;
}

static void tracker_on_slice(void *ctx, struct mp slice, bool deleted)
{
    (void)deleted;
    struct pod_tracker *t = ctx;
    struct tracked_namespace *ns = tracker_namespace(t, mp_get(slice, "metadata"));
    if (!ns) return;
    mp_each(it, mp_get(slice, "endpoints")) {
        struct str name = mp_str(mp_path(it.value, "targetRef.name"));
        if (!name.n || !mp_bool(mp_path(it.value, "conditions.ready"), true)) continue;
        struct tracked_pod *pod = pod_tracker_entry(ns, name);
        pod_reach(t, pod, STAGE_SERVING, (struct str){0});
        goal_count(&t->goal, pod);
    }
}

static void tracker_on_pod(void *ctx, struct mp object, bool deleted)
{
    struct pod_tracker *t = ctx;
    struct mp metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name"));
    struct tracked_namespace *ns = tracker_namespace(t, metadata);
    t->changes++;
    if (t->events->observed) t->events->observed(t->ctx, object, deleted);
    if (ns && name.n) track_pod(t, pod_tracker_entry(ns, name), object, metadata, deleted);
}

/* Returns the text between `mark` and the next double quote in a line of JSON, or an empty string if there is none. */
static struct str text_after(struct str line, struct str mark)
{
    const char *at = memmem(line.p, line.n, mark.p, mark.n);
    if (!at) return (struct str){0};
    at += mark.n;
    const char *end = memchr(at, '"', line.n - (size_t)(at - line.p));
    return end ? (struct str){at, (size_t)(end - at)} : (struct str){0};
}

static void tracker_skim(void *ctx, struct str line)
{
    struct pod_tracker *t = ctx;
    const size_t prefix = strlen(BENCH_POD_NAME);
    struct str suffix = text_after(line, STR("\"name\":\"" BENCH_POD_NAME));
    t->changes++;
    if (!suffix.n) return;
    struct tracked_pod *pod =
        pod_tracker_entry(t->skimmed, (struct str){suffix.p - prefix, suffix.n + prefix});
    if (tracked_pod_is(pod, STAGE_SCHEDULED)) return;
    if (!pod->present) t->events->appeared(t->ctx, pod);
    pod_set_present(t, pod, true);
    struct str node = text_after(line, STR("\"nodeName\":\""));
    if (node.n) pod_reach(t, pod, STAGE_SCHEDULED, node);
}

/* The next watch starts with all existing pods, so those that it does not mention have been deleted. */
static void tracker_forget_pods(void *ctx)
{
    struct pod_tracker *t = ctx;
    struct tracked_namespace *ns;
    struct tracked_pod *pod;
    for (size_t i = 0; (ns = map_next(&t->namespaces, &i));)
        for (size_t k = 0; (pod = map_next(&ns->pods, &k));) pod_set_present(t, pod, false);
}

/* A pod that has served once keeps that stage, so missed EndpointSlices need no correction. */
static void tracker_keep_slices(void *ctx)
{
    (void)ctx;
}

static struct api_watch *tracker_watch(struct pod_tracker *t, struct api_watch_options options)
{
    buf_auto struct buf path = BUF_INIT, list = BUF_INIT;
    buf_puts(&path, options.path);
    session_put_param(&path, "limit", "1");
    if (api_fetch(t->api, path.data, &list)) return NULL;
    options.ctx = t;
    return api_watch_start(t->api, options,
                           mp_str(mp_path(mp_read_buf(&list), "metadata.resourceVersion")));
}

int pod_tracker_start(struct pod_tracker *t, bool serving)
{
    const struct api_watch_options pods = {.path = t->path ? t->path : "/api/v1/pods",
                                           .event = tracker_on_pod,
                                           .line = t->skimmed ? tracker_skim : NULL,
                                           .expired = t->path ? NULL : tracker_forget_pods,
                                           .is_multiplexed = t->is_multiplexed};
    const struct api_watch_options slices = {.path = "/apis/discovery.k8s.io/v1/endpointslices",
                                             .event = tracker_on_slice,
                                             .expired = tracker_keep_slices};
    t->watch = tracker_watch(t, pods);
    if (serving) tracker_watch(t, slices);
    return t->api->err.code;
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
}

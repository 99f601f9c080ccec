/* Sends the events of a replay when the pacer allows it, and reports to the pacer what the cluster does. */
#include "bench/replay/bench_replay.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/pacer.h"
#include "bench/run/leftovers.h"
#include "bench/run/pod_tracker.h"
#include "proto/object/condition.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

/* How long the replay waits while nothing happens, in each state of the pacer. Logship tries a waiting pod again after
 * at most 1 s, and kube-scheduler after at most 10 s. */
enum { REPLAY_STALL_MS = 60000, REPLAY_EXPECT_MS = 15000, REPLAY_HOPE_MS = 1500 };
enum { REPLAY_HEARTBEAT_S = 10, REPLAY_UNPLACED_SHOWN = 3 };

struct replayed_pod {
    uint64_t sent_us;
    char *reason; /* The scheduler's first message about a pod that is not bound, or NULL. */
};

struct replayed_node {
    char name[ARRIVAL_NAME_SIZE];
    const struct arrival_node_state
        *state; /* The state in the cluster, or NULL before the node exists. */
};

struct replay_run {
    const struct bench_replay *replay;
    struct replay_results *results;
    const struct arrivals *arrivals;
    const struct test_cluster *cluster;
    struct api_client api;
    struct pod_tracker tracker;
    struct pacer *pacer;
    struct replayed_pod *pods;
    struct replayed_node *nodes;
    struct map nodes_by_name;
    uint64_t progress_us; /* The time at which something last happened. */
    /* The measurement, which has started once `recorder` is set. */
    struct bench_recorder *recorder;
    uint64_t start_ns;
    double cpu_before_s;
    double *latencies_ms;
};

/* --- what the cluster does --- */

static void replay_pod_bound(struct replay_run *r, uint32_t index, struct str node_name)
{
    const struct replayed_node *node = map_get(&r->nodes_by_name, node_name.p, node_name.n);
    struct replayed_pod *pod = &r->pods[index];
    if (!node) {
        api_fail(&r->api, E_INVALID, "a pod was bound to %.*s, which is not a node of the replay",
                 STR_ARGS(node_name));
        return;
    }
    if (!pacer_bound(r->pacer, index, (uint32_t)(node - r->nodes))) return;
    mem_free(pod->reason);
    pod->reason = NULL;
    if (r->arrivals->pods[index].given_node != ARRIVAL_NO_NODE) return;
    double waited_s = (double)(clock_now_us() - pod->sent_us) / 1e6;
    r->latencies_ms[r->results->scheduled++] = waited_s * 1e3;
    r->results->bound_s = bench_seconds_since(r->start_ns);
    bench_recorder_bound(r->recorder, waited_s);
}

static void replay_pod_observed(void *ctx, struct mp object, bool deleted)
{
    struct replay_run *r = ctx;
    struct mp metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name"));
    const size_t prefix = strlen(ARRIVAL_POD_PREFIX);
    uint64_t number;
    if (!str_starts(name, ARRIVAL_POD_PREFIX) ||
        !str_to_u64((struct str){name.p + prefix, name.n - prefix}, &number) ||
        number >= r->arrivals->pod_count || !r->pods[number].sent_us ||
        !mp_is(mp_get(metadata, "namespace"), r->arrivals->pods[number].template->ns))
        return;
    uint32_t index = (uint32_t)number;
    struct str node = mp_str(mp_path(object, "spec.nodeName"));
    r->progress_us = clock_now_us();
    if (node.n) {
        replay_pod_bound(r, index, node);
    } else {
        struct mp status = mp_get(object, "status");
        struct mp scheduled = condition_find(mp_get(status, "conditions"), STR("PodScheduled"));
        struct str message = mp_str(mp_get(scheduled, "message"));
        if (mp_is(mp_get(scheduled, "reason"), "Unschedulable") &&
            !mp_str(mp_get(status, "nominatedNodeName")).n)
            pacer_unschedulable(r->pacer, index);
        if (message.n && !r->pods[index].reason)
            r->pods[index].reason = mem_strndup(message.p, message.n);
    }
    if (deleted) pacer_gone(r->pacer, index);
}

/* --- requests --- */

static void replay_prerequisite_next(struct api_task *t)
{
    const struct arrival_prerequisite *p =
        ((const struct arrival_prerequisite *const *)t->job->subject)[t->index];
    if (t->stage == 0)
        api_request(t, "POST", 0, FIELD_VALUE(NULL, p->object), "%s",
                    p->is_namespace ? "/api/v1/namespaces"
                                    : "/apis/scheduling.k8s.io/v1/priorityclasses");
    /* Admission needs the ServiceAccount, and the cluster may have no controller that creates it. */
    else if (t->stage == 1 && p->is_namespace)
        api_request(t, "POST", TOLERATE_CONFLICT,
                    RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", "default"))),
                    "/api/v1/namespaces/%s/serviceaccounts", p->name);
}

static int replay_create_prerequisites(struct replay_run *r)
{
    const struct map *all = &r->arrivals->prerequisites;
    mem_auto void **list = mem_alloc((all->count + 1) * sizeof *list);
    struct api_job job = {
        .next = replay_prerequisite_next, .subject = list, .parallel = r->replay->connections};
    for (size_t i = 0; (list[job.count] = map_next(all, &i));) job.count++;
    return api_job_run(&r->api, &job);
}

/* Collects the pairs of a merge patch that turns the map at `path` in `before` into the one in `after`. */
static void replay_patch_map(const struct buf *before, const struct buf *after, const char *path,
                             struct record_list *out)
{
    struct mp wanted = mp_path(mp_read_buf(after), path);
    for (struct mp_iter it = mp_items(mp_path(mp_read_buf(before), path)); mp_iter_next(&it);)
        if (mp_get_str(wanted, it.key).type == MP_END)
            record_list_add_pair(out, it.key, FIELD_NULL(NULL));
    for (struct mp_iter it = mp_items(wanted); mp_iter_next(&it);)
        record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

/* Writes a node's status, by creating the node or with a patch, and then its labels and spec. A new node needs the
 * second step because admission taints it until a controller sees that it is ready, and the cluster may have none. */
static void replay_write_node(struct api_task *t, struct replay_run *r,
                              const struct arrival_event *e)
{
    struct replayed_node *node = &r->nodes[e->index];
    buf_auto struct buf before = BUF_INIT, after = BUF_INIT;
    record_list_auto struct record_list changes = {0};
    if (t->stage > 1 ||
        (t->stage && !node->state && !strstr(str_not_null(t->response.p), "/not-ready"))) {
        node->state = e->state;
        pacer_node_written(r->pacer, e->index);
        return;
    }
    if (node->state) arrival_put_node(&r->arrivals->nodes[e->index], node->state, &before);
    arrival_put_node(&r->arrivals->nodes[e->index], e->state, &after);
    replay_patch_map(&before, &after, t->stage ? "metadata.labels" : "status.allocatable",
                     &changes);
    if (t->stage)
        api_request(t, "PATCH", 0,
                    RECORD(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_PAIRS(&changes))),
                           FIELD_COPY("spec", mp_read_buf(&after))),
                    "/api/v1/nodes/%s", node->name);
    else if (node->state)
        api_request(t, "PATCH", 0,
                    RECORD(FIELD_MAP("status", FIELD_MAP("capacity", FIELD_PAIRS(&changes)),
                                     FIELD_MAP("allocatable", FIELD_PAIRS(&changes)))),
                    "/api/v1/nodes/%s/status", node->name);
    else
        api_request(t, "POST", 0, FIELD_VALUE(NULL, &after), "/api/v1/nodes");
}

static void replay_create_pod(struct api_task *t, struct replay_run *r, uint32_t index)
{
    const struct arrival_pod *pod = &r->arrivals->pods[index];
    if (t->stage) {
        mem_auto char *why =
            t->status / 100 == 4 && !(t->status == 409 && t->retries) ? api_rejection(t) : NULL;
        if (why)
            api_fail(&r->api, E_INVALID, "the cluster rejected the pod %s: %s", pod->name, why);
        return;
    }
    buf_auto struct buf object = BUF_INIT;
    arrival_put_pod(r->arrivals, index, &object);
    r->pods[index].sent_us = clock_now_us();
    if (pod->given_node == ARRIVAL_NO_NODE) bench_recorder_created(r->recorder);
    api_request(t, "POST", TOLERATE_REJECTION, FIELD_VALUE(NULL, &object),
                "/api/v1/namespaces/%s/pods", pod->template->ns);
}

/* The number of a task is the index of its event. */
static void replay_event_next(struct api_task *t)
{
    struct replay_run *r = t->job->owner;
    const struct arrival_event *e = &r->arrivals->events[t->index];
    r->progress_us = clock_now_us();
    if (!t->stage && !pacer_take(r->pacer)) return;
    if (e->type == ARRIVAL_NODE)
        replay_write_node(t, r, e);
    else if (e->type == ARRIVAL_CREATE)
        replay_create_pod(t, r, e->index);
    /* Without a grace period, the pod is removed although no kubelet confirms that it has stopped. */
    else if (!t->stage)
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE,
                    "/api/v1/namespaces/%s/pods/" ARRIVAL_POD_PREFIX "%" PRIu32
                    "?gracePeriodSeconds=0",
                    r->arrivals->pods[e->index].template->ns, e->index);
    else
        pacer_gone(r->pacer, e->index);
}

/* Renews the Leases of the nodes in turn, so that the node lifecycle controller considers them healthy. */
static void replay_heartbeat_next(struct api_task *t)
{
    const struct replay_run *r = t->job->owner;
    const struct replayed_node *node = &r->nodes[t->index % r->arrivals->node_count];
    if (!node->state || t->stage > 1 || (t->stage && t->status != 404)) return;
    api_request(t, t->stage ? "POST" : "PATCH", TOLERATE_MISSING | TOLERATE_CONFLICT,
                RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", node->name),
                                 FIELD_MAP("labels", FIELD_TEXT(ARRIVAL_LABEL, "true"))),
                       FIELD_MAP("spec", FIELD_TEXT("holderIdentity", node->name),
                                 FIELD_INT("leaseDurationSeconds", 4 * REPLAY_HEARTBEAT_S),
                                 FIELD_TIME_US("renewTime", clock_wall_us()))),
                NODE_LEASES "%s%s", t->stage ? "" : "/", t->stage ? "" : node->name);
}

/* --- the run --- */

static void replay_start_measurement(struct replay_run *r)
{
    const struct arrivals *a = r->arrivals;
    uint64_t pods = 0;
    if (r->recorder) return;
    for (size_t i = 0; i < a->pod_count; i++)
        pods += !a->pods[i].skipped && a->pods[i].given_node == ARRIVAL_NO_NODE;
    r->cpu_before_s = control_plane_cpu_s(&r->cluster->control_plane);
    r->recorder =
        bench_recorder_start(r->replay->report, r->replay->name, r->cluster->choice->title, pods);
    r->start_ns = uv_hrtime();
}

static bool replay_may_send(struct api_job *job)
{
    struct replay_run *r = job->owner;
    if (pacer_poll(r->pacer) != PACER_READY) return false;
    if (pacer_is_preparing(r->pacer)) return true;
    replay_start_measurement(r);
    if (!r->replay->speed) return true;
    double late_s =
        bench_seconds_since(r->start_ns) - pacer_peek(r->pacer)->at_s / r->replay->speed;
    r->results->behind_s = fmax(r->results->behind_s, late_s);
    return late_s >= 0;
}

/* Ends a wait in which nothing has happened for too long. Returns whether the replay is complete. */
static bool replay_check_progress(struct replay_run *r)
{
    enum pacer_state state = pacer_poll(r->pacer);
    uint64_t idle_ms = (clock_now_us() - r->progress_us) / 1000;
    if ((state == PACER_EXPECTS && idle_ms > REPLAY_EXPECT_MS) ||
        (state == PACER_HOPES && idle_ms > REPLAY_HOPE_MS))
        pacer_give_up(r->pacer);
    /* A request that gets no response has its own timeout. */
    if (state == PACER_BLOCKED && idle_ms > REPLAY_STALL_MS && pacer_undecided(r->pacer))
        api_fail(&r->api, E_TIMEOUT,
                 "for %d s, %zu pods were neither bound nor found unschedulable; check that the "
                 "cluster's default scheduler is running",
                 REPLAY_STALL_MS / 1000, pacer_undecided(r->pacer));
    return state == PACER_DONE;
}

static void replay_list_unplaced(const struct replay_run *r, struct buf *out)
{
    const struct arrival_stay *stays = pacer_stays(r->pacer);
    for (size_t i = 0, shown = 0; i < r->arrivals->pod_count && shown < REPLAY_UNPLACED_SHOWN;
         i++) {
        if (stays[i].from_s != ARRIVAL_NEVER || !r->pods[i].sent_us) continue;
        size_t from = out->len;
        buf_printf(out, "%s: %s", r->arrivals->pods[i].name, str_not_null(r->pods[i].reason));
        printable_escape(out, from, PRINTABLE_LINE);
        buf_putc(out, '\n');
        shown++;
    }
}

static void replay_finish_measurement(struct replay_run *r)
{
    struct replay_results *out = r->results;
    replay_start_measurement(r); /* A period may have no arrivals at all. */
    double cpu_s = control_plane_cpu_s(&r->cluster->control_plane) - r->cpu_before_s;
    out->finished = true;
    out->seconds = bench_seconds_since(r->start_ns);
    if (out->scheduled) out->cpu_us = cpu_s * 1e6 / (double)out->scheduled;
    out->latency = bench_times_of(r->latencies_ms, out->scheduled);
    placement_quality_of(r->arrivals, pacer_stays(r->pacer), &out->quality);
    replay_list_unplaced(r, &out->unplaced);
    replay_report(r->replay, out, r->recorder);
}

static void replay_send_all(struct replay_run *r)
{
    unsigned connections = r->replay->connections;
    struct api_job events = {.next = replay_event_next,
                             .may_start = replay_may_send,
                             .owner = r,
                             .count = r->arrivals->event_count,
                             .parallel = connections};
    struct api_job heartbeats = {.next = replay_heartbeat_next,
                                 .owner = r,
                                 .count = UINT64_MAX,
                                 .parallel = connections,
                                 .per_s = (double)r->arrivals->node_count / REPLAY_HEARTBEAT_S};
    /* A temporary cluster is configured never to consider a node lost. */
    if (!r->cluster->temporary) api_job_start(&r->api, &heartbeats);
    api_job_start(&r->api, &events);
    while (!api_turn(&r->api) && !replay_check_progress(r)) continue;
    api_stop_watches(&r->api);
    api_stop_jobs(&r->api);
    if (!r->api.err.code)
        replay_finish_measurement(r);
    else if (r->recorder)
        bench_recorder_finish(r->recorder, FIELD_NONE);
}

static void replay_run_open(struct replay_run *r)
{
    static const struct tracker_events events = {.observed = replay_pod_observed};
    const struct arrivals *a = r->arrivals = r->replay->arrivals;
    r->pacer = pacer_new(a);
    r->pods = mem_zalloc(a->pod_count * sizeof *r->pods);
    r->latencies_ms = mem_alloc(a->pod_count * sizeof *r->latencies_ms);
    r->nodes = mem_zalloc(a->node_count * sizeof *r->nodes);
    for (size_t i = 0; i < a->node_count; i++) {
        arrival_name(str_of(a->nodes[i].name), r->nodes[i].name);
        map_put(&r->nodes_by_name, r->nodes[i].name, strlen(r->nodes[i].name), &r->nodes[i]);
    }
    api_open(&r->api, test_cluster_api_options(r->cluster));
    r->tracker = (struct pod_tracker){.api = &r->api, .events = &events, .ctx = r};
}

static void replay_run_close(struct replay_run *r)
{
    api_close(&r->api);
    pod_tracker_free(&r->tracker);
    for (size_t i = 0; i < r->arrivals->pod_count; i++) mem_free(r->pods[i].reason);
    mem_free(r->pods);
    mem_free(r->latencies_ms);
    mem_free(r->nodes);
    map_free(&r->nodes_by_name);
    pacer_free(r->pacer);
}

/* Deletes everything that has the label of a replay, including what an aborted one has left. */
static int replay_cleanup(struct api_client *api, unsigned connections, bool await_namespaces)
{
    static const char *const collections[] = {"/api/v1/pods", "/api/v1/nodes", NODE_LEASES,
                                              "/apis/scheduling.k8s.io/v1/priorityclasses",
                                              "/api/v1/namespaces"};
    int rc = 0;
    for (size_t i = 0; !rc && i < COUNT_OF(collections); i++)
        rc = leftovers_remove(api, collections[i], ARRIVAL_LABEL, connections, await_namespaces);
    return rc;
}

struct replay_rounds {
    const struct bench_replay *replay;
    struct replay_results *results;
};

static int replay_run_round(void *ctx, struct test_cluster *cluster, size_t slot, struct error *err)
{
    const struct replay_rounds *all = ctx;
    const struct bench_replay *replay = all->replay;
    struct replay_run r = {.replay = replay, .results = &all->results[slot], .cluster = cluster};
    bool temporary = cluster->temporary;
    replay_run_open(&r);
    bool clean = temporary || !replay_cleanup(&r.api, replay->connections, true);
    if (clean && !replay_create_prerequisites(&r) && !pod_tracker_start(&r.tracker, false))
        replay_send_all(&r);
    *err = r.api.err;
    api_begin_cleanup(&r.api);
    /* Only a Logship cluster is known to have a namespace controller. */
    bool await_namespaces = cluster->choice->source != CLUSTER_IN_DIR;
    if (!temporary && clean) fputs("  deleting the objects of the replay\n", stderr);
    if (!temporary && clean && replay_cleanup(&r.api, replay->connections, await_namespaces)) {
        fputs(
            "logship bench: the cleanup failed; the remaining objects have the label " ARRIVAL_LABEL
            ", and the next replay deletes them\n",
            stderr);
        if (!err->code) *err = r.api.err;
    }
    replay_run_close(&r);
    return err->code;
}

int bench_replay_measure(const struct bench_replay *replay, struct cluster_choice sides[2],
                         size_t rounds, struct error *err)
{
    size_t side_count = rounds ? 2 : 1, runs = rounds ? 2 * rounds : 1;
    mem_auto struct replay_results *results = mem_zalloc(runs * sizeof *results);
    for (struct str rest = buf_str(&replay->arrivals->notes), line;
         str_split(&rest, '\n', &line) && line.n;)
        print_line(stderr, "note: %.*s", STR_ARGS(line));
    int rc = test_clusters_alternate(sides, side_count, runs / side_count, replay_run_round,
                                     &(struct replay_rounds){replay, results}, err);
    if (results[runs - 1].finished) {
        if (rounds)
            replay_show_comparison(replay, results, rounds, replay->json);
        else
            replay_show(replay, results, replay->json);
        replay_report_recorded(replay);
    }
    for (size_t i = 0; i < runs; i++) buf_free(&results[i].unplaced);
    return rc;
}

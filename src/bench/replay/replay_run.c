/* Sends the events of a replay when the pacer allows it, and reports to the pacer what the cluster does. */
#include "bench/replay/replay_run.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "proto/object/condition.h"

#include <stdio.h>

enum { REPLAY_UNPLACED_SHOWN = 3 };
/* The precision of the waits for an idle scheduler, and of a replay in real time. */
enum { REPLAY_EXACT_TICK_MS = 2 };

/* --- what the cluster does --- */

static void replay_follow_real_time(struct replay_run *r)
{
    if (r->recorder && r->replay->pacing == PACING_REAL_TIME)
        pacer_set_clock(r->pacer, bench_seconds_since(r->start_ns) * r->replay->speed);
}

/* Only news count as progress, so a scheduler cannot prolong a wait by rewriting pods. */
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
    const uint64_t now_us = clock_now_us(), delay_us = now_us - r->progress_us;
    r->progress_us = now_us;
    if (r->arrivals->pods[index].given_node != ARRIVAL_NO_NODE) return;
    idle_limit_note_binding(&r->idle_limit, delay_us);
    /* In lockstep, a pod that has waited is bound because of the last event, not of its creation. */
    const uint64_t cause_us = r->replay->pacing == PACING_CONCURRENT ? pod->sent_us : r->event_us;
    const double waited_s = (double)(now_us - cause_us) / 1e6;
    mem_grow(r->latencies_ms, r->results->scheduled, r->latency_cap, 1024);
    r->latencies_ms[r->results->scheduled++] = waited_s * 1e3;
    r->results->bound_s = bench_seconds_since(r->start_ns);
    bench_recorder_bound(r->recorder, waited_s);
}

/* Returns whether this is the current object of a pod of the trace. */
static bool replay_find_pod(const struct replay_run *r, struct mp metadata, uint32_t *out)
{
    const struct str name = mp_str(mp_get(metadata, "name"));
    const size_t prefix = strlen(ARRIVAL_POD_PREFIX);
    if (!str_starts(name, ARRIVAL_POD_PREFIX)) return false;
    struct str rest = {name.p + prefix, name.n - prefix}, digits;
    char expected[ARRIVAL_NAME_SIZE];
    uint64_t number;
    if (!str_split(&rest, '-', &digits) || !str_to_u64(digits, &number) ||
        number >= r->arrivals->pod_count || !r->pods[number].sent_us)
        return false;
    *out = (uint32_t)number;
    arrival_pod_name(*out, r->pods[number].restarts, expected);
    return str_is(name, expected) &&
           mp_is(mp_get(metadata, "namespace"), r->arrivals->pods[number].template->ns);
}

static void replay_pod_terminating(struct replay_run *r, uint32_t index)
{
    if (r->pods[index].is_terminating) return;
    r->pods[index].is_terminating = true;
    mem_grow(r->terminating, r->removals.count, r->terminating_cap, 64);
    r->terminating[r->removals.count++] = replay_deletion_path(r, index);
    r->progress_us = clock_now_us();
}

static void replay_pod_observed(void *ctx, struct mp object, bool deleted)
{
    struct replay_run *r = ctx;
    const struct mp metadata = mp_get(object, "metadata"), status = mp_get(object, "status");
    const struct str name = mp_str(mp_get(metadata, "name")),
                     node = mp_str(mp_path(object, "spec.nodeName"));
    const struct mp scheduled =
        node.n ? (struct mp){0} : condition_find(mp_get(status, "conditions"), STR("PodScheduled"));
    const bool is_unschedulable = mp_is(mp_get(scheduled, "reason"), "Unschedulable");
    uint32_t index;
    if (r->probe && str_is(name, r->probe) && (node.n || is_unschedulable)) r->probe = NULL;
    if (!replay_find_pod(r, metadata, &index)) return;
    const struct str message = mp_str(mp_get(scheduled, "message"));
    replay_follow_real_time(r);
    if (node.n) replay_pod_bound(r, index, node);
    const bool is_marked = is_unschedulable && !mp_str(mp_get(status, "nominatedNodeName")).n &&
                           pacer_unschedulable(r->pacer, index),
               is_explained = message.n && !r->pods[index].reason;
    if (deleted && r->cluster->scheduler && pacer_is_queued(r->pacer, index))
        api_fail(&r->api, E_INVALID, "the scheduler has deleted the waiting pod %s",
                 r->arrivals->pods[index].name);
    if (deleted) pacer_gone(r->pacer, index);
    if (!deleted && mp_i64(mp_get(metadata, "deletionGracePeriodSeconds"), 0))
        replay_pod_terminating(r, index);
    if (is_marked || is_explained || deleted || r->replay->pacing == PACING_CONCURRENT)
        r->progress_us = clock_now_us();
    if (is_explained) r->pods[index].reason = mem_strndup(message.p, message.n);
}

/* --- the run --- */

static bool replay_may_prepare(struct api_job *job)
{
    struct replay_run *r = job->owner;
    return pacer_is_preparing(r->pacer) && pacer_poll(r->pacer) == PACER_READY;
}

static bool replay_may_send(struct api_job *job)
{
    struct replay_run *r = job->owner;
    replay_follow_real_time(r);
    if (pacer_poll(r->pacer) != PACER_READY) return false;
    r->event_us = clock_now_us();
    if (!r->replay->speed) return true;
    double late_s =
        bench_seconds_since(r->start_ns) - pacer_peek(r->pacer)->at_s / r->replay->speed;
    r->results->behind_s = fmax(r->results->behind_s, late_s);
    return late_s >= 0;
}

/* Creates the nodes and pods that exist from the start. */
static int replay_prepare(struct replay_run *r)
{
    r->events = (struct api_job){.next = replay_event_next,
                                 .may_start = replay_may_prepare,
                                 .owner = r,
                                 .count = UINT64_MAX,
                                 .parallel = r->replay->connections};
    r->heartbeats = (struct api_job){.next = replay_heartbeat_next,
                                     .owner = r,
                                     .count = UINT64_MAX,
                                     .parallel = r->replay->connections,
                                     .per_s = (double)r->arrivals->node_count / REPLAY_HEARTBEAT_S};
    r->removals = (struct api_job){.next = replay_removal_next, .owner = r};
    api_job_start(&r->api, &r->removals);
    /* A temporary cluster is configured never to consider a node lost. */
    if (!r->cluster->temporary) api_job_start(&r->api, &r->heartbeats);
    api_job_start(&r->api, &r->events);
    while ((pacer_is_preparing(r->pacer) || r->events.finished < r->events.started ||
            pacer_undecided(r->pacer)) &&
           !api_turn(&r->api))
        replay_check_wait(r, PACER_BLOCKED);
    return r->api.err.code;
}

static void replay_start_measurement(struct replay_run *r)
{
    const struct arrivals *a = r->arrivals;
    uint64_t pods = 0;
    for (size_t i = 0; i < a->pod_count; i++)
        pods += !a->pods[i].skipped && a->pods[i].given_node == ARRIVAL_NO_NODE;
    r->cpu_before_s = control_plane_cpu_s(&r->cluster->control_plane);
    r->scheduler_cpu_before_s = test_cluster_scheduler_usage(r->cluster).cpu_s;
    /* Plots by the time of the run would only show how fast the pacer can go. */
    struct bench_report *report = r->replay->pacing == PACING_CONCURRENT ? r->replay->report : NULL;
    r->recorder = bench_recorder_start(report, r->replay->name, r->cluster->choice->title, pods);
    r->start_ns = uv_hrtime();
    r->progress_us = clock_now_us();
}

static void replay_list_unplaced(const struct replay_run *r, const struct timeline *t,
                                 struct buf *out)
{
    for (size_t i = 0, shown = 0; i < r->arrivals->pod_count && shown < REPLAY_UNPLACED_SHOWN;
         i++) {
        if (t->pods[i].wait_s != ARRIVAL_NEVER) continue;
        size_t from = out->len;
        buf_printf(out, "%s: %s", r->arrivals->pods[i].name,
                   r->pods[i].reason ? r->pods[i].reason : "the scheduler gave no reason");
        printable_escape(out, from, PRINTABLE_LINE);
        buf_putc(out, '\n');
        shown++;
    }
}

static void replay_judge(struct replay_run *r)
{
    struct replay_results *out = r->results;
    const struct arrival_outcome outcome = pacer_outcome(r->pacer);
    timeline_auto struct timeline t = timeline_of(r->arrivals, &outcome);
    /* Concurrent pods get the times of their arrivals, in whatever order they were placed. */
    const double second_s = r->replay->pacing == PACING_REAL_TIME ? r->replay->speed : 0;
    const struct check_tolerance tolerance = {
        r->replay->pacing == PACING_CONCURRENT ? INFINITY : second_s, second_s};
    placement_quality_of(&t, &out->quality);
    out->fairness = fairness_of(&t);
    out->wrong = placement_check(&t, tolerance);
    replay_list_unplaced(r, &t, &out->unplaced);
    if (!r->replay->save_dir) return;
    out->pods = t.pods;
    t.pods = NULL;
}

static void replay_finish_measurement(struct replay_run *r)
{
    struct replay_results *out = r->results;
    const struct control_plane *servers = &r->cluster->control_plane;
    out->finished = true;
    out->seconds = bench_seconds_since(r->start_ns);
    out->cpu_s = control_plane_cpu_s(servers) - r->cpu_before_s;
    for (size_t i = 0; i < servers->count; i++)
        out->server_peak_mb += process_peak_mb(servers->pids[i]);
    out->scheduler = test_cluster_scheduler_usage(r->cluster);
    out->scheduler.cpu_s -= r->scheduler_cpu_before_s;
    out->latency = bench_times_of(r->latencies_ms, out->scheduled);
    replay_judge(r);
    replay_report(r->replay, r->cluster->choice->title, out, r->recorder);
}

static void replay_send_all(struct replay_run *r)
{
    if (!replay_prepare(r) && !replay_warm_up(r)) {
        replay_start_measurement(r);
        r->events.may_start = replay_may_send;
        if (r->replay->pacing != PACING_CONCURRENT) r->events.parallel = 1;
        for (enum pacer_state state;
             !api_turn(&r->api) && (state = pacer_poll(r->pacer)) != PACER_DONE;)
            replay_check_wait(r, state);
    }
    api_stop_watches(&r->api);
    api_stop_jobs(&r->api);
    if (!r->api.err.code) test_cluster_check_scheduler(r->cluster, &r->api.err);
    if (!r->api.err.code)
        replay_finish_measurement(r);
    else if (r->recorder)
        bench_recorder_finish(r->recorder, FIELD_NONE);
}

static void replay_run_open(struct replay_run *r)
{
    static const struct tracker_events events = {.observed = replay_pod_observed};
    const struct arrivals *a = r->arrivals = r->replay->arrivals;
    r->pacer = pacer_new(a, r->replay->pacing);
    r->idle_limit.most_us = r->replay->timeout_ms * 1000;
    r->pods = mem_zalloc(a->pod_count * sizeof *r->pods);
    r->nodes = mem_zalloc(a->node_count * sizeof *r->nodes);
    for (size_t i = 0; i < a->node_count; i++) {
        arrival_name(str_of(a->nodes[i].name), r->nodes[i].name);
        map_put(&r->nodes_by_name, r->nodes[i].name, strlen(r->nodes[i].name), &r->nodes[i]);
    }
    struct api_options options = test_cluster_api_options(r->cluster);
    if (r->replay->pacing != PACING_CONCURRENT) options.tick_ms = REPLAY_EXACT_TICK_MS;
    api_open(&r->api, options);
    r->tracker = (struct pod_tracker){.api = &r->api, .events = &events, .ctx = r};
}

static void replay_run_close(struct replay_run *r)
{
    api_close(&r->api);
    pod_tracker_free(&r->tracker);
    for (size_t i = 0; i < r->arrivals->pod_count; i++) mem_free(r->pods[i].reason);
    for (size_t i = 0; i < r->removals.count; i++) mem_free(r->terminating[i]);
    mem_free(r->terminating);
    mem_free(r->pods);
    mem_free(r->latencies_ms);
    mem_free(r->nodes);
    map_free(&r->nodes_by_name);
    pacer_free(r->pacer);
}

void replay_run(const struct bench_replay *replay, struct test_cluster *cluster,
                struct replay_results *out)
{
    struct replay_run r = {.replay = replay, .results = out, .cluster = cluster};
    bool temporary = cluster->temporary;
    replay_run_open(&r);
    bool clean = temporary || !replay_cleanup(&r.api, replay->connections, true);
    if (clean && !replay_create_prerequisites(&r) && !pod_tracker_start(&r.tracker, false))
        replay_send_all(&r);
    out->err = r.api.err;
    api_begin_cleanup(&r.api);
    /* Only a Logship cluster is known to have a namespace controller. */
    bool await_namespaces = cluster->choice->source != CLUSTER_IN_DIR;
    if (!temporary && clean) fputs("  deleting the objects of the replay\n", stderr);
    if (!temporary && clean && replay_cleanup(&r.api, replay->connections, await_namespaces)) {
        fputs(
            "logship bench: the cleanup failed; the remaining objects have the label " ARRIVAL_LABEL
            ", and the next replay deletes them\n",
            stderr);
        if (!out->err.code) out->err = r.api.err;
    }
    replay_run_close(&r);
}

/* Decides for how long a replay waits for the scheduler. */
#include "bench/replay/replay_run.h"

#include "base/clock.h"
#include "base/mem.h"
#include "bench/servers/children.h"

/* With PACING_CONCURRENT, these are the waits in the states PACER_EXPECTS and PACER_HOPES. Logship tries a waiting pod
 * again after at most 1 s, and kube-scheduler after at most 10 s. */
enum { REPLAY_EXPECT_MS = 15000, REPLAY_HOPE_MS = 1500 };
/* A scheduler counts as idle while it uses less than this share of a CPU. */
static const double IDLE_CPU_SHARE = 0.1;
/* The first probe waits for the scheduler's start, and the second shows how fast it reacts. */
enum { REPLAY_PROBES = 2 };

static uint64_t replay_quiet_us(const struct replay_run *r)
{
    return clock_now_us() - r->progress_us;
}

static int replay_send_probe(struct replay_run *r, const struct arrival_node_state *node,
                             unsigned number)
{
    const struct scheduler_choice *s = &r->cluster->choice->scheduler;
    const char *ns = r->arrivals->pods[0].template->ns;
    mem_auto char *name = mem_printf(REPLAY_PROBE_PREFIX "%u", number);
    mem_auto char *pods = mem_printf("/api/v1/namespaces/%s/pods", ns),
                  *path = mem_printf("%s/%s?gracePeriodSeconds=0", pods, name);
    buf_auto struct buf pod = BUF_INIT, output = BUF_INIT;
    arrival_put_probe(name, &node->capacity, s->name, &pod);
    const uint64_t sent_us = clock_now_us();
    r->probe = name;
    if (api_call(&r->api, "POST", pods, FIELD_VALUE(NULL, &pod), NULL) / 100 != 2)
        api_fail(&r->api, E_DENIED, "the cluster rejected a pod for the scheduler's warm-up");
    while (r->probe && !api_turn(&r->api) &&
           (clock_now_us() - sent_us) / 1000 < r->replay->timeout_ms)
        continue;
    if (r->probe) {
        child_put_last_words(r->cluster->scheduler_log, &output);
        api_fail(&r->api, E_TIMEOUT,
                 "the scheduler has not bound a small first pod within %g s (--timeout); if it "
                 "does not take pods with the schedulerName %s, give --scheduler-name; %s",
                 (double)r->replay->timeout_ms / 1e3, s->name ? s->name : "default-scheduler",
                 output.data);
    }
    r->probe = NULL;
    if (number > 1) idle_limit_note_binding(&r->idle_limit, clock_now_us() - sent_us);
    return r->api.err.code || api_call(&r->api, "DELETE", path, FIELD_NONE, NULL) < 0
               ? r->api.err.code
               : 0;
}

int replay_warm_up(struct replay_run *r)
{
    const struct arrival_node_state *node = NULL;
    if (r->api.err.code || test_cluster_start_scheduler(r->cluster, &r->api.err))
        return r->api.err.code;
    for (size_t i = 0; !node && i < r->arrivals->node_count; i++)
        if (r->nodes[i].state && !r->nodes[i].state->cordoned) node = r->nodes[i].state;
    for (unsigned i = 1;
         node && r->cluster->scheduler && r->arrivals->pod_count && i <= REPLAY_PROBES; i++)
        if (replay_send_probe(r, node, i)) break;
    return r->api.err.code;
}

/* The built-in scheduler is part of the leader. Nothing is known about the scheduler of another cluster. */
static struct process_usage replay_scheduler_usage(const struct replay_run *r)
{
    const struct test_cluster *c = r->cluster;
    if (c->scheduler || !c->temporary) return test_cluster_scheduler_usage(c);
    return process_tree_usage(
        c->control_plane.pids[c->choice->source == CLUSTER_NEW_KUBERNETES ? KUBE_SCHEDULER : 0]);
}

/* Returns whether the scheduler has slept throughout a period of this length, which begins with the first call. */
static bool replay_scheduler_has_slept(struct replay_run *r, uint64_t period_us)
{
    const uint64_t now_us = clock_now_us();
    const bool has_sample = r->sampled_us > r->progress_us;
    if (has_sample && now_us - r->sampled_us < period_us) return false;
    const struct process_usage usage = replay_scheduler_usage(r);
    if (has_sample && !usage.is_runnable &&
        usage.cpu_s - r->sampled_cpu_s < IDLE_CPU_SHARE * (double)(now_us - r->sampled_us) / 1e6)
        return true;
    r->sampled_us = now_us;
    r->sampled_cpu_s = usage.cpu_s;
    if (has_sample && replay_quiet_us(r) / 1000 > r->replay->timeout_ms + 2 * period_us / 1000)
        api_fail(&r->api, E_TIMEOUT,
                 "the scheduler has been busy for %g s (--timeout) without binding a waiting pod; "
                 "if it never sleeps, say with --idle how long to wait for it",
                 (double)r->replay->timeout_ms / 1e3);
    return false;
}

/* A scheduler also sleeps while a slow disk holds up its binding. A later write is answered after that one, so this
 * returns whether the server has worked at its usual speed, and nothing has happened meanwhile. */
static bool replay_pass_barrier(struct replay_run *r, uint64_t limit_us)
{
    const uint64_t progress_us = r->progress_us, began_us = clock_now_us();
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/serviceaccounts/default",
                                     r->arrivals->pods[0].template->ns);
    const struct record_field patch = RECORD(FIELD_MAP(
        "metadata", FIELD_MAP("annotations", FIELD_DIGITS(ARRIVAL_LABEL, ++r->barriers))));
    if (api_call(&r->api, "PATCH", path, patch, NULL) < 0) return false;
    if (clock_now_us() - began_us > limit_us / 2 && api_pause(&r->api, (double)limit_us / 2e6))
        return false;
    return r->progress_us == progress_us;
}

static void replay_check_idle(struct replay_run *r, enum pacer_state state)
{
    const bool is_certain = state == PACER_EXPECTS;
    /* After the last event, a pod that is given up is never placed. */
    const uint64_t given_us = r->replay->idle_ms * 1000,
                   limit_us = given_us ? given_us
                              : pacer_peek(r->pacer)
                                  ? idle_limit_us(&r->idle_limit, is_certain)
                                  : idle_limit_full_us(&r->idle_limit, is_certain);
    if (r->events.finished < r->events.started || r->removals.finished < r->removals.count ||
        replay_quiet_us(r) < (given_us ? given_us : limit_us / 2))
        return;
    if ((!given_us && !replay_scheduler_has_slept(r, limit_us / 2)) ||
        !replay_pass_barrier(r, limit_us))
        return;
    idle_limit_note_miss(&r->idle_limit, is_certain);
    r->results->skips += is_certain;
    pacer_give_up(r->pacer);
}

void replay_check_wait(struct replay_run *r, enum pacer_state state)
{
    const uint64_t quiet_ms = replay_quiet_us(r) / 1000;
    if (r->replay->pacing != PACING_CONCURRENT && (state == PACER_EXPECTS || state == PACER_HOPES))
        replay_check_idle(r, state);
    else if ((state == PACER_EXPECTS && quiet_ms > REPLAY_EXPECT_MS) ||
             (state == PACER_HOPES && quiet_ms > REPLAY_HOPE_MS))
        pacer_give_up(r->pacer);
    /* A request that gets no response has its own timeout. */
    const bool is_paced = r->recorder && r->replay->pacing == PACING_REAL_TIME;
    if (state == PACER_BLOCKED && !is_paced && quiet_ms > r->replay->timeout_ms &&
        pacer_undecided(r->pacer))
        api_fail(&r->api, E_TIMEOUT,
                 "for %g s, %zu pods were neither bound nor found unschedulable; check that the "
                 "cluster's default scheduler is running, or let --scheduler start one",
                 (double)r->replay->timeout_ms / 1e3, pacer_undecided(r->pacer));
}

/* The scheduling loop, which runs on the leader. It takes the next pending pod and either assigns it a node or blocks
 * its group. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "base/backoff.h"

/* Blocked groups are retried when a change may have freed capacity, within WAIT_MS (schedule_wait_ms), and in any
 * case every RETRY_MS. A pod whose binding was rejected is retried after WAIT_MS. If admission keeps rejecting it, that
 * delay doubles up to WAIT_MAX_MS. */
enum { WAIT_MS = 1000, WAIT_MAX_MS = 8000, RETRY_MS = 30000 };

/* The limit on how many nodes the scheduler examines, however many pods are unschedulable. Remaining work waits for
 * later turns. */
enum { WORK_PER_S = 2000000, WORK_BURST = 200000 };

/* Each turn checks this many slots of the table of pod views for unused views. */
enum { VIEW_SLOTS_PER_TURN = 8 };

const struct rate_limit schedule_rate = {.per_s = WORK_PER_S, .burst = WORK_BURST};

/* Retries that find no node may take this much of each second before the next ones wait. */
enum {
    RETRY_WORK = 20 * WORK_PER_MS,
    RETRY_WORK_MIN = WORK_PER_MS / 200,
    RETRY_COMMAND_WORK = WORK_PER_MS
};
const struct rate_limit schedule_retry_rate = {.per_s = RETRY_WORK, .burst = 2 * RETRY_WORK};

void schedule_retry_later(struct scheduler *s)
{
    s->helped = true;
    rate_limit_spend(&s->retries, rate_limit_available(&s->retries, controller_now_ms(s->system)));
}

void pod_report_bound(struct scheduler *s, const struct result *r)
{
    const struct object *pod = r->removed ? NULL : r->object;
    s->counts.bound++;
    if (pod && pod->node)
        recorder_event(s->recorder, pod, "Normal", "Scheduled", "Successfully assigned %s/%s to %s",
                       pod->id->ns, pod->id->name, pod->node);
}

void pod_binding_refused(struct scheduler *s, struct pending *p, const struct result *r)
{
    s->counts.refused++;
    if (!p || !p->assumed) return;
    histogram_add(&s->counts.attempts[ATTEMPT_ERROR],
                  controller_now_ms(s->system) - p->attempt_began_ms);
    pending_unassume(s, p);
    queue_retry_at(&s->queue, p,
                   controller_now_ms(s->system) + backoff_delay(WAIT_MS, WAIT_MAX_MS, p->refusals));
    if (result_calls_for_backoff(r)) p->refusals++;
}

static void bind_answered(struct command *c, const struct result *r)
{
    struct scheduler *s = c->data;
    if (r->http < 400)
        pod_report_bound(s, r);
    else
        pod_binding_refused(s, queue_find(&s->queue, &c->uid), r);
}

void pod_bind(struct scheduler *s, struct pending *p, istr node)
{
    queue_leave(&s->queue, p);
    pending_unnominate(s, p);
    pending_assume(s, p, node);
    p->claim_rounds = 0;
    p->attempt_began_ms = s->counts.attempt_began_ms;
    if (!p->with_claims || !pod_claims_volumes(s, p))
        pod_send_binding(s, p);
    else if (p->assumed)
        devices_hold(s, p, node);
}

struct command *pod_binding_command(struct scheduler *s, const struct pending *p)
{
    struct command *c = command_on(COMMAND_BIND, pending_object(s, p), s->who, p->order);
    c->node = p->assumed;
    return c;
}

void pod_send_binding(struct scheduler *s, struct pending *p)
{
    if (p->devices) {
        devices_bind(s, p);
        return;
    }
    struct command *c = pod_binding_command(s, p);
    c->done = bind_answered;
    c->data = s;
    system_send(s->system, c);
}

/* Counts a search that was too slow to check the devices of all nodes. Returns true if the group has had its share. */
static bool pod_group_is_too_slow(const struct scheduler *s, struct pod_group *group)
{
    enum { SLOW_ROUNDS_MAX = 16 };
    if (!s->devices.index.deferred.len || ++group->slow_rounds < SLOW_ROUNDS_MAX) return false;
    group->slow_rounds = 0;
    return true;
}

/* Lets the other groups go ahead. The search continues with the next retry. */
static unsigned pod_group_yield(struct scheduler *s, struct pod_group *group)
{
    devices_resume(s);
    queue_block(&s->queue, group);
    schedule_retry_later(s);
    return 0;
}

/* Schedules the first pod of a group. It binds the pod to a node, preempts other pods for it, or blocks the group.
 * The group stays ready if an index is not up to date yet. Returns the number of commands sent. */
static unsigned pod_schedule(struct scheduler *s, struct pending *p)
{
    struct scheduler_counts *counts = &s->counts;
    if (!counts->is_searching) counts->attempt_began_ms = controller_now_ms(s->system);
    counts->is_searching = false;
    if (p->devices) devices_resume(s);
    if (p->nominated) return evict_again(s, p);
    /* The pod moved to another group, which may not be next in line. */
    if (pending_reevaluate(s, p)) return 0;
    struct pod_group *group = p->group;
    const struct pod_view *pod = pending_view(s, p);
    uint64_t since = group->tried_at;
    bool tried = group->tried;
    int64_t index = -1;
    if (!tried || placer_may_fit_now(&s->placer, pod, since))
        index = placer_try_best(&s->placer, pod);
    if (pod_group_is_too_slow(s, group)) {
        if (index < 0) return pod_group_yield(s, group);
        devices_resume(s); /* The best node so far is good enough. */
    }
    counts->is_searching = devices_need_another_search(s, pod, index) || index == PLACER_UNFINISHED;
    if (counts->is_searching) return 0;
    histogram_add(&counts->searches, controller_now_ms(s->system) - counts->attempt_began_ms);
    bool preempts = index < 0 && system_has_feature(s->system, FEATURE_NOMINATION) &&
                    preemption_possible(&s->preemption, pod) && !devices_problem(pod);
    bool may = preempts && (!tried || preemption_may_help_now(&s->preemption, pod, since));
    if (may && coverage_is_stale(s)) return 0;
    if (may) preemption_touch_budgets(&s->preemption); /* This attempt covers those changes. */
    group->tried = index < 0;
    group->tried_at = s->placer.nodes.sequence;
    if (index >= 0) {
        pod_bind(s, p, s->placer.nodes.rows[index].name);
        return 1;
    }
    unsigned moved = devices_abandon(s, p) + devices_move(s, p, false);
    unsigned sent = may && !moved ? evict_for(s, p) : 0;
    if (!sent && pod_group_is_too_slow(s, group)) return pod_group_yield(s, group);
    if (sent || devices_resume(s)) return sent;
    if (preempts && !moved) moved = devices_move(s, p, true);
    counts->unschedulable++;
    histogram_add(&counts->attempts[ATTEMPT_UNSCHEDULABLE],
                  controller_now_ms(s->system) - counts->attempt_began_ms);
    queue_block(&s->queue, group);
    report_queue_group(s, group);
    return moved + evict_holders(s, p);
}

/* Returns the pause between two retries of the blocked groups. There is none while retries are cheap.
 *
 * A claim is deallocated a moment after its pod has gone, and by then the pod's replacement is often blocked. Unless
 * there are many groups to retry, the device should not stay idle for a second, even if retries are expensive. */
static uint64_t schedule_wait_ms(struct scheduler *s)
{
    enum { GROUPS_PER_MS = 4 };
    if (rate_limit_available(&s->retries, controller_now_ms(s->system)) >= RETRY_WORK) return 0;
    uint64_t ms = s->queue.groups.count / GROUPS_PER_MS;
    return s->devices.has_freed && ms < WAIT_MS ? ms : WAIT_MS;
}

static void schedule_retry(struct scheduler *s, uint64_t now_ms)
{
    for (struct pending *p; (p = queue_due(&s->queue, now_ms));) {
        /* The pod may have changed while its binding was in flight. */
        pending_enter(s, p, pending_object(s, p));
        if (system_turn_is_over(s->system)) break;
    }
    s->helped |= s->placer.helped;
    s->placer.helped = false;
    /* Blocked groups wait until every ready group has been tried. Otherwise, the last ready groups could starve. */
    bool again = s->helped && !queue_first(&s->queue);
    /* Retry immediately if preemption has freed a claim, so that the preemptor is tried before the victim's
     * replacement. */
    if (!s->claim_freed && now_ms < s->woken_ms + (again ? schedule_wait_ms(s) : RETRY_MS)) return;
    s->helped = s->claim_freed = s->devices.has_freed = false;
    s->woken_ms = now_ms;
    s->is_waking = true;
}

/* No pod is placed until all groups are ready, because one that is still blocked may have a higher priority. */
static void schedule_wake(struct scheduler *s)
{
    while (s->is_waking && queue_wake(&s->queue))
        if (system_turn_is_over(s->system)) return;
    s->is_waking = false;
}

static uint64_t schedule_read_cost(struct scheduler *s)
{
    struct host *host = system_host(s->system);
    return host->cost ? host->cost(host) : s->placer.work * WORK_LOOKUP;
}

void schedule_turn(struct subscriber *sub, uint64_t now_ms)
{
    struct scheduler *s = container_of(sub, struct scheduler, subscriber);
    uint64_t before = s->placer.work, allowed = rate_limit_available(&s->work, now_ms);
    unsigned left = controller_budget(s->system);
    struct pending *p;
    unsigned bound = claiming_turn(s, now_ms);
    left -= bound < left ? bound : left;
    pod_views_sweep(&s->placer.views, VIEW_SLOTS_PER_TURN);
    schedule_retry(s, now_ms);
    schedule_wake(s);
    coverage_turn(s);
    /* A search is abandoned if its pods have been deleted. */
    if (!queue_first(&s->queue)) s->counts.is_searching = false;
    while (left && !s->is_waking && s->placer.work < before + allowed &&
           (p = queue_first(&s->queue))) {
        uint64_t examined = s->placer.work++;
        bool is_retry = p->group->tried || p->nominated;
        uint64_t cost_before = is_retry ? schedule_read_cost(s) : 0;
        unsigned sent = pod_schedule(s, p);
        left -= sent < left ? sent : left;
        work_add((s->placer.work - examined) * WORK_LOOKUP);
        if (is_retry && !p->assumed)
            rate_limit_spend(&s->retries, RETRY_WORK_MIN + (uint64_t)sent * RETRY_COMMAND_WORK +
                                              schedule_read_cost(s) - cost_before);
        if (system_turn_is_over(s->system)) break;
    }
    /* This part of the work budget is reserved for placing pods, so reports cannot use it. */
    uint64_t own = WORK_BURST / 2;
    report_turn(s, now_ms, left, before + (allowed > own ? allowed - own : 0));
    rate_limit_spend(&s->work, s->placer.work - before);
}

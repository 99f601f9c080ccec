/* Places pending pods, on the leader: the next pod gets a node, or its group is blocked. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"

#include <assert.h>

/* Blocked groups are tried again when something may have made room, at most once every WAIT_MS, and
 * every RETRY_MS in any case. A pod whose binding was refused is tried again after WAIT_MS, and after up to
 * eight times as long if admission refuses it again and again. */
enum { WAIT_DOUBLINGS = 3, WAIT_MS = 1000, RETRY_MS = 30000 };

/* Nodes that may be looked at, however many pods fit nowhere; what is left waits for later
 * turns. */
enum { WORK_PER_S = 2000000, WORK_BURST = 200000 };

const struct rate_limit schedule_rate = {.per_s = WORK_PER_S, .burst = WORK_BURST};

void pod_report_bound(struct scheduler *s, const struct result *r)
{
    const struct object *pod = r->removed ? NULL : r->object;
    s->counts.bound++;
    if (pod && pod->node)
        recorder_event(s->recorder, pod, "Normal", "Scheduled", "Successfully assigned %s/%s to %s",
                       pod->id->ns, pod->id->name, pod->node);
}

static void bind_answered(struct command *c, const struct result *r)
{
    struct scheduler *s = c->data;
    if (r->http < 400) {
        pod_report_bound(s, r);
        return;
    }
    struct pending *p = queue_find(&s->queue, &c->uid);
    s->counts.refused++;
    if (!p || !p->assumed) return;
    pending_unassume(s, p);
    queue_retry_at(&s->queue, p, controller_now_ms(s->system) + ((uint64_t)WAIT_MS << p->refusals));
    if (result_calls_for_backoff(r) && p->refusals < WAIT_DOUBLINGS) p->refusals++;
}

void pod_bind(struct scheduler *s, struct pending *p, istr node)
{
    queue_leave(&s->queue, p);
    pending_unnominate(s, p);
    pending_assume(s, p, node);
    if (!p->with_claims || !pod_claims_volumes(s, p)) pod_send_binding(s, p);
}

void pod_send_binding(struct scheduler *s, struct pending *p)
{
    struct actor *a = world_by_uid(system_world(s->system), &p->uid);
    assert(a && a->object); /* a removed pod leaves the queue at once */
    struct object *pod = object_ref(a->object);
    struct command *c = command_on(COMMAND_BIND, pod, s->who, p->order);
    c->node = p->assumed;
    c->done = bind_answered;
    c->data = s;
    system_send(s->system, c);
    object_unref(pod);
}

/* Gives the first pod of a group a node, or makes room for it, or blocks the group. Returns how
 * many commands were sent. */
static unsigned pod_schedule(struct scheduler *s, struct pending *p)
{
    if (p->nominated) return evict_again(s, p);
    if (pending_moves(s, p)) return 0; /* it is another group's turn */
    struct pod_group *group = p->group;
    const struct pod_view *pod = pending_view(s, p);
    uint64_t since = group->tried_at;
    bool tried = group->tried;
    int64_t index = -1;
    if (!tried || placer_helped(&s->placer, pod, since)) index = placer_best(&s->placer, pod);
    group->tried = index < 0;
    group->tried_at = s->placer.nodes.sequence;
    if (index >= 0) {
        pod_bind(s, p, s->placer.nodes.rows[index].name);
        return 1;
    }
    bool may = system_has_feature(s->system, FEATURE_NOMINATION) &&
               preemption_possible(&s->preemption, pod) &&
               (!tried || preemption_helped(&s->preemption, pod, since));
    unsigned sent = may ? evict_for(s, p) : 0;
    if (sent) return sent;
    s->counts.unschedulable++;
    queue_block(&s->queue, group);
    report_queue_group(s, group);
    return evict_holder(s, p);
}

static void schedule_retry(struct scheduler *s, uint64_t now_ms)
{
    for (struct pending *p; (p = queue_due(&s->queue, now_ms));) {
        struct actor *a = world_by_uid(system_world(s->system), &p->uid);
        assert(a && a->object);
        pending_enter(s, p, a->object); /* it may have changed while its binding was on its way */
    }
    s->helped |= s->placer.helped;
    s->placer.helped = false;
    /* Blocked groups wait until every ready group was tried: else the last ones might never be. */
    bool again = s->helped && !queue_first(&s->queue);
    /* The pod that has preempted for a claim must be tried before its victim's successor. */
    if (!s->claim_freed && now_ms < s->woken_ms + (again ? WAIT_MS : RETRY_MS)) return;
    s->helped = s->claim_freed = false;
    s->woken_ms = now_ms;
    queue_wake(&s->queue);
}

void schedule_turn(struct subscriber *sub, uint64_t now_ms)
{
    struct scheduler *s = container_of(sub, struct scheduler, subscriber);
    uint64_t before = s->placer.work, allowed = rate_limit_available(&s->work, now_ms);
    unsigned left = controller_budget(s->system);
    struct pending *p;
    unsigned bound = claiming_turn(s, now_ms);
    left -= bound < left ? bound : left;
    schedule_retry(s, now_ms);
    while (left && s->placer.work < before + allowed && (p = queue_first(&s->queue))) {
        s->placer.work++;
        unsigned sent = pod_schedule(s, p);
        left -= sent < left ? sent : left;
    }
    uint64_t own = WORK_BURST / 2; /* reserved for placing pods */
    report_turn(s, now_ms, left, before + (allowed > own ? allowed - own : 0));
    rate_limit_spend(&s->work, s->placer.work - before);
}

/* Reports why pods fit on no node, with a FailedScheduling event and the PodScheduled condition.
 *
 * The message is built once for each group of pods. A pod's last message is stored in its condition, and the pod is
 * reported again only if its spec has changed, or the reasons have been wrong for some time (rewrite_due_ms). The
 * overall rate of reports is limited so that they do not delay scheduling. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/scheduler/ranking/explain.h"
#include "proto/object/condition.h"
#include "proto/object/unschedulable.h"

enum {
    AGAIN_MS = 10000, /* The minimum time between two messages for the same group. */
    /* After this time, all pods of a group are checked again in case a report was lost. */
    REFRESH_MS = 30000,
    DELAY_PER_POD_MS = 100,
    /* Kubernetes also leaves an unschedulable pod alone for up to five minutes. */
    FIRST_DELAY_MAX_MS = 5 * 60 * 1000,
    DELAY_MAX_MS = 24 * 3600 * 1000,
    GROUPS_PER_TURN = 256,
    STEPS_PER_TURN = 1000
};

const struct rate_limit report_rate = {.per_s = 1000, .burst = 2000};

static void pod_group_report_from_first(struct pod_group *group, uint64_t now_ms)
{
    group->recheck_ms = UINT64_MAX;
    group->reported_upto = 0;
    group->report_started_ms = now_ms;
}

void report_queue_group(struct scheduler *s, struct pod_group *group)
{
    if (list_empty(&group->reporting)) list_push(&s->queue.reporting, &group->reporting);
}

void report_restart(struct scheduler *s)
{
    struct pod_group *group;
    for (size_t i = 0; (group = map_next(&s->queue.groups, &i));) {
        pod_group_report_from_first(group, 0);
        group->message_ms = 0;
    }
}

/* Builds the group's message, unless it has a recent one. Returns false if the group has no message and this turn's
 * work budget is used up, or the nodes are not ranked yet. If `work_end` is UINT64_MAX, it always succeeds. */
static bool pod_group_explain(struct scheduler *s, struct pod_group *group, uint64_t now_ms,
                              uint64_t work_end)
{
    const struct node_table *nodes = &s->placer.nodes;
    bool young = now_ms < group->message_ms + AGAIN_MS;
    if (group->message.len && (young || group->message_sequence == nodes->sequence)) return true;
    if (s->placer.work >= work_end) return group->message.len > 0;
    buf_auto struct buf why = BUF_INIT;
    const struct pod_view *pod = pending_view(s, pod_group_first(group));
    if (work_end != UINT64_MAX && !placer_prepare(&s->placer, pod)) return group->message.len > 0;
    placer_explain(&s->placer, pod, &why);
    size_t first_half = why.len;
    if (system_has_feature(s->system, FEATURE_NOMINATION))
        preemption_explain(&s->preemption, pod, &why);
    if (devices_resume(s) && work_end != UINT64_MAX) return group->message.len > 0;
    group->first_half = first_half;
    group->message_sequence = nodes->sequence;
    group->message_ms = now_ms;
    if (group->message.len && strcmp(group->message.data, why.data) == 0) return true;
    buf_clear(&group->message);
    buf_append(&group->message, why.data, why.len);
    if (reason_history_note(&group->reasons, buf_str(&why), now_ms))
        pod_group_report_from_first(group, now_ms);
    return true;
}

char *report_explain(struct scheduler *s, struct pod_group *group)
{
    pod_group_explain(s, group, controller_now_ms(s->system), UINT64_MAX);
    return mem_strndup(group->message.data, group->first_half);
}

/* Returns when the pod's stored message is to be replaced, or UINT64_MAX if its reasons are right.
 *
 * One change in the cluster can outdate all waiting pods, so the more there are, the longer a difference must last.
 * That time quadruples with each rewrite, so that a reason that comes and goes soon causes no more writes. */
static uint64_t rewrite_due_ms(const struct scheduler *s, const struct pending *p,
                               struct str stored)
{
    const struct pod_group *group = p->group;
    if (str_eq(stored, buf_str(&group->message))) return UINT64_MAX;
    /* A pod that has lost its nomination must learn why preemption no longer helps. */
    if (reason_first_half(stored).n == stored.n && group->first_half < group->message.len &&
        !p->rewrites)
        return 0;
    struct reason_difference d = reason_history_compare(&group->reasons, stored);
    if (d.since_ms == UINT64_MAX || (d.is_total && !p->rewrites)) return d.since_ms;
    uint64_t delay_ms = s->queue.by_uid.count * DELAY_PER_POD_MS;
    if (delay_ms > FIRST_DELAY_MAX_MS) delay_ms = FIRST_DELAY_MAX_MS;
    for (uint32_t i = 0; i < p->rewrites && delay_ms < DELAY_MAX_MS; i++) delay_ms *= 4;
    return d.since_ms + (delay_ms < DELAY_MAX_MS ? delay_ms : DELAY_MAX_MS);
}

/* Writes the group's message to the pod's PodScheduled condition and records a FailedScheduling event, if that is due.
 * Returns whether a command was sent. */
static bool pod_report(struct scheduler *s, struct pending *p, uint64_t now_ms)
{
    const struct buf *why = &p->group->message;
    struct actor *a = world_by_uid(system_world(s->system), &p->uid);
    if (!a || !a->object) return false;
    struct mp condition = status_condition(a->object->status, "PodScheduled");
    if (unschedulable_is_current(a->object)) {
        uint64_t due_ms = rewrite_due_ms(s, p, mp_str(mp_get(condition, "message")));
        if (due_ms > now_ms) {
            if (due_ms < p->group->recheck_ms) p->group->recheck_ms = due_ms;
            return false;
        }
        p->rewrites++;
    }
    struct object *pod = object_ref(a->object);
    struct command *c = command_on(COMMAND_UNSCHEDULABLE, pod, s->who, p->order);
    c->condition.message = mem_strdup(why->data);
    recorder_event(s->recorder, pod, "Warning", "FailedScheduling", "%s", why->data);
    system_send(s->system, c);
    object_unref(pod);
    return true;
}

struct report_limits {
    unsigned commands, steps;
};

/* Continues reporting on one group. Returns true if all its pods have the current reasons. */
static bool pod_group_report(struct scheduler *s, struct pod_group *group, uint64_t now_ms,
                             uint64_t work_end, struct report_limits *left)
{
    if (!group->blocked) return true; /* The group is being scheduled again. */
    uint64_t examined = s->placer.work;
    bool has_message = pod_group_explain(s, group, now_ms, work_end);
    work_add((s->placer.work - examined) * WORK_LOOKUP);
    if (s->placer.work != examined && system_turn_is_over(s->system)) left->steps = 0;
    if (!has_message) return false;
    if (now_ms >= group->recheck_ms || now_ms >= group->report_started_ms + REFRESH_MS)
        pod_group_report_from_first(group, now_ms);
    struct pending *p;
    while (left->commands && left->steps && (p = pod_group_after(group, group->reported_upto))) {
        left->steps--;
        group->reported_upto = p->order;
        if (pod_report(s, p, now_ms)) {
            left->commands--;
            rate_limit_spend(&s->commands, 1);
        }
        if (system_turn_is_over(s->system)) left->steps = 0;
    }
    bool fresh =
        group->recheck_ms == UINT64_MAX && group->message_sequence == s->placer.nodes.sequence;
    return fresh && !pod_group_after(group, group->reported_upto);
}

void scheduler_hold_reports(struct scheduler *s, bool holds)
{
    s->holds_reports = holds;
}

void report_turn(struct scheduler *s, uint64_t now_ms, unsigned left, uint64_t work_end)
{
    if (s->holds_reports) return;
    uint64_t allowed = rate_limit_available(&s->commands, now_ms);
    struct report_limits limits = {left < allowed ? left : (unsigned)allowed, STEPS_PER_TURN};
    struct list *all = &s->queue.reporting;
    for (unsigned n = GROUPS_PER_TURN; n && limits.commands && limits.steps && !list_empty(all);
         n--) {
        struct pod_group *group = container_of(list_shift(all), struct pod_group, reporting);
        if (!pod_group_report(s, group, now_ms, work_end, &limits))
            list_push(all, &group->reporting);
    }
}

/* Pods that do not run or are not ready, and nodes that are lost. */
#include "actors/controllers/common/pods.h"
#include "history/diagnosis/troubles/trouble.h"

#include <inttypes.h>

/* What ends well within these times is part of a start. */
enum { PLACING_MS = SECOND_MS, STARTING_MS = MINUTE_MS, FIRST_PROBE_MS = 2 * SECOND_MS };

struct ailment {
    enum trouble_reason reason;
    struct str message;
};
static const struct ailment healthy = {TROUBLE_NONE, {0}};

/* --- what one version of a pod shows --- */

static struct ailment ended_badly(struct scene *s, struct str name, struct mp end)
{
    bool memory = mp_is(mp_get(end, "reason"), "OOMKilled");
    return (struct ailment){
        memory ? TROUBLE_MEMORY : TROUBLE_CRASH,
        str_of(scene_printf(s, "container %.*s ended with code %" PRId64 "%s", STR_ARGS(name),
                            mp_i64(mp_get(end, "exitCode"), 0), memory ? " (OOMKilled)" : ""))};
}

static struct ailment container_ailment(struct scene *s, const struct object *pod, struct mp status)
{
    struct str name = mp_str(mp_get(status, "name")),
               waits = mp_str(mp_path(status, "state.waiting.reason")),
               why = mp_str(status_value(pod->status, mp_path(status, "state.waiting.message")));
    struct mp ended = mp_path(status, "state.terminated"),
              earlier = mp_path(status, "lastState.terminated");
    if (mp_bool(mp_get(status, "ready"), false)) return healthy;
    if (text_has(waits, "Image")) return (struct ailment){TROUBLE_IMAGE, why.n ? why : waits};
    if (str_is(waits, "CreateContainerConfigError")) return (struct ailment){TROUBLE_CONFIG, why};
    if (mp_i64(mp_get(ended, "exitCode"), 0)) return ended_badly(s, name, ended);
    if (earlier.type == MP_MAP) return ended_badly(s, name, earlier);
    if (text_has_any(waits, "Error BackOff"))
        return (struct ailment){TROUBLE_CRASH, why.n ? why : waits};
    return mp_path(status, "state.running").type == MP_MAP ? (struct ailment){TROUBLE_PROBE, {0}}
                                                           : healthy;
}

static struct ailment placing_ailment(const struct object *pod)
{
    struct mp scheduled = status_condition(pod->status, "PodScheduled");
    struct str why = mp_str(mp_get(scheduled, "message"));
    if (!mp_is(mp_get(scheduled, "reason"), "Unschedulable") ||
        status_path(pod->status, "nominatedNodeName").type != MP_END)
        return healthy;
    const char *advice =
        why.n ? memmem(why.p, why.n, " preemption:", strlen(" preemption:")) : NULL;
    if (advice) why.n = (size_t)(advice - why.p);
    return (struct ailment){text_has_any(why, "persistent Persistent") ? TROUBLE_CLAIM
                            : text_has(why, "Insufficient") || text_has(why, "Too many pods")
                                ? TROUBLE_FULL
                                : TROUBLE_PLACEMENT,
                            why};
}

static struct ailment pod_ailment(struct scene *s, const struct object *pod)
{
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    struct ailment worst = healthy;
    if (!pod || pod->deleted_s || pod_is_ready(pod)) return healthy;
    if (!pod->node) return placing_ailment(pod);
    if (mp_is(status_path(pod->status, "phase"), "Succeeded")) return healthy;
    struct str reason = mp_str(status_path(pod->status, "reason"));
    if (str_is(reason, "Evicted") || str_starts(reason, "OutOf"))
        return (struct ailment){str_is(reason, "Evicted") ? TROUBLE_NODE : TROUBLE_FULL,
                                mp_str(status_path(pod->status, "message"))};
    if (mp_is(mp_get(status_condition(pod->status, "Ready"), "reason"), "NodeNotReady"))
        return (struct ailment){TROUBLE_NODE, STR("its node is not ready")};
    for (int i = 0; i < 2; i++)
        for (struct mp_iter it = mp_items(status_path(pod->status, lists[i])); mp_iter_next(&it);) {
            struct ailment a = container_ailment(s, pod, it.value);
            if (a.reason < worst.reason) worst = a;
        }
    if (worst.reason == TROUBLE_NONE && mp_is(status_path(pod->status, "phase"), "Running"))
        worst.reason = TROUBLE_PROBE;
    return worst;
}

/* What is over at once: the pod was ended for another one or for its node, or a container runs again already. */
static struct ailment passing_ailment(struct scene *s, const struct object_change *c)
{
    const union condition_texts *condition = &c->event->event.condition;
    if (c->event->event.type == EVENT_CONDITION && str_is(condition->type, "DisruptionTarget") &&
        !str_is(condition->reason, "EvictionByEvictionAPI"))
        return (struct ailment){
            str_is(condition->reason, "PreemptionByScheduler") ? TROUBLE_PREEMPTED : TROUBLE_NODE,
            condition->message};
    if (!c->before || !c->after || !pod_is_ready(c->before) || !pod_is_ready(c->after))
        return healthy;
    struct mp_iter old = mp_items(status_path(c->before->status, "containerStatuses"));
    for (struct mp_iter it = mp_items(status_path(c->after->status, "containerStatuses"));
         mp_iter_next(&it) && mp_iter_next(&old);)
        if (mp_i64(mp_get(it.value, "restartCount"), 0) >
            mp_i64(mp_get(old.value, "restartCount"), 0))
            return ended_badly(s, mp_str(mp_get(it.value, "name")),
                               mp_path(it.value, "lastState.terminated"));
    return healthy;
}

int64_t pod_ready_ms(struct scene *s, struct history *pod, uint64_t first, struct instant until)
{
    int64_t longest = -1, since = -1;
    for (size_t i = 0; i < history_fold(s, pod); i++) {
        const struct object_change *c = &pod->changes[i];
        if (c->event->revision > until.revision) break;
        if (c->event->revision < first) continue;
        if (c->after && mp_is(status_path(c->after->status, "phase"), "Succeeded"))
            return INT64_MAX;
        bool ready = c->after && pod_is_ready(c->after);
        if (since >= 0 && c->event->time_ms - since > longest) longest = c->event->time_ms - since;
        since = !ready ? -1 : since < 0 ? c->event->time_ms : since;
    }
    return since >= 0 && until.ms - since > longest ? until.ms - since : longest;
}

/* --- a pod over time --- */

/* The node says in Events what a status has no place for. */
static const struct warning *warning_during(const struct history *pod, const char *reason,
                                            const struct trouble *t)
{
    enum { EARLIER_MS = 30 * SECOND_MS };
    const struct warning *last = NULL;
    for (const struct warning *w = pod->warnings; w; w = w->next)
        if (str_is(w->reason, reason) && w->event->time_ms >= t->from.ms - EARLIER_MS &&
            (!t->to.revision || w->event->time_ms <= t->to.ms + SECOND_MS))
            last = w;
    return last;
}

static bool is_part_of_start(struct scene *s, const struct trouble *t, const struct object *then)
{
    int64_t ms = trouble_ms(s, t);
    bool gone = !then || then->deleted_s;
    if (!t->to.revision || pod_ready_ms(s, t->source, t->pod->id->created_revision, t->from) >= 0)
        return false;
    if (t->reason == TROUBLE_PROBE) return ms < (gone ? PLACING_MS : STARTING_MS);
    if (t->reason == TROUBLE_CLAIM) return ms < (gone ? PLACING_MS : STARTING_MS);
    return (t->reason == TROUBLE_FULL || t->reason == TROUBLE_PLACEMENT) && !t->pod->node &&
           ms < PLACING_MS;
}

static int64_t first_probe_ms(const struct object *pod)
{
    int64_t longest = 0;
    for (struct mp_iter it = mp_items(object_field(pod, "spec.containers")); mp_iter_next(&it);) {
        int64_t delay = mp_i64(mp_path(it.value, "readinessProbe.initialDelaySeconds"), 0);
        if (delay > longest) longest = delay;
    }
    return longest * SECOND_MS + FIRST_PROBE_MS;
}

/* `then`: the pod at the end of the symptom. */
static void symptom_end(struct troubles *all, struct trouble *t, const struct object *then)
{
    struct scene *s = all->scene;
    const struct warning *probe = warning_during(t->source, "Unhealthy", t);
    bool killed = probe && t->reason == TROUBLE_CRASH && !str_starts(probe->message, "Readiness");
    if (killed || (probe && t->reason == TROUBLE_PROBE)) {
        t->reason = TROUBLE_PROBE;
        t->message = probe->message;
        t->told_by_event = true;
    }
    t->doubtful = t->reason == TROUBLE_PROBE && !probe && !t->to.revision &&
                  pod_ready_ms(s, t->source, t->pod->id->created_revision, t->from) < 0 &&
                  trouble_ms(s, t) < first_probe_ms(t->pod);
    if (killed || !is_part_of_start(s, t, then)) troubles_add(all, t);
    t->reason = TROUBLE_NONE;
}

static struct trouble symptom_new(struct scene *s, const struct object_change *c, struct ailment a)
{
    return (struct trouble){.reason = a.reason,
                            .message = a.message,
                            .subject = history_top_owner(s, c->of),
                            .source = c->of,
                            .pod = c->after,
                            .sign = c->event,
                            .from = instant_of(c->event)};
}

/* A pod whose volume cannot be made only says that its containers are being created. */
static void add_failed_mount(struct troubles *all, struct history *h)
{
    const struct warning *w = h->warnings;
    while (w && !str_is(w->reason, "FailedMount") && !str_is(w->reason, "FailedAttachVolume"))
        w = w->next;
    const struct object *pod = w ? history_at(all->scene, h, w->event->revision) : NULL;
    if (!pod) return;
    struct trouble t = {.reason = TROUBLE_CONFIG,
                        .message = w->message,
                        .told_by_event = true,
                        .subject = history_top_owner(all->scene, h),
                        .source = h,
                        .pod = pod,
                        .from = instant_of(w->event)};
    for (size_t i = 0; i < history_fold(all->scene, h) && !t.to.revision; i++) {
        const struct object_change *c = &h->changes[i];
        if (c->event->revision > t.from.revision &&
            (!c->after || c->after->deleted_s ||
             !mp_is(status_path(c->after->status, "phase"), "Pending")))
            t.to = instant_of(c->event);
    }
    troubles_add(all, &t);
}

static void follow_pod(struct troubles *all, struct history *h)
{
    struct scene *s = all->scene;
    struct trouble t = {.reason = TROUBLE_NONE};
    for (size_t i = 0; i < history_fold(s, h); i++) {
        const struct object_change *c = &h->changes[i];
        struct ailment now = pod_ailment(s, c->after), passing = passing_ailment(s, c);
        bool finished = c->after && pod_is_finished(c->after);
        if (t.reason != TROUBLE_NONE && now.reason < t.reason && c->after->node == t.pod->node &&
            now.reason != TROUBLE_NODE) {
            t.reason = now.reason;
            t.message = now.message;
        }
        if (t.reason != TROUBLE_NONE &&
            (now.reason == TROUBLE_NONE || finished || c->after->node != t.pod->node ||
             (now.reason == TROUBLE_NODE) != (t.reason == TROUBLE_NODE))) {
            t.to = instant_of(c->event);
            symptom_end(all, &t, c->after);
        }
        if (finished && c->before && !pod_is_finished(c->before)) passing = now;
        if (passing.reason != TROUBLE_NONE && c->after) {
            struct trouble over = symptom_new(s, c, passing);
            over.to = over.from;
            symptom_end(all, &over, c->after);
        }
        if (t.reason == TROUBLE_NONE && now.reason != TROUBLE_NONE && !finished)
            t = symptom_new(s, c, now);
    }
    if (t.reason != TROUBLE_NONE) symptom_end(all, &t, NULL);
    add_failed_mount(all, h);
}

/* Told without the pod's earlier life, which costs a search in the log. */
static bool may_have_ailed(const struct history *h)
{
    bool ends = false;
    if (h->warnings || (h->present && pod_is_active(h->present) && !pod_is_ready(h->present)))
        return true;
    for (size_t i = 0; i < h->events.count; i++) {
        const struct event *e = &h->events.items[i].event;
        ends |= e->type == EVENT_DELETING;
        if (e->type == EVENT_UNSCHEDULABLE || e->type == EVENT_CONDITION) return true;
        if (e->type != EVENT_STATUS || ends) continue;
        if (text_has(doc_root(e->status).raw, "terminated")) return true;
        if (mp_is(mp_get(condition_find(doc_path(e->status, "conditions"), STR("Ready")), "status"),
                  "False"))
            return true;
    }
    return false;
}

/* --- nodes --- */

static void follow_node(struct troubles *all, struct history *h)
{
    bool ailed = false;
    for (size_t i = 0; i < h->events.count; i++) {
        const struct event *e = &h->events.items[i].event;
        ailed |= e->type == EVENT_STATUS && !doc_condition_is_true(e->status, "Ready");
    }
    struct trouble *t = NULL;
    for (size_t i = 0; ailed && i < history_fold(all->scene, h); i++) {
        struct object_change *c = &h->changes[i];
        if (t && (!c->after || node_is_ready(c->after))) {
            t->to = instant_of(c->event);
            t = NULL;
        } else if (c->after && node_is_ready(c->before) && !node_is_ready(c->after)) {
            t = troubles_add(all, &(struct trouble){.reason = TROUBLE_NODE,
                                                    .subject = h,
                                                    .from = instant_of(c->event),
                                                    .made_by = c,
                                                    .text = "was not ready",
                                                    .message = mp_str(mp_get(
                                                        status_condition(c->after->status, "Ready"),
                                                        "message"))});
        }
    }
}

void find_lost_nodes(struct troubles *all)
{
    const struct str everywhere = {0};
    scene_each(h, all->scene, kind_node, everywhere) follow_node(all, h);
}

void find_pod_troubles(struct troubles *all)
{
    scene_each(h, all->scene, kind_pod, all->scene->ns) if (may_have_ailed(h)) follow_pod(all, h);
}

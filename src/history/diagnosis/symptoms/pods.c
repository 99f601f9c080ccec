/* Finds pods that do not run or are not ready. */
#include "actors/controllers/common/pods.h"
#include "history/diagnosis/symptoms/finders.h"
#include "history/query/pod_end.h"

#include <inttypes.h>

enum { PLACING_MS = SECOND_MS };

struct failure {
    enum symptom_reason reason;
    struct str message, container;
    struct str without_output; /* As in struct symptom. */
};
static const struct failure healthy = {.reason = SYMPTOM_NONE};

/* --- what one version of a pod shows --- */

static struct failure exit_failure(struct window *w, struct str name, struct mp end)
{
    if (end.type != MP_MAP)
        return (struct failure){
            SYMPTOM_CRASH, str_of(window_printf(w, "container %.*s was restarted", STR_ARGS(name))),
            .container = name};
    bool memory = mp_is(mp_get(end, "reason"), "OOMKilled");
    struct str said = message_of(end);
    /* Watchers up to version 0.3.0 find the container's own words by this wording, to keep them from a webhook. */
    const char *text =
        window_printf(w, "container %.*s exited with code %" PRId64 "%s%s%.*s", STR_ARGS(name),
                      value_int(end, "exitCode", 0), memory ? " (OOMKilled)" : "",
                      said.n ? ": " : "", STR_ARGS(said));
    struct failure f = {memory ? SYMPTOM_MEMORY : SYMPTOM_CRASH, str_of(text), .container = name};
    if (said.n)
        f.without_output = (struct str){text, f.message.n - strnlen(said.p, said.n) - strlen(": ")};
    return f;
}

static struct failure container_failure(struct window *w, const struct object *pod,
                                        struct mp status)
{
    struct str name = value_str(status, "name"), waits = value_str(status, "state.waiting.reason");
    struct str why = mp_str(status_value(pod->status, mp_path(status, "state.waiting.message")));
    struct mp ended = mp_path(status, "state.terminated"),
              earlier = mp_path(status, "lastState.terminated");
    if (mp_bool(mp_get(status, "ready"), false)) return healthy;
    if (text_has(waits, "Image"))
        return (struct failure){SYMPTOM_IMAGE, why.n ? why : waits, .container = name};
    if (str_is(waits, "CreateContainerConfigError"))
        return (struct failure){SYMPTOM_CONFIG, why, .container = name};
    if (value_int(ended, "exitCode", 0)) return exit_failure(w, name, ended);
    if (earlier.type == MP_MAP) return exit_failure(w, name, earlier);
    if (text_has(waits, "Error|BackOff"))
        return (struct failure){SYMPTOM_CRASH, why.n ? why : waits, .container = name};
    if (mp_path(status, "state.running").type != MP_MAP) return healthy;
    return (struct failure){.reason = SYMPTOM_PROBE, .container = name};
}

static struct failure placement_failure(const struct object *pod)
{
    struct str why = value_str(status_condition(pod->status, "PodScheduled"), "message");
    const char *advice =
        why.n ? memmem(why.p, why.n, " preemption:", strlen(" preemption:")) : NULL;
    if (advice) why.n = (size_t)(advice - why.p);
    struct failure f = {.reason = SYMPTOM_PLACEMENT, .message = why};
    if (text_has(why, "Insufficient|Too many pods|are in use|is in use|capacity left|used up"))
        f.reason = SYMPTOM_FULL;
    if (text_has(why, "persistent|Persistent|persistentvolume|persistentvolumeclaim"))
        f.reason = SYMPTOM_CLAIM;
    return f;
}

/* A kubelet reports the phase Succeeded only after it has stopped the sandbox, which takes a while under load. */
static bool pod_has_succeeded(const struct object *pod)
{
    struct mp policy = doc_path(pod->body, "spec.restartPolicy"),
              containers = status_path(pod->status, "containerStatuses");
    bool has_completed = str_is(pod_phase(pod), "Running") && containers.count &&
                         (mp_is(policy, "Never") || mp_is(policy, "OnFailure"));
    for (struct mp_iter it = mp_items(containers); has_completed && mp_iter_next(&it);)
        has_completed = !value_int(it.value, "state.terminated.exitCode", 1);
    return has_completed || str_is(pod_phase(pod), "Succeeded");
}

/* The node has rejected or evicted the pod. A kubelet words each of a pod's own limits differently. */
static struct failure node_failure(struct str reason, struct str message)
{
    static const char own_limits[] =
        "exceeds the limit|exceeds the total limit|exceeded its local ephemeral storage limit";
    if (str_starts(reason, "OutOf")) return (struct failure){SYMPTOM_FULL, .message = message};
    bool is_own = str_is(reason, "Evicted") && text_has(message, own_limits);
    return (struct failure){is_own ? SYMPTOM_OVER_LIMIT : SYMPTOM_CRASH, .message = message};
}

/* Every active pod that is not ready has a failure. Those that are part of a normal start are dropped later. */
static struct failure pod_failure(struct window *w, const struct object *pod)
{
    if (!pod || pod->deleted_s || pod_is_ready(pod) || pod_has_succeeded(pod)) return healthy;
    if (!pod->node) return placement_failure(pod);
    struct str reason = mp_str(status_path(pod->status, "reason"));
    if (reason.n && pod_is_finished(pod))
        return node_failure(reason, mp_str(status_path(pod->status, "message")));
    struct mp ready = status_condition(pod->status, "Ready");
    if (pod_end_is_by_node(pod))
        return (struct failure){.reason = SYMPTOM_NODE, .message = STR("its node is not ready")};
    struct failure worst = {.reason = SYMPTOM_PROBE};
    /* A kubelet gives this reason only once all containers are ready. A gate that is false works like a probe. */
    if (mp_is(mp_get(ready, "reason"), "ReadinessGatesNotReady"))
        worst.message = value_str(ready, "message");
    if (text_has(worst.message, "does not exist"))
        return (struct failure){SYMPTOM_GATE, .message = worst.message};
    pod_each_status(it, pod) {
        struct failure f = container_failure(w, pod, it.value);
        int order = reason_compare(f.reason, worst.reason);
        if (order < 0 || (!order && !worst.container.n)) worst = f;
    }
    return worst;
}

enum symptom_reason pod_failure_reason(struct window *w, const struct object *pod,
                                       struct str *message)
{
    struct failure f = pod_failure(w, pod);
    *message = f.message;
    return f.reason;
}

/* Returns the DisruptionTarget condition that the control plane set with this change. In a recording, it is part of
 * a whole status. */
static union condition_texts disruption_of(const struct object_change *c)
{
    static const char type[] = "DisruptionTarget";
    const struct event *e = &c->event->event;
    if (e->type == EVENT_CONDITION && str_is(e->condition.type, type)) return e->condition;
    struct mp set = doc_condition(e->source.version ? e->status : NULL, type);
    if (!c->before || status_condition_is_true(c->before->status, type) ||
        !mp_is(mp_get(set, "status"), "True") ||
        mp_is(mp_get(set, "reason"), "TerminationByKubelet"))
        return (union condition_texts){0};
    return (union condition_texts){.type = str_of(type),
                                   .reason = value_str(set, "reason"),
                                   .message = value_str(set, "message")};
}

/* Returns a failure that is over at once: the pod is evicted or preempted, or a container is already running again. */
static struct failure passing_failure(struct window *w, const struct object_change *c)
{
    union condition_texts condition = disruption_of(c);
    if (condition.type.n && !str_is(condition.reason, "EvictionByEvictionAPI"))
        return (struct failure){
            .reason = text_has(condition.reason, "Preemption") ? SYMPTOM_PREEMPTED : SYMPTOM_NODE,
            .message = condition.message};
    if (!c->before || !c->after || !pod_is_ready(c->before) || !pod_is_ready(c->after))
        return healthy;
    struct mp_iter old = mp_items(status_path(c->before->status, "containerStatuses"));
    struct mp_iter it = mp_items(status_path(c->after->status, "containerStatuses"));
    while (mp_iter_next(&it) && mp_iter_next(&old))
        if (value_int(it.value, "restartCount", 0) > value_int(old.value, "restartCount", 0))
            return exit_failure(w, value_str(it.value, "name"),
                                mp_path(it.value, "lastState.terminated"));
    return healthy;
}

/* --- a pod over time --- */

/* The node reports some failures, such as those of probes and mounts, only in Events. */
static void add_reported_message(struct symptom *s)
{
    enum { EARLIER_MS = 30 * SECOND_MS };
    for (const struct warning *w = s->source->warnings; w; w = w->next) {
        if (w->event->time_ms < s->from.ms - EARLIER_MS ||
            (s->to.revision && w->event->time_ms > s->to.ms + SECOND_MS))
            continue;
        if (s->reason == SYMPTOM_CRASH && str_is(w->reason, "FailedPostStartHook")) {
            s->message = w->message;
            s->from_event = true;
            continue;
        }
        bool probe = str_is(w->reason, "Unhealthy"),
             kills = probe && !str_starts(w->message, "Readiness") && s->reason == SYMPTOM_CRASH &&
                     text_has(s->message, "code 137|code 143|code 0");
        bool waits = s->reason == SYMPTOM_PROBE && !s->container.n &&
                     text_has(w->reason, "Mount|Volume|SandBox|Hook|Devices|DynamicResources");
        if (!kills && !waits && !(probe && s->reason == SYMPTOM_PROBE && !s->killed)) continue;
        s->reason = waits ? SYMPTOM_CONFIG : SYMPTOM_PROBE;
        s->killed |= kills;
        s->message = w->message;
        s->from_event = true;
    }
}

static int64_t first_probe_ms(const struct object *pod)
{
    int64_t longest = 0;
    mp_path_each(it, object_root(pod), "spec.containers") {
        int64_t delay = value_int(it.value, "readinessProbe.initialDelaySeconds", 0);
        if (delay > longest) longest = delay;
    }
    return longest * SECOND_MS;
}

/* Returns whether a pod that is starting has taken no longer than the other pods of its workload did. */
static bool starts_as_usual(struct window *w, const struct symptom *s)
{
    int64_t ms = symptom_ms(w, s);
    if ((s->reason != SYMPTOM_PROBE && s->reason != SYMPTOM_GATE) || ms < PROMPT_MS) return false;
    const struct workload_record *record = workload_record(w, s->subject);
    unsigned own = s->to.revision && !s->replaced;
    return record->starts > own && ms < record->start_ms + record->start_ms / 2;
}

/* Grades the observation of a pod that has never been ready. Returns false if it was only a part of a normal start. */
static bool grade_start(struct window *w, struct symptom *s)
{
    int64_t ms = symptom_ms(w, s);
    bool has_ended = s->to.revision, is_silent = !s->message.n;
    bool only_waits = is_silent || s->reason == SYMPTOM_PROBE || s->reason == SYMPTOM_CLAIM ||
                      s->reason == SYMPTOM_GATE;
    int64_t unprobed_ms = first_probe_ms(s->pod) + (s->container.n ? BRIEF_MS : PROMPT_MS);
    s->doubtful = starts_as_usual(w, s) || (is_silent && !has_ended && ms < unprobed_ms);
    s->minor = only_waits && ms < (is_silent ? STARTING_MS : PROMPT_MS);
    if (!has_ended) return true;
    /* A pod that got a node by waiting a little, as during a rollout on full nodes, has not failed. */
    if (!s->replaced && ms < STARTING_MS / 2) s->minor = true;
    if (s->doubtful) return false;
    if (!only_waits) return ms >= PLACING_MS;
    return ms >= (s->replaced ? BRIEF_MS : STARTING_MS);
}

/* Adds the observation unless it was part of the pod's start. `then` is the pod at its end. */
static void observation_end(struct symptoms *all, struct symptom *s, const struct object *then)
{
    struct window *w = all->window;
    add_reported_message(s);
    struct pod_run run = pod_last_run(w, s->source, s->pod, s->from);
    bool is_starting = !run.pod && !s->killed && reason_has(s->reason, TRAIT_TRANSIENT);
    s->was_ready = run.worked;
    s->replaced = !unless_deleted(then);
    if (!is_starting || grade_start(w, s)) symptoms_add(all, s);
    s->reason = SYMPTOM_NONE;
}

static struct symptom observation_new(struct window *w, const struct object_change *c,
                                      struct failure f, uint64_t started)
{
    return (struct symptom){.reason = f.reason,
                            .message = f.message,
                            .without_output = f.without_output,
                            .container = f.container,
                            .started = started,
                            .subject = timeline_workload(w, c->of),
                            .source = c->of,
                            .pod = c->after,
                            .sign = c->event,
                            .from = instant_of(c->event)};
}

/* The failure of a pod that has finished lasts until a later pod of its workload works, or the workload is deleted. */
static struct instant finished_failure_end(struct window *w, const struct symptom *s)
{
    bool is_job = s->subject->kind == kind_job || s->subject->kind == kind_cronjob;
    struct instant later = workload_next_success(
        w, s->subject, is_job ? s->pod->id->created_revision : s->from.revision);
    if (later.revision) return later.revision > s->from.revision ? later : s->from;
    const struct past_events *events = &s->subject->events;
    if (!events->count || timeline_at(w, s->subject, w->end.revision)) return (struct instant){0};
    return instant_of(&events->items[events->count - 1]);
}

/* Decides from the window alone whether the pod is worth tracing back to its creation. */
static bool may_have_failed(const struct timeline *t)
{
    if (t->warnings || (t->present && pod_is_active(t->present) && !pod_is_ready(t->present)))
        return true;
    timeline_each_event(past, t) {
        const struct event *e = &past->event;
        if (e->type == EVENT_DELETING) break;
        if (e->type == EVENT_UNSCHEDULABLE || e->type == EVENT_CONDITION) return true;
        if (e->type != EVENT_STATUS) continue;
        if (!doc_condition_is_true(e->status, "Ready") ||
            doc_condition(e->status, "DisruptionTarget").type == MP_MAP)
            return true;
        pod_each_container_status(it, doc_root(e->status), CONTAINERS_ALL)
            if (container_has_ended(it.value) || value_int(it.value, "restartCount", 0))
                return true;
    }
    return false;
}

/* Returns whether the pod no longer has the observed failure. A pod at its gate has ready containers. */
static bool ends_observation(const struct symptom *s, enum symptom_reason now,
                             const struct object *pod)
{
    if (now == SYMPTOM_NONE || pod->node != s->pod->node) return true;
    if (now == SYMPTOM_GATE) return s->reason != SYMPTOM_GATE;
    return (now == SYMPTOM_NODE) != (s->reason == SYMPTOM_NODE);
}

void find_pod_failures(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    struct symptom s = {.reason = SYMPTOM_NONE};
    uint64_t started = 0;
    size_t count = t->kind == kind_pod && may_have_failed(t) ? timeline_fold(w, t) : 0;
    for (size_t i = 0; i < count && !window_is_late(w, 0); i++) {
        const struct object_change *c = &t->changes[i];
        if (c->before && pod_is_finished(c->before)) continue;
        struct failure now = pod_failure(w, c->after), passing = passing_failure(w, c);
        if (passing.reason != SYMPTOM_NONE && c->after) {
            struct symptom over = observation_new(w, c, passing, started);
            over.to = over.from;
            observation_end(all, &over, c->after);
        }
        if (pod_starts(c->after) > pod_starts(c->before)) started = c->event->revision;
        if (s.reason != SYMPTOM_NONE && ends_observation(&s, now.reason, c->after)) {
            s.to = instant_of(c->event);
            observation_end(all, &s, c->after);
        }
        if (now.reason == SYMPTOM_NONE) continue;
        /* A pod that is only waiting has not failed yet. One that was ready keeps the time at which that ended. */
        bool stops_waiting = !s.message.n && !s.container.n && (now.message.n || now.container.n);
        if (s.reason == SYMPTOM_NONE || stops_waiting) {
            s = observation_new(w, c, now, started);
        } else if (reason_compare(now.reason, s.reason) < 0 || (!s.pod->node && now.message.n)) {
            s.reason = now.reason;
            s.message = now.message;
            s.without_output = now.without_output;
            s.container = now.container;
        }
        if (!pod_is_finished(c->after)) continue;
        s.to = finished_failure_end(w, &s);
        observation_end(all, &s, c->after);
    }
    if (s.reason != SYMPTOM_NONE) observation_end(all, &s, NULL);
}

/* Chooses the changes that are worth a fork. */
#include "history/diagnosis/causes/experiment.h"

#include "actors/controllers/common/pods.h"
#include "kube/selector/affinity.h"
#include "proto/object/pod_resources.h"

/* With these words, the scheduler says that other pods are in the way. */
#define CONTENTION_WORDS "Insufficient|Too many|ports|anti-affinity|pod affinity|cannot allocate"
/* With these words, it speaks of something else that pods share. */
#define SHARING_WORDS "spread|volume|volumes|persistentvolumeclaim|resource|resources|resourceclaim"
/* Only these fields of a workload affect placement, quotas and endpoints. */
#define SCHEDULING_FIELDS                                                                          \
    "nodeSelector|affinity|tolerations|topologySpreadConstraints|priority|priorityClassName|"      \
    "preemptionPolicy|schedule|schedulerName|schedulingGates|nodeName|replicas|parallelism|"       \
    "suspend|strategy|updateStrategy|labels|resources|resourceClaims|ports|hostNetwork|volumes|"   \
    "volumeMounts|volumeClaimTemplates|runtimeClassName|readinessGates"

double added_requests(const struct experiment *e, const struct object_change *c)
{
    struct str message = e->analysis->symptom->message;
    struct str resource = text_has(message, "memory") ? STR("memory") : STR("cpu");
    const struct object *sides[] = {c->before, c->after};
    double totals[2];
    for (int i = 0; i < 2; i++) {
        struct amount each =
            amount_of_pod(mp_get(object_pod_template(sides[i]), "spec"), "requests", resource);
        totals[i] = (double)object_wanted_pods(sides[i]) *
                    (text_has(message, "cpu|memory") ? (double)each.milli : 1);
    }
    return totals[1] - totals[0];
}

/* Returns whether a pod has existed, or has been running, for far longer than the completed one. The first includes
 * pods that never start, and the second leaves out the time that a kubelet needs for any pod. */
static bool outlasts(const struct experiment *e, struct timeline *t, const struct object *pod,
                     struct pod_run done)
{
    struct window *w = e->window;
    const struct object *last = timeline_at(w, t, w->end.revision);
    struct instant until = last && pod_is_active(last) ? w->end : e->analysis->symptom->from;
    int64_t usual_age_ms = done.ready.ms + done.ms - done.pod->id->created_s * SECOND_MS;
    if (until.ms - pod->id->created_s * SECOND_MS > 2 * usual_age_ms + BRIEF_MS) return true;
    return pod_last_run(w, t, pod, until).ms > 2 * done.ms + PROMPT_MS;
}

/* Returns the oldest pod of a CronJob that was active at the onset and outlasts the last completed one, or NULL. */
static const struct object *first_lingering_pod(const struct experiment *e,
                                                struct timeline *cron_job, struct pod_run done)
{
    const struct symptom *s = e->analysis->symptom;
    const struct object *first = NULL;
    if (!done.worked) return NULL;
    for (struct timeline *t = cron_job->first_pod; t; t = t->next_pod) {
        const struct object *pod = timeline_at(e->window, t, s->from.revision);
        if (!pod || !pod_is_active(pod) || !pod->node || !outlasts(e, t, pod, done)) continue;
        if (!first || pod->id->created_revision < first->id->created_revision) first = pod;
    }
    return first;
}

/* A fork without any change of a CronJob also lacks its Jobs, so only a change that explains them is tried. */
static bool cron_job_can_matter(const struct experiment *e, const struct object_change *c)
{
    struct window *w = e->window;
    struct pod_run done = workload_last_run(w, c->of, e->analysis->symptom->from);
    if (!c->before) return !workload_record(w, c->of)->last.worked;
    if (!change_touches(w, c, "spec")) return false;
    const struct object *lingering = first_lingering_pod(e, c->of, done);
    if (lingering)
        return c->event->revision > done.pod->id->created_revision &&
               c->event->revision < lingering->id->created_revision;
    /* The subject has got new pods since, beside Jobs of the usual length. */
    if (e->newest != e->plan.revision) return false;
    return added_requests(e, c) > 0 || change_touches(w, c, SCHEDULING_FIELDS);
}

static bool is_rejected_by_policy(const struct experiment *e)
{
    return text_has(e->analysis->symptom->message, "Policy");
}

/* `c` is a change of another object than the subject, and not of a pod or workload. */
static bool object_can_matter(const struct experiment *e, struct object_change *c)
{
    const struct symptom *s = e->analysis->symptom;
    const struct timeline *t = c->of;
    /* The pods behind a Service are known to work, and Services matter to nothing else. */
    if (s->subject->kind == kind_service || t->kind == kind_service) return false;
    if (t->kind == kind_namespace && !str_eq(t->name, s->subject->ns)) return false;
    /* Configuration matters only where it is missing, or as the parameter of a policy, which may be anywhere. */
    bool is_parameter = t->kind == kind_configmap && is_rejected_by_policy(e);
    if (kind_has(t->kind, KIND_CONFIG) && s->reason != SYMPTOM_CONFIG && !is_rejected_by_policy(e))
        return false;
    if (t->ns.n && !str_eq(t->ns, s->subject->ns) && !is_parameter) return false;
    return change_loses_node(c) || change_touches(e->window, c, NULL);
}

/* Returns whether the symptom is of a sort in which this change of another workload can have a part. */
static bool workload_may_interfere(const struct experiment *e, const struct object_change *c)
{
    const struct symptom *s = e->analysis->symptom;
    bool is_nearby = str_eq(c->of->ns, s->subject->ns);
    if (!e->plan.with_all_pods) return is_nearby;
    if (!text_has(s->message, CONTENTION_WORDS)) {
        /* Other workloads have no part in a mismatch of labels or taints. */
        bool is_mismatch = s->message.n && !text_has_phrase(s->message, SHARING_WORDS);
        return c->of == e->plan.subject || (is_nearby && !is_mismatch);
    }
    if (is_nearby) return true;
    return unless_deleted(c->after) &&
           object_wanted_pods(c->after) >= object_wanted_pods(c->before);
}

static bool workload_can_matter(const struct experiment *e, struct object_change *c)
{
    struct window *w = e->window;
    const struct symptom *s = e->analysis->symptom;
    struct timeline *t = c->of;
    bool is_own = t == s->subject;
    /* Restarting pods is never a cause. */
    if (t->kind == kind_pod && !unless_deleted(c->after) && timeline_workload(w, t) != t)
        return false;
    if (!is_own && !workload_may_interfere(e, c)) return false;
    if (!is_own && t->kind == kind_cronjob) return cron_job_can_matter(e, c);
    /* Admission and the node may object to any field of the subject's own pods. */
    bool any_field = is_own && !reason_has(s->reason, TRAIT_UNPLACED);
    return added_requests(e, c) > 0 ||
           change_touches(w, c, any_field ? "spec|labels" : SCHEDULING_FIELDS);
}

/* Returns whether the control plane reads anything that the change touched. */
static bool can_matter(const struct experiment *e, struct object_change *c)
{
    const struct timeline *t = c->of;
    bool is_own = t == e->analysis->symptom->subject;
    if (!fork_holds(t->kind) || is_precondition(e->analysis, c)) return false;
    /* The subject cannot recover without its own creation. */
    if (is_own && !c->before && c == t->changes) return false;
    if (kind_has_pods(t->kind)) return workload_can_matter(e, c);
    return is_own ? change_touches(e->window, c, NULL) : object_can_matter(e, c);
}

/* Returns whether a change from before the last good pod can have left too little for a further one. A volume may
 * have been taken away, and the Jobs of a CronJob may have stopped ending. */
static bool outlives_good_pod(const struct experiment *e, const struct object_change *c)
{
    const struct kind *kind = c->of->kind;
    if (e->plan.reason == SYMPTOM_CLAIM) return c->before && !kind_has_pods(kind);
    return kind == kind_cronjob && c->before;
}

static void add_candidate(struct experiment *e, struct object_change *c, uint64_t good, size_t most)
{
    if (!c || e->count >= most || (e->is_own && c->of != e->plan.subject)) return;
    if (c->event->revision <= good || c->event->revision > e->newest) return;
    if (e->newest != e->plan.revision && !outlives_good_pod(e, c)) return;
    for (size_t i = 0; i < e->count; i++)
        if (e->suspects[i] == c) return;
    if (can_matter(e, c) && origin_of(e->window, c->event)) e->suspects[e->count++] = c;
}

/* Returns whether the workload has a pod on a node that the failing pod may use. */
static bool shares_nodes(const struct experiment *e, struct timeline *workload)
{
    struct window *w = e->window;
    const struct mp spec = object_field(e->analysis->symptom->pod, "spec");
    window_index_namespace(w, workload->ns);
    for (struct timeline *t = timeline_workload(w, workload)->first_pod; t; t = t->next_pod) {
        const struct object *pod = timeline_at(w, t, e->plan.revision);
        if (!pod || !pod->node) continue;
        const struct object *node =
            timeline_at(w, window_timeline(w, kind_node, ALL_NAMESPACES, istr_str(pod->node)),
                        e->plan.revision);
        if (node && affinity_matches_node_selector(mp_get(spec, "nodeSelector"), node) &&
            affinity_allows(mp_path(spec, "affinity.nodeAffinity"), node))
            return true;
    }
    return false;
}

enum candidate_pass { PASS_NEARBY, PASS_SAME_NODES, PASS_ELSEWHERE, PASS_AFTER_ONSET, PASS_COUNT };

static bool is_in_pass(const struct experiment *e, const struct user_change *u,
                       enum candidate_pass pass)
{
    if (u->event->revision > e->analysis->onset) return pass == PASS_AFTER_ONSET;
    if (!u->of->ns.n || str_eq(u->of->ns, e->analysis->symptom->subject->ns))
        return pass == PASS_NEARBY;
    if (pass != PASS_SAME_NODES) return pass == PASS_ELSEWHERE;
    return e->plan.with_all_pods && kind_has_pods(u->of->kind) &&
           !window_is_late(e->window, RESERVE_MS) && shares_nodes(e, u->of);
}

/* A window lists the creation of a healthy object only in `all_changes`. It counts if its pods still take up room. */
static bool may_hold_room(const struct experiment *e, const struct user_change *u)
{
    const struct timeline *t = u->of;
    if (u->event->event.type != EVENT_CREATED || !screened_is_deferred(t->screened)) return true;
    if (e->plan.reason != SYMPTOM_FULL && e->plan.reason != SYMPTOM_QUOTA) return false;
    /* Each of these objects costs a read of the log, which only the subject's own namespace is worth. */
    if (!str_eq(t->ns, e->plan.subject->ns) || window_is_late(e->window, RESERVE_MS)) return false;
    return kind_has_pods(t->kind) && object_wanted_pods(t->present) &&
           !status_condition_is_true(t->present->status, "Complete");
}

/* The number of experiments is limited, so the subject's own changes come first, and the others in passes. */
void collect_candidates(struct experiment *e, uint64_t good)
{
    struct analysis *a = e->analysis;
    struct window *w = e->window;
    struct timeline *subject = a->symptom->subject;
    e->count = 0;
    for (size_t i = timeline_fold(w, subject); i--;)
        if (!event_is_status(&subject->changes[i].event->event))
            add_candidate(e, &subject->changes[i], good, SUSPECTS_MAX / 4);
    analysis_each_symptom(s, a)
        if (e->plan.with_all_pods && s->reason == SYMPTOM_NODE && s->subject->kind == kind_node)
            add_candidate(e, timeline_change(w, s->subject, s->from.revision), good,
                          SUSPECTS_MAX / 2);
    /* Later changes are only tried together with others, which needs a time at which the subject worked. */
    for (enum candidate_pass pass = 0; pass < (good ? PASS_COUNT : PASS_AFTER_ONSET); pass++)
        for (const struct user_change *u = w->all_changes; u->event && u->event->revision > good;
             u++)
            if (e->count < SUSPECTS_MAX && may_hold_room(e, u) && is_in_pass(e, u, pass))
                add_candidate(e, timeline_change(w, u->of, u->event->revision), good, SUSPECTS_MAX);
}

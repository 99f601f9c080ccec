/* Chooses the comparisons and experiments for each kind of symptom, and the other symptoms that it may follow from. */
#include "history/diagnosis/causes/analysis.h"

/* Inherits from the failing pods of these workloads, and returns whether there are any. */
static bool follow_workloads(struct analysis *a, const struct timelines *workloads)
{
    const struct symptom *s = a->symptom;
    struct instant latest = s->to.revision ? s->to : a->window->end;
    bool found = false;
    /* Pods that were deleted are missed before their replacements fail. */
    if (latest.ms > s->from.ms + STARTING_MS) latest.ms = s->from.ms + STARTING_MS;
    /* Pods that had long been failing while the others served count only if nothing newer does. */
    enum { ONGOING, ENDED, OLD };
    for (int pass = ONGOING; pass <= OLD && (!found || (s->to.revision && pass == ENDED)); pass++)
        analysis_each_symptom(other, a) {
            if (other == s || !symptom_is_of_pods(other) || other->doubtful ||
                !timelines_have(workloads, other->subject) ||
                !symptom_overlaps(other, s->from, latest))
                continue;
            bool is_old = other->from.ms < s->from.ms - STARTING_MS && other->times == 1;
            if (pass != (is_old ? OLD : other->to.revision ? ENDED : ONGOING)) continue;
            found = true;
            analysis_inherit(a, other, LINK(FACT_PROVEN, NULL));
        }
    return found;
}

/* A failure may name an aggregated API as GROUP/VERSION, as the condition of a stuck namespace does. */
static void follow_named_apis(struct analysis *a, struct str message)
{
    struct window *w = a->window;
    for (struct str rest = message, version, group; text_next_word(&rest, "-./", &version);) {
        if (!str_split(&version, '/', &group) || !version.n) continue;
        mem_auto char *name = mem_printf("%.*s.%.*s", STR_ARGS(version), STR_ARGS(group));
        window_each_named(api, w, str_of(name)) {
            if (api->kind != kind_apiservice || api == a->symptom->subject) continue;
            symptoms_examine(a->all, api->ns);
            analysis_each_symptom(other, a)
                if (other->subject == api && other->reason == SYMPTOM_CONDITION &&
                    analysis_coincides(a, other, a->symptom->to))
                    analysis_inherit(
                        a, other,
                        link_via(a, FACT_NEEDED, "it needs %s, which is unavailable", api));
        }
    }
}

/* Returns whether `other`, another symptom of the same object, stands in the way of what the object should do. */
static bool is_obstacle(const struct symptom *s, const struct symptom *other)
{
    if (other->reason == SYMPTOM_WARNING)
        return s->reason != SYMPTOM_WARNING &&
               text_has(other->type, "Refused|FailedUpdate|FailedDelete");
    /* The conditions of a namespace only repeat that its deletion hangs. */
    return other->reason == SYMPTOM_CONDITION && s->reason == SYMPTOM_DELETION &&
           s->subject->kind != kind_namespace;
}

/* A namespace contains its objects, and a CustomResourceDefinition those of its kind. */
static bool contains(const struct timeline *whole, const struct timeline *part)
{
    if (whole->kind == kind_namespace) return str_eq(part->ns, whole->name);
    return whole->kind == kind_crd && str_is(whole->name, part->kind->key);
}

static bool is_symptom_of_part(struct window *w, const struct symptom *s,
                               const struct symptom *other)
{
    if (other->subject == s->subject) return is_obstacle(s, other);
    if (other->reason == SYMPTOM_DELETION && contains(s->subject, other->subject)) return true;
    /* The parts of an object that is being deleted are meant to go. */
    if (other->reason == SYMPTOM_DELETED && s->reason == SYMPTOM_DELETION) return false;
    return timeline_owner(w, other->subject) == s->subject;
}

/* A symptom may follow from those of the objects that the subject owns or contains, and from rejected writes. */
static void follow_parts(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    /* A deletion reaches the parts later, whereas any other symptom must follow theirs. */
    struct instant until = s->reason == SYMPTOM_DELETION ? s->to : s->from;
    if (s->subject->kind == kind_namespace) symptoms_examine(a->all, s->subject->name);
    analysis_each_symptom(other, a) {
        if (!is_symptom_of_part(a->window, s, other) || !analysis_coincides(a, other, until))
            continue;
        fact_set facts = other->minor && other->trigger ? FACT_INPUT : FACT_NEEDED;
        analysis_inherit(a, other,
                         link_via(a, facts, "it is caused by a problem with %s", other->subject));
    }
}

/* Suspects the change that the controllers reacted to with this event. Restarting pods is never a cause. */
static void suspect_origin(struct analysis *a, const struct past_event *e, struct suspect link)
{
    struct object_change *c = e ? origin_of(a->window, e) : NULL;
    /* A controller names the object that it works for as its cause, whatever made it act. */
    if (!c || (!c->before &&
               (c->of == a->symptom->subject || timelines_have(&a->symptom->affected, c->of) ||
                e->time_ms - c->event->time_ms > MOUNT_MS)))
        return;
    bool restarts = c->of->kind == kind_pod && timeline_workload(a->window, c->of) != c->of;
    if (kind_is_workload(c->of->kind))
        restarts = !change_touches(a->window, c, "template.spec|replicas|labels");
    suspect_add(a, c, restarts ? LINK(FACT_RELATED, link.why) : link);
}

static void suspect_lost_node(struct analysis *a, struct timeline *node, uint64_t revision)
{
    struct object_change *loss = NULL;
    if (!node) return;
    size_t count = timeline_fold(a->window, node);
    for (struct object_change *c = node->changes; count-- && c->event->revision <= revision; c++) {
        if (change_loses_node(c)) loss = c;
        if (c->after && status_condition_is_true(c->after->status, "Ready")) loss = NULL;
    }
    suspect_add(a, loss, LINK(FACT_PROVEN, "the node stopped reporting that it is ready"));
}

void suspect_creation(struct analysis *a, const char *why)
{
    struct window *w = a->window;
    struct timeline *t = a->symptom->subject;
    const struct object *o = timeline_at(w, t, a->onset);
    bool is_remote = a->verdict.failure & FAILURES_REMOTE && is_container_failure(a->symptom);
    /* Pods from before the window, or from the part that was cut off, may have worked. */
    if (o && o->id->created_revision >= w->cut.revision &&
        o->id->created_revision >= w->first_revision)
        suspect_add(a, timeline_change(w, t, o->id->created_revision),
                    LINK(FACT_INPUT | (is_remote ? FACT_UNRELATED : 0), why));
}

static bool is_rolled_out(const struct object *o)
{
    struct mp status = object_status_root(o);
    int64_t wanted = object_wanted_pods(o);
    return wanted && object_observed_generation(o, 0) >= object_generation(o) &&
           value_int(status, "readyReplicas", 0) >= wanted &&
           value_int(status, "updatedReplicas", 0) >= wanted;
}

/* Finds the last time at which the workload was fully rolled out. Returns the revision that created its newest pod at
 * that time, or 0. Later pods prove nothing, because a rollout may start a few before it runs out of capacity. */
static uint64_t last_complete_pod(struct analysis *a)
{
    struct timeline *t = a->symptom->subject;
    for (size_t i = timeline_fold(a->window, t); i--;) {
        const struct object_change *c = &t->changes[i];
        if (c->event->revision > a->onset || !is_rolled_out(c->before)) continue;
        struct pod_run run = workload_last_run(a->window, t, instant_of(c->event));
        return run.pod ? run.pod->id->created_revision : 0;
    }
    return 0;
}

static bool experiment_since_complete(struct analysis *a, uint64_t good)
{
    uint64_t complete = last_complete_pod(a), worked_after = a->worked_after;
    if (!complete || complete >= good) return false;
    a->worked_after = complete;
    if (experiment_run(a, complete)) return true;
    a->worked_after = worked_after;
    return false;
}

/* Pods that were preempted may have started while the change that displaced them was still being rolled out. */
static bool experiment_with_rollouts(struct analysis *a, uint64_t good)
{
    const struct symptom *s = a->symptom;
    uint64_t earlier = analysis_revision_before(a, MOUNT_MS);
    bool was_preempted = false;
    if (experiment_run(a, good) || experiment_since_complete(a, good)) return true;
    if (experiment_behind_last_rollout(a, good)) return true;
    analysis_each_symptom(other, a)
        was_preempted |= other->subject == s->subject && other->reason == SYMPTOM_PREEMPTED &&
                         symptom_overlaps(other, s->from, s->from);
    return was_preempted && earlier < good && experiment_run(a, earlier);
}

static void analyze_evictions(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    if (s->reason == SYMPTOM_NODE) suspect_lost_node(a, pod_node(a->window, s->pod), a->onset);
    if (a->verdict.count) return;
    suspect_origin(a, s->sign, LINK(FACT_NEEDED, "the pods were evicted in reaction to it"));
    if (a->verdict.count) return;
    follow_node(a, (struct pod_run){0}, analysis_revision_before(a, MOUNT_MS));
}

/* A Job or pod that is created again under another name is compared with its identical predecessor. */
static struct pod_run last_good_run(struct analysis *a, const struct object *subject)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct pod_run good = workload_last_run(w, s->subject, s->from);
    struct mp containers = mp_path(object_pod_template(subject), "spec.containers");
    const char *path =
        s->subject->kind == kind_pod ? "spec.containers" : "spec.template.spec.containers";
    window_each(t, w, s->subject->kind, s->subject->ns) {
        if (good.worked || !subject) break;
        if (t == s->subject || window_is_late(w, 0)) continue;
        if (mp_same(containers, doc_path(timeline_some_body(w, t), path)))
            good = workload_last_run(w, t, s->from);
    }
    return good;
}

static bool has_never_worked(struct analysis *a, struct pod_run good)
{
    if (good.worked || (good.pod && good.ms >= BRIEF_MS)) return false;
    return !workload_record(a->window, a->symptom->subject)->last.worked;
}

/* A pod may be created again from an earlier template, as under a partition, whose objects are gone by then. */
static void suspect_lost_configs(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    const struct object *predecessor = timeline_at(w, s->source, s->pod->id->created_revision - 1);
    struct timelines needed = {0};
    for (size_t i = timeline_fold(w, s->source); !predecessor && i--;)
        if (s->source->changes[i].event->revision < s->pod->id->created_revision)
            predecessor = s->source->changes[i].before;
    if (!predecessor) return;
    pod_add_configs(w, object_root(predecessor), s->subject->ns, &needed);
    for (unsigned i = 0; i < needed.count; i++) {
        struct timeline *t = needed.items[i];
        if (text_names(s->message, t->name) && !timeline_at(w, t, a->onset))
            suspect_replacement(
                a, t, predecessor->id->created_revision,
                LINK(FACT_INPUT | FACT_NAMED, "the pod's predecessor still had it"));
    }
}

static void analyze_pods(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    const struct object *subject = timeline_at(w, s->subject, a->onset);
    struct pod_run good = last_good_run(a, subject);
    uint64_t admitted = good.pod ? good.pod->id->created_revision : 0,
             created = subject ? subject->id->created_revision : a->onset;
    w->too_short |= (good.worked ? admitted : created) < w->first_revision;
    a->worked_after = good.worked ? admitted : 0;
    /* A pod that soon started with the same inputs shows that they are fine. */
    if (s->pod && !is_container_failure(s) && symptom_passed_by_itself(w, s))
        a->circumstances |= FACT_CLEARED;
    if (!reason_has(s->reason, TRAIT_DECIDED)) {
        compare_pods(a, good);
    } else if (!experiment_with_rollouts(a, admitted)) {
        if (s->pod) compare_pods(a, good);
        compare_subject(a, admitted);
        if (!s->pod) compare_admission(a, admitted);
        if (s->pod && s->reason == SYMPTOM_CONFIG && !a->verdict.count) suspect_lost_configs(a);
    }
    bool goes_on = !s->to.revision || s->times > 1;
    if (goes_on && has_never_worked(a, good))
        suspect_creation(a, "none of its pods has ever worked");
}

/* Returns whether a user changed the selector or stopped the workload, unless the outage has outlasted that. */
static bool is_direct_outage(struct window *w, const struct symptom *s)
{
    const struct object_change *c = s->sign ? origin_of(w, s->sign) : NULL;
    if (!c || !c->before) return false;
    const struct object *last = s->to.revision ? c->after : timeline_at(w, c->of, w->end.revision);
    if (c->of == s->subject)
        return !mp_same(object_field(c->before, "spec.selector"),
                        object_field(last, "spec.selector"));
    return kind_is_workload(c->of->kind) && !object_wanted_pods(c->after) &&
           !object_wanted_pods(last);
}

static void analyze_outage(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    uint64_t good = s->affected.count && s->sign ? a->onset : 0;
    const struct object *service = timeline_at(a->window, s->subject, a->onset - 1);
    /* A replica that happens to be failing does not explain endpoints that a user's change took away. */
    bool is_direct = is_direct_outage(a->window, s);
    bool is_planned = s->planned;
    for (unsigned i = 0; i < s->affected.count && good; i++) {
        struct pod_run run = workload_last_run(a->window, s->affected.items[i], s->from);
        /* Pods that work, but that the Service does not select, show nothing about it. */
        while (run.pod && !service_selects(service, object_root(run.pod)) && !is_direct &&
               run.ready.revision) {
            run = workload_last_run(a->window, s->affected.items[i],
                                    (struct instant){.revision = run.ready.revision - 1});
            is_planned = false;
        }
        if (run.pod && run.pod->id->created_revision < good) good = run.pod->id->created_revision;
    }
    a->worked_after = s->sign ? a->onset : 0;
    if (!is_direct && follow_workloads(a, &s->affected)) return;
    bool is_restart = is_planned && !is_direct && !s->requested;
    /* Rollouts and deletions are too frequent to spend forks on, unless the user asks about them. */
    if ((is_planned && !a->all->focus) || !experiment_run(a, good)) {
        if (is_restart && s->to.revision) a->circumstances |= FACT_CLEARED;
        if (is_restart)
            a->verdict.explanation = "its pods were removed before their replacements were ready";
        suspect_origin(a, s->sign,
                       LINK(is_restart ? FACT_RELATED : FACT_INPUT,
                            "the endpoints were removed in reaction to it"));
        if (!s->sign) compare_subject(a, 0);
    }
    /* If no pod works either, undoing that change is not enough, and the outage has two causes. */
    struct symptom *second = a->verdict.count && !s->to.revision ? failure_beyond_forks(a) : NULL;
    if (!second) return;
    a->verdict.incident = a->verdict.suspects->change->event->revision;
    a->verdict.root = a->symptom;
    analysis_inherit(a, second, LINK(FACT_NEEDED, NULL));
}

static fact_set examine_finalizers(const struct comparison *c, const struct changed_field *f)
{
    bool adds = text_has(f->path, "finalizers") && f->after.type != MP_END;
    return adds && !event_is_by_program(f->change->event) ? c->link.facts : 0;
}

static void analyze_deletion(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    const struct object *o = timeline_at(w, s->subject, w->end.revision);
    if (o->node) suspect_lost_node(a, pod_node(w, o), w->end.revision);
    follow_parts(a);
    follow_named_apis(a, message_of(status_failure(o, (struct str){0})));
    follow_controller(a, true);
    /* A deletion that is known to wait for something broken is not merely slow. */
    a->symptom->minor &= !analysis_found(a, FACT_NEEDED, FACT_UNSETTLED);
    const struct suspect link = LINK(FACT_INPUT, "it added a finalizer that nothing removes");
    compare_versions(&(struct comparison){a, link, o->id->created_revision, .bad = w->end.revision},
                     s->subject, examine_finalizers);
    if (text_has(s->message, "kubernetes.io/pvc-protection|kubernetes.io/pv-protection")) {
        suspect_origin(a, s->sign, LINK(FACT_INPUT, "it deleted an object that is still in use"));
        return;
    }
    /* Whoever deletes an object is not the reason why its finalizers stay. */
    bool waits = object_field(o, "metadata.finalizers").count ||
                 status_condition_is_true(o->status, "NamespaceFinalizersRemaining");
    suspect_origin(a, s->sign,
                   LINK(FACT_RELATED | (waits ? FACT_CLEARED : 0), "it requested the deletion"));
    if (waits && !a->verdict.explanation)
        a->verdict.explanation =
            "nothing removes a finalizer, and found no change to a controller that did";
}

static void analyze_status(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    const struct kind *kind = s->subject->kind;
    struct timelines workloads = {{s->subject}, 1};
    const struct object *object = timeline_at(w, s->subject, a->onset);
    struct mp pod, selector = object_field(object, "spec.selector");
    a->worked_after = s->good;
    if (!kind->custom && kind != kind_service && selector.type == MP_MAP)
        window_each_workload(t, pod, w, s->subject->ns, a->onset)
            if (selector_selects(selector, pod)) timelines_add(&workloads, t);
    if (follow_workloads(a, &workloads) ||
        (fork_holds(kind) && s->subject->ns.n && s->source == s->subject && object &&
         experiment_run(a, s->good ? object->id->created_revision : 0)))
        return;
    follow_parts(a);
    follow_named_apis(a, s->message);
    follow_controller(a, s->reason == SYMPTOM_IGNORED);
    struct pod_run good =
        kind_is_workload(kind) ? workload_last_run(w, s->subject, w->end) : (struct pod_run){0};
    /* An eviction says nothing about the pod's own start, so the budgets are compared since the workload's. */
    if (text_has(s->message, "PodDisruptionBudget") && object)
        good.started = object->id->created_revision;
    compare_subject(a, good.worked ? good.started : s->good);
    compare_admission(a, s->good);
    if (good.worked) compare_workload(a, s->subject, good.started, LINK(FACT_INPUT, NULL));
}

/* The client knows of a symptom that the cluster does not show, so the last hour's differences are listed. */
static void analyze_unseen(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    uint64_t good = analysis_revision_before(a, HOUR_MS);
    compare_subject(a, good);
    for (unsigned i = 0; i < s->affected.count; i++)
        if (kind_has_pods(s->affected.items[i]->kind))
            compare_workload(a, s->affected.items[i], good, LINK(FACT_INPUT, NULL));
}

void analyze(struct analysis *a)
{
    struct symptom *s = a->symptom;
    if (s->trigger)
        suspect_add(a, s->trigger,
                    (struct suspect){FACT_PROVEN, s->evidence, .sentence = s->sentence});
    else if (symptom_is_of_pods(s) && (s->reason == SYMPTOM_NODE || s->reason == SYMPTOM_PREEMPTED))
        analyze_evictions(a);
    else if (symptom_is_of_pods(s))
        analyze_pods(a);
    else if (s->reason == SYMPTOM_NODE)
        suspect_lost_node(a, s->subject, a->onset);
    else if (s->reason == SYMPTOM_ENDPOINTS)
        analyze_outage(a);
    else if (s->reason == SYMPTOM_DELETION)
        analyze_deletion(a);
    else if (s->reason == SYMPTOM_UNSEEN)
        analyze_unseen(a);
    else if (s->reason == SYMPTOM_CERTIFICATE)
        a->verdict.explanation =
            "no change caused it; the certificate reached the end of its validity";
    else if (s->reason == SYMPTOM_PERMISSIONS)
        a->verdict.explanation = "no recent change took this permission away";
    else
        analyze_status(a);
}

/* Finds the operator that is in charge of an object, and what has happened to it. */
#include "history/diagnosis/causes/analysis.h"
#include "history/query/cause.h"

enum { SIBLINGS_MAX = 200 };

/* Whoever has written the status or the finalizers of the objects of one kind, or has written them as a program. */
struct controllers {
    struct analysis *analysis;
    struct timelines workloads, accounts;
    /* Those of the workloads that have written a status or finalizers, as opposed to only deploying the objects. */
    struct timelines keepers;
    bool knows_own_keeper; /* Otherwise, the keepers are those of objects in other namespaces. */
    struct str last_user;  /* The same user usually writes many times in a row. */
    bool is_keeper;        /* This describes the writer that is being added. */
};

static void add_workload(struct controllers *c, struct timeline *t)
{
    /* A Job is meant to end, so its absence explains nothing. */
    bool runs_once = t->kind == kind_pod || t->kind == kind_job;
    timelines_add(&c->workloads, t);
    if (c->is_keeper && !runs_once) timelines_add(&c->keepers, t);
}

/* A program that has no ServiceAccount of its own, or no audit log that shows it, is known only by its name. */
static void add_namesakes(struct controllers *c, struct str program, struct str ns)
{
    struct window *w = c->analysis->window;
    window_load(w, ns);
    window_each_named(t, w, program)
        if (kind_is_workload(t->kind) && (!ns.n || str_eq(t->ns, ns))) {
            symptoms_examine(c->analysis->all, t->ns);
            add_workload(c, t);
        }
}

static void add_writer(struct controllers *c, const struct past_event *e, bool is_keeper)
{
    struct window *w = c->analysis->window;
    struct str name = text_after(e->txn.user, ACCOUNT_PREFIX), ns,
               manager = event_automatic_manager(e);
    struct mp pod;
    if (str_eq(e->txn.user, c->last_user) && (c->is_keeper || !is_keeper)) return;
    c->last_user = e->txn.user;
    c->is_keeper = is_keeper;
    if (!str_split(&name, ':', &ns) || !ns.n) {
        add_namesakes(c, manager.n ? manager : e->txn.user, ALL_NAMESPACES);
        return;
    }
    bool is_used = false;
    symptoms_examine(c->analysis->all, ns);
    if (is_keeper) timelines_add(&c->accounts, window_timeline(w, kind_serviceaccount, ns, name));
    window_each_workload(workload, pod, w, ns, e->revision) {
        if (!str_eq(pod_account(pod), name)) continue;
        add_workload(c, workload);
        is_used = true;
    }
    if (!is_used) add_namesakes(c, name, ns);
}

static void add_writers(struct controllers *c, struct timeline *t)
{
    struct window *w = c->analysis->window;
    for (size_t i = 0; i < timeline_fold(w, t); i++) {
        const struct object *before = t->changes[i].before, *after = t->changes[i].after;
        const struct past_event *e = t->changes[i].event;
        bool reports =
            before && after && !mp_same(object_status_root(before), object_status_root(after));
        bool finalizes = before && !mp_same(object_field(before, "metadata.finalizers"),
                                            object_field(after, "metadata.finalizers"));
        /* An operator that runs under a person's name still gives itself away by writing the status. */
        bool is_operator = reports && t->kind->custom && past_is_origin(&e->txn, &e->event);
        if (is_operator || event_is_by_program(e)) add_writer(c, e, reports || finalizes);
    }
}

/* The object itself remembers the programs that wrote its status or a finalizer before the window. */
static void add_field_managers(struct controllers *c, const struct object *o)
{
    c->is_keeper = true;
    c->last_user = (struct str){0};
    mp_path_each(it, object_root(o), "metadata.managedFields")
        if (mp_is(mp_get(it.value, "subresource"), "status") ||
            mp_has_member(it.value, "f:finalizers", NULL))
            add_namesakes(c, value_str(it.value, "manager"), ALL_NAMESPACES);
}

static void find_controllers(struct controllers *c, struct timeline *object, bool is_silent)
{
    struct window *w = c->analysis->window;
    unsigned siblings = 0;
    add_writers(c, object);
    c->knows_own_keeper = c->keepers.count > 0;
    if (!object->kind->custom) return;
    window_each(t, w, object->kind, object->ns) add_writers(c, t);
    if (!c->keepers.count && is_silent)
        add_field_managers(c, timeline_at(w, object, w->end.revision));
    c->knows_own_keeper = c->keepers.count > 0;
    if (c->knows_own_keeper || !is_silent) return;
    window_load(w, ALL_NAMESPACES);
    window_each(t, w, object->kind, ALL_NAMESPACES)
        if (!c->keepers.count && siblings++ < SIBLINGS_MAX) add_writers(c, t);
}

/* Returns the change since which the object has been deleted or, if it is a workload, has wanted no pods, or NULL. */
static struct object_change *stopping_change(struct window *w, struct timeline *t, uint64_t until)
{
    struct object_change *stop = NULL;
    for (size_t i = 0; i < timeline_fold(w, t) && t->changes[i].event->revision <= until; i++) {
        struct object_change *c = &t->changes[i];
        if (object_wanted_pods(c->after))
            stop = NULL;
        else if (object_wanted_pods(c->before))
            stop = c;
    }
    return stop;
}

static bool has_lost_permissions(const struct controllers *c, const struct symptom *other)
{
    const struct past_event *sign = c->analysis->symptom->sign;
    if (other->reason != SYMPTOM_PERMISSIONS) return false;
    return timelines_have(&c->workloads, other->affected.items[0]) ||
           timelines_have(&c->accounts, other->subject) ||
           (sign && str_eq(other->type, sign->txn.user));
}

/* A controller that was still running when the object began to wait has had its chance. It may have been busy with the
 * object, but it may as well be in charge of other objects only. */
static fact_set facts_of_stop(const struct analysis *a, int64_t stopped_ms)
{
    return stopped_ms <= a->symptom->from.ms + PROMPT_MS ? FACT_NEEDED : FACT_RELATED;
}

/* Another replica takes over from one that fails. */
static bool has_standby(const struct analysis *a, struct timeline *workload)
{
    const struct object *o = timeline_at(a->window, workload, a->window->end.revision);
    return object_wanted_pods(o) > 1 && value_int(object_status_root(o), "readyReplicas", 0) > 0;
}

static void inherit_from_controllers(const struct controllers *c, bool is_silent)
{
    struct analysis *a = c->analysis;
    analysis_each_symptom(other, a) {
        if (!analysis_coincides(a, other, a->symptom->to)) continue;
        bool is_down = reason_has(other->reason, TRAIT_STOPPED) ||
                       (symptom_is_of_pods(other) && !has_standby(a, other->subject));
        if (has_lost_permissions(c, other))
            analysis_inherit(a, other,
                             link_via(a, other->minor ? FACT_INPUT : FACT_NEEDED,
                                      "its controller's %s has lost permissions", other->subject));
        else if (is_silent && is_down && timelines_have(&c->workloads, other->subject))
            analysis_inherit(a, other,
                             link_via(a, facts_of_stop(a, other->from.ms),
                                      "its controller, %s, is not running", other->subject));
    }
}

/* A controller that went with its namespace or its owner has no symptom of its own. */
static void suspect_removals(const struct controllers *c, uint64_t until)
{
    struct analysis *a = c->analysis;
    bool any_runs = false;
    for (unsigned i = 0; i < c->keepers.count; i++)
        any_runs |= object_wanted_pods(timeline_at(a->window, c->keepers.items[i], until)) > 0;
    for (unsigned i = 0; i < c->keepers.count && !any_runs; i++) {
        struct timeline *t = c->keepers.items[i];
        struct object_change *stop = stopping_change(a->window, t, until);
        if (!stop) continue;
        fact_set facts = facts_of_stop(a, stop->event->time_ms);
        suspect_add(a, stop, link_via(a, facts, "it stopped its controller, %s", t));
    }
    for (unsigned i = 0; i < c->accounts.count && !a->verdict.count; i++) {
        struct timeline *t = c->accounts.items[i];
        suspect_add(a, stopping_change(a->window, t, until),
                    link_via(a, FACT_INPUT | FACT_POSSIBLE, "its controller acted as %s", t));
    }
}

/* An operator that has left no trace is known only by a name like that of its kind or its finalizer. */
static void suspect_by_name(struct analysis *a, uint64_t until)
{
    const struct symptom *s = a->symptom;
    window_load(a->window, ALL_NAMESPACES);
    mem_auto char *names = mem_printf("%s %.*s", s->subject->kind->key, STR_ARGS(s->message));
    for (struct timeline *t = a->window->all; t; t = t->next) {
        if (!kind_is_workload(t->kind) || !t->events.count || object_wanted_pods(t->present))
            continue;
        if (!text_alludes(str_of(names), t->name, STR("kubernetes")) ||
            timeline_workload(a->window, t) != t)
            continue;
        struct object_change *stop = stopping_change(a->window, t, until);
        if (stop && stop->event->revision > s->good)
            suspect_add(a, stop,
                        LINK(FACT_SERVER | FACT_MENTIONED,
                             "it stopped what may be the object's controller"));
    }
}

static bool opens_gate(const struct object_change *c)
{
    if (!c->before || !c->after) return false;
    mp_each(it, object_field(c->after, "spec.readinessGates")) {
        mem_auto char *type = mem_printf("%.*s", STR_ARGS(value_str(it.value, "conditionType")));
        if (status_condition_is_true(c->after->status, type) &&
            !status_condition_is_true(c->before->status, type))
            return true;
    }
    return false;
}

void follow_gates(struct analysis *a, const struct object *good)
{
    struct window *w = a->window;
    struct controllers c = {.analysis = a, .is_keeper = true};
    uint64_t until = a->symptom->to.revision ? a->symptom->to.revision : w->end.revision;
    struct timeline *t = window_timeline(w, kind_pod, a->symptom->subject->ns, object_name(good));
    for (size_t i = 0; i < timeline_fold(w, t); i++) {
        const struct object_change *change = &t->changes[i];
        if (opens_gate(change)) add_writer(&c, change->event, true);
    }
    inherit_from_controllers(&c, true);
    if (!analysis_found(a, FACT_NEEDED, 0)) suspect_removals(&c, until);
    if (!c.keepers.count) suspect_by_name(a, until);
}

void follow_controller(struct analysis *a, bool is_silent)
{
    const struct symptom *s = a->symptom;
    struct controllers c = {.analysis = a};
    uint64_t until = s->to.revision ? s->to.revision : a->window->end.revision;
    find_controllers(&c, s->source, is_silent);
    inherit_from_controllers(&c, is_silent);
    for (unsigned i = 0; i < c.workloads.count && s->good; i++)
        compare_workload(a, c.workloads.items[i], s->good,
                         LINK(FACT_RELATED, "it changed the controller of the object"));
    if (!is_silent) return;
    if (!analysis_found(a, FACT_NEEDED, 0)) suspect_removals(&c, until);
    if (!c.knows_own_keeper && !analysis_found(a, FACT_NEEDED, 0)) suspect_by_name(a, until);
}

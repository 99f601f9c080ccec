/* Finds the operator that is in charge of an object, and what has happened to it. */
#include "history/diagnosis/causes/analysis.h"

/* Without an audit log, a recording knows only the name of the controller's program. */
static void add_namesakes(struct analysis *a, struct str program, struct timelines *out)
{
    window_load(a->window, ALL_NAMESPACES);
    window_each_named(t, a->window, program)
        if (kind_is_workload(t->kind)) {
            symptoms_examine(a->all, t->ns);
            timelines_add(out, t);
        }
}

/* The controller of an object is a workload whose ServiceAccount writes the objects of that kind. */
static void add_controllers(struct analysis *a, struct timeline *object, struct timelines *out)
{
    struct window *w = a->window;
    struct str last = {0};
    struct mp pod;
    window_each(t, w, object->kind, object->ns)
        for (size_t i = 0; (t == object || t->kind->custom) && i < timeline_fold(w, t); i++) {
            const struct past_event *e = t->changes[i].event;
            if (str_eq(e->txn.user, last) || !event_is_by_program(e)) continue;
            last = e->txn.user;
            struct str manager = event_automatic_manager(e);
            if (manager.n) add_namesakes(a, manager, out);
            struct str name = text_after(last, ACCOUNT_PREFIX), ns;
            if (!str_split(&name, ':', &ns) || !ns.n) continue;
            symptoms_examine(a->all, ns);
            window_each_workload(workload, pod, w, ns, e->revision)
                if (str_eq(pod_account(pod), name)) timelines_add(out, workload);
        }
}

void follow_controller(struct analysis *a, bool is_silent)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timelines controllers = {0};
    add_controllers(a, s->source, &controllers);
    analysis_each_symptom(other, a) {
        bool lost = other->reason == SYMPTOM_PERMISSIONS &&
                    (timelines_have(&controllers, other->affected.items[0]) ||
                     (s->sign && str_eq(other->type, s->sign->txn.user)));
        bool is_down = is_silent && timelines_have(&controllers, other->subject) &&
                       (symptom_is_of_pods(other) || reason_has(other->reason, TRAIT_STOPPED));
        if (!(lost || is_down) || !analysis_coincides(a, other, s->to)) continue;
        const char *why = lost ? "its controller's %s has lost permissions"
                               : "its controller, %s, is not running";
        analysis_inherit(
            a, other,
            link_via(a, lost && other->minor ? FACT_INPUT : FACT_NEEDED, why, other->subject));
    }
    for (unsigned i = 0; i < controllers.count && s->good; i++)
        compare_workload(a, controllers.items[i], s->good,
                         LINK(FACT_RELATED, "it changed the controller of the object"));
    if (controllers.count || !is_silent) return;
    /* An operator that has written nothing within the window is known only by its name, as in a finalizer. */
    window_load(w, ALL_NAMESPACES);
    mem_auto char *names = mem_printf("%s %.*s", s->subject->kind->key, STR_ARGS(s->message));
    analysis_each_change(u, a, s->good)
        if (kind_is_workload(u->of->kind) && !object_wanted_pods(u->of->present) &&
            text_alludes(str_of(names), u->of->name, STR("kubernetes"))) {
            struct object_change *c = timeline_change(w, u->of, u->event->revision);
            if (c && object_wanted_pods(unless_deleted(c->before)) &&
                !object_wanted_pods(unless_deleted(c->after)))
                suspect_add(a, c,
                            LINK(FACT_SERVER | FACT_MENTIONED,
                                 "it stopped what may be the object's controller"));
        }
}

/* Runs the checks of finders.h across the changes in a window, or across a pair of states. */
#include "api/auth/roles/rbac.h"
#include "history/diagnosis/symptoms/finders.h"

enum { CHECKED_MAX = 32 };

#define X(...) {__VA_ARGS__},
static const struct check_row {
    check_fn *check;
    const char *subjects, *causes;
} check_rows[] = {CHECKS(X)};
#undef X

/* Among objects of its own kind, only the subject matters, and among workloads those that a Service selects. */
static bool may_affect(struct window *w, const struct user_change *u, struct timeline *t)
{
    if (t->kind != kind_service || !kind_has_pods(u->of->kind))
        return u->of->kind != t->kind || u->of == t || !t->ns.n;
    uint64_t revision = u->event->revision;
    const struct object *service = timeline_at(w, t, revision);
    return service_selects(service, timeline_pod_shape(w, u->of, revision)) ||
           service_selects(service, timeline_pod_shape(w, u->of, revision - 1));
}

/* Stores the newest changes that may affect `t`, newest first, and returns their number. */
static unsigned list_recent_changes(struct window *w, struct timeline *t, const char *kinds,
                                    const struct user_change *out[2 * CHECKED_MAX])
{
    unsigned near = 0, far = 0;
    for (const struct user_change *u = w->all_changes; u->event && near < CHECKED_MAX; u++) {
        const struct kind *kind = u->of->kind;
        bool is_far = u->of->ns.n && t->ns.n && !str_eq(u->of->ns, t->ns);
        /* Policies and roles in other namespaces count too, but they have their own budget. */
        bool reaches_far = kind == kind_networkpolicy || rbac_holds(kind);
        if (is_far && (!reaches_far || far == CHECKED_MAX)) continue;
        if (!kind_is_among(kind, kinds) || !may_affect(w, u, t)) continue;
        out[near + far] = u;
        ++*(is_far ? &far : &near);
    }
    return near + far;
}

static bool is_worth_reporting(const struct symptoms *all, const struct symptom *s)
{
    /* The change that ends one failure must not be reported as the start of the opposite one. */
    const struct symptom *last = all->count ? all->items[all->count - 1] : NULL;
    bool is_same_problem = last && last->subject == s->subject && last->reason == s->reason;
    if (is_same_problem && last->to.revision == s->from.revision) return false;
    /* Objects that are created one after another fit together only at the end. */
    bool is_brief = s->to.revision && symptom_ms(all->window, s) < BRIEF_MS;
    return !is_brief || !s->trigger || s->trigger->before;
}

void check_changes(struct symptoms *all, struct timeline *t, const char *kinds, check_fn *check)
{
    struct window *w = all->window;
    /* A busy cluster has deleted many more objects than it has, and nothing about them fails anymore. */
    size_t events = t->events.count;
    bool is_gone = events && t->events.items[events - 1].event.type == EVENT_REMOVED;
    if (is_gone && t != all->focus && t->ns.n) return;
    if (window_is_late(w, FIND_RESERVE_MS)) return;
    const struct user_change *recent[2 * CHECKED_MAX];
    for (unsigned i = list_recent_changes(w, t, kinds, recent);
         i-- && !window_is_late(w, FIND_RESERVE_MS);) {
        const struct past_event *e = recent[i]->event;
        struct symptom s = {.subject = t, .from = instant_of(e), .good = e->revision - 1};
        if (!check(all, t, s.good, e->revision, &s)) continue;
        for (unsigned k = i; k-- && !s.to.revision;) {
            struct symptom later = s;
            if (!check(all, t, s.good, recent[k]->event->revision, &later))
                s.to = instant_of(recent[k]->event);
        }
        s.trigger = timeline_change(w, recent[i]->of, e->revision);
        if (is_worth_reporting(all, &s)) symptoms_add(all, &s);
    }
}

/* Of the workloads, only the topmost ones are checked. */
static bool is_subject(struct window *w, const struct check_row *row, struct timeline *t)
{
    return t->kind != kind_pod && kind_is_among(t->kind, row->subjects) &&
           timeline_workload(w, t) == t;
}

void find_by_checks(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    for (const struct check_row *row = check_rows; row < check_rows + COUNT_OF(check_rows); row++) {
        struct symptom expired = {.subject = t, .from = w->end};
        size_t count = all->count;
        if (!is_subject(w, row, t)) continue;
        check_changes(all, t, row->causes, row->check);
        if (count == all->count && row->check(all, t, 0, w->end.revision, &expired))
            symptoms_add(all, &expired);
    }
}

void compare_by_checks(struct symptoms *all, struct timeline *t)
{
    for (const struct check_row *row = check_rows; row < check_rows + COUNT_OF(check_rows); row++) {
        struct symptom s = {.subject = t};
        if (is_subject(all->window, row, t) && row->check(all, t, PAIR_BEFORE, PAIR_AFTER, &s))
            symptoms_add(all, &s);
    }
}

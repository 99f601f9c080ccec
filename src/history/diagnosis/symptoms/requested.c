/* Finds states that a user requested, and that may or may not be what they meant: a workload that is stopped, deleted
 * or set back to an older version. It also finds CronJobs whose Jobs pile up. */
#include "history/diagnosis/symptoms/finders.h"

enum { EARLIER_MAX = 20, OVERLAP = 2, PILE = 3 };

static const struct {
    enum symptom_reason reason;
    const char *text;
} states[] = {
    {.reason = SYMPTOM_ZERO, .text = "is scaled to zero"},
    {.reason = SYMPTOM_PAUSED, .text = "is paused: its changes are not rolled out"},
    {.reason = SYMPTOM_SUSPENDED, .text = "is suspended"},
    {.reason = SYMPTOM_DELETED, .text = "is deleted"},
};

static bool is_in_state(const struct object *o, enum symptom_reason state)
{
    if (state == SYMPTOM_ZERO) return mp_i64(object_field(o, "spec.replicas"), 1) == 0;
    if (state == SYMPTOM_PAUSED) return mp_bool(object_field(o, "spec.paused"), false);
    if (state == SYMPTOM_SUSPENDED) return mp_bool(object_field(o, "spec.suspend"), false);
    return !unless_deleted(o);
}

static struct symptom *requested_add(struct symptoms *all, struct object_change *c,
                                     enum symptom_reason reason, const char *text)
{
    return symptoms_add(all, &(struct symptom){.reason = reason,
                                               .subject = c->of,
                                               .from = instant_of(c->event),
                                               .trigger = c,
                                               .evidence = "this change requested it",
                                               .minor = true,
                                               .text = text});
}

static void requested_end(struct symptom **open, const struct object_change *c)
{
    (*open)->to = instant_of(c->event);
    *open = NULL;
}

static bool changes_template(struct object_change *c)
{
    if (!c->is_compared)
        c->changes_template =
            c->before && c->after && c->before->body != c->after->body &&
            !mp_same(object_pod_template(c->before), object_pod_template(c->after));
    c->is_compared = true;
    return c->changes_template;
}

struct old_value_search {
    struct window *window;
    struct object_change *change;
    const struct difference *field;
    bool found;
};

static void see_old_field(void *ctx, const struct difference *d)
{
    struct old_value_search *s = ctx;
    s->found |= str_eq(d->path, s->field->path) && mp_same(d->before, s->field->after);
}

static void see_new_field(void *ctx, const struct difference *d)
{
    struct old_value_search *s = ctx;
    s->field = d;
    if (d->after.type == MP_END || !path_has(d->path, "template.spec")) return;
    struct object_change *old = s->change;
    for (unsigned count = 0; old > old->of->changes && count < EARLIER_MAX && !s->found;) {
        if (!changes_template(--old)) continue;
        count++;
        /* Most values are new, which is much cheaper to see than to compare two versions. */
        if (mp_has_part(object_pod_template(old->before), d->after))
            object_each_difference(s->window, old->before, old->after, see_old_field, s);
    }
}

bool change_sets_back(struct window *w, struct object_change *c)
{
    struct old_value_search search = {.window = w, .change = c};
    if (!kind_is_workload(c->of->kind) || !changes_template(c)) return false;
    object_each_difference(w, c->before, c->after, see_new_field, &search);
    return search.found;
}

static void follow_states(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    struct symptom *open[COUNT_OF(states)] = {0}, *set_back = NULL;
    bool reports_deletion = t == all->focus || (kind_is_workload(t->kind) && t->kind != kind_job);
    for (size_t i = 0; i < timeline_fold(w, t); i++) {
        struct object_change *c = &t->changes[i];
        if (event_is_status(&c->event->event)) continue;
        for (size_t k = 0; k < COUNT_OF(states); k++) {
            enum symptom_reason state = states[k].reason;
            bool holds = is_in_state(c->after, state);
            if (open[k] && !holds) requested_end(&open[k], c);
            if (!holds || !c->before || is_in_state(c->before, state)) continue;
            if (t != all->focus && !event_is_by_user(w, c->event)) continue;
            if (state != SYMPTOM_DELETED || reports_deletion)
                open[k] = requested_add(all, c, state, states[k].text);
        }
        if (set_back && (!c->after || changes_template(c)))
            requested_end(&set_back, c);
        else if (change_sets_back(w, c))
            set_back = requested_add(all, c, SYMPTOM_SET_BACK, "runs an older version again");
    }
}

/* Only Jobs that are still running count, including those that were started by hand. */
static void count_running_jobs(struct symptoms *all, struct timeline *cron_job)
{
    struct window *w = all->window;
    struct symptom s = {.reason = SYMPTOM_PILE_UP, .subject = cron_job};
    unsigned count = 0;
    window_each(t, w, kind_job, cron_job->ns) {
        if (screened_is_deferred(t->screened) || timeline_workload(w, t) != cron_job) continue;
        const struct object *job = timeline_at(w, t, w->end.revision);
        if (!job || status_condition_is_true(job->status, "Complete") ||
            status_condition_is_true(job->status, "Failed"))
            continue;
        if (!count++ || job->id->created_revision < s.from.revision) {
            s.from = (struct instant){job->id->created_revision, job->id->created_s * SECOND_MS};
            s.source = t;
        }
    }
    s.text = window_printf(w, "has %u Jobs that run at the same time", count);
    s.doubtful = count < PILE;
    if (count >= OVERLAP) symptoms_add(all, &s);
}

void find_requested_states(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    bool changed = t == all->focus || is_in_state(t->present, SYMPTOM_PAUSED) ||
                   is_in_state(t->present, SYMPTOM_SUSPENDED);
    if (t->kind == kind_cronjob) count_running_jobs(all, t);
    if (t != all->focus && !t->kind->custom && !kind_is_workload(t->kind)) return;
    if (!changed && screened_is_deferred(t->screened)) return;
    timeline_each_event(e, t) changed = changed || event_is_by_user(w, e);
    if (changed && timeline_workload(w, t) == t) follow_states(all, t);
}

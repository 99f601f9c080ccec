/* Could a change of the workload itself do the harm? */
#include "history/diagnosis/causes/clue.h"
#include "proto/object/pod_resources.h"

enum {
    PROMPT_MS = 5 * SECOND_MS,  /* controllers take no longer to act */
    RUNNING_MS = 3 * SECOND_MS, /* a container without a probe is ready until it crashes */
    RUNNING_MAX_MS = 8 * SECOND_MS,
    PROBED_MS = 30 * SECOND_MS, /* a liveness probe takes its time to kill */
};

static uint64_t created_revision(const struct history *pod)
{
    for (size_t i = pod->events.count; i--;)
        if (pod->events.items[i].event.type == EVENT_CREATED) return pod->events.items[i].revision;
    return pod->present ? pod->present->id->created_revision : 0;
}

static bool was_created_between(const struct history *pod, uint64_t first, uint64_t last)
{
    for (size_t i = 0; i < pod->events.count;
         i++) { /* the pods of a StatefulSet keep their names */
        const struct past_event *e = &pod->events.items[i];
        if (e->event.type == EVENT_CREATED && e->revision >= first && e->revision <= last)
            return true;
    }
    return created_revision(pod) >= first && created_revision(pod) <= last;
}

bool clue_pod_worked(struct clue *clue, int64_t ms, struct instant until)
{
    struct scene *s = clue->in->scene;
    const struct trouble *t = clue->trouble;
    scene_each(pod, s, kind_pod, t->subject->ns)
    {
        if (was_created_between(pod, clue->event->revision, t->onset.revision) &&
            history_top_owner(s, pod) == clue->in->workload &&
            (ms < 0 || pod_ready_ms(s, pod, clue->event->revision, until) >= ms))
            return true;
    }
    return false;
}

bool made_the_pods(struct clue *clue)
{
    const struct object *pod = clue->trouble->pod;
    return !pod || clue->of->kind == kind_pod || pod->id->created_revision > clue->event->revision;
}

/* Until the trouble is over: then the pods may work because something else was repaired. */
static struct instant end_of_trouble(const struct clue *clue)
{
    struct instant to = clue->trouble->to;
    return to.revision ? (struct instant){to.revision - 1, to.ms} : clue->in->scene->end;
}

int64_t clue_working_ms(const struct clue *clue)
{
    enum trouble_reason reason = clue->trouble->reason;
    const struct kind *kind = clue->in->workload->kind;
    bool fails = reason == TROUBLE_CRASH || reason == TROUBLE_MEMORY;
    if ((fails || reason == TROUBLE_PILE_UP) && (kind == kind_job || kind == kind_cronjob))
        return INT64_MAX; /* they have to succeed */
    if (!fails) return 0;
    /* A slow node takes longer to see a crash: the runs between the crashes tell how long. */
    const struct trouble *t = clue->trouble;
    int64_t run =
        pod_ready_ms(clue->in->scene,
                     scene_history(clue->in->scene, kind_pod, t->subject->ns, clue->in->pod_name),
                     t->onset.revision, end_of_trouble(clue));
    return run < RUNNING_MS / 2 ? RUNNING_MS : run < RUNNING_MAX_MS / 2 ? 2 * run : RUNNING_MAX_MS;
}

bool made_pods_that_never_worked(struct clue *clue)
{
    return clue->in->workload && made_the_pods(clue) &&
           !clue_pod_worked(clue, clue_working_ms(clue), end_of_trouble(clue));
}

bool made_pods_that_soon_failed(struct clue *clue)
{
    bool killed = str_starts(clue->trouble->message, "Liveness") &&
                  change_touches(clue->scene, clue->change, "livenessProbe");
    return made_the_pods(clue) &&
           (killed || !clue_pod_worked(clue, PROBED_MS, clue->trouble->onset));
}

struct name_search {
    const struct clue *clue;
    bool found;
};

/* Names of containers and of the workload are in any message. */
static bool holds_named_text(const struct clue *clue, struct mp value)
{
    for (struct mp_iter it = mp_items(value); mp_iter_next(&it);)
        if (holds_named_text(clue, it.value)) return true;
    return value.type == MP_STR && value.s.n > 1 && text_names(clue->trouble->message, value.s) &&
           !str_eq(value.s, clue->of->name) && !str_eq(value.s, clue->of->ns);
}

static void see_new_value(void *ctx, const struct difference *d)
{
    struct name_search *search = ctx;
    search->found |= text_has(d->path, "template.spec") && !str_ends(d->path, ".value") &&
                     holds_named_text(search->clue, d->after) &&
                     !holds_named_text(search->clue, d->before);
}

bool brought_what_is_named(struct clue *clue)
{
    struct name_search search = {clue, false};
    object_each_difference(clue->change->before, clue->change->after, see_new_value, &search);
    return search.found && made_pods_that_never_worked(clue);
}

static int64_t memory_limit(const struct object *o)
{
    struct amount limit =
        amount_of_pod(mp_get(object_pod_template(o), "spec"), "limits", STR("memory"));
    return limit.given ? limit.milli : INT64_MAX;
}

bool lowered_memory(struct clue *clue)
{
    return made_the_pods(clue) &&
           memory_limit(clue->change->after) < memory_limit(clue->change->before);
}

bool asks_for_more(struct clue *clue)
{
    return made_the_pods(clue) &&
           inquiry_demand(clue->in, object_pod_template(clue->change->after)) >
               inquiry_demand(clue->in, object_pod_template(clue->change->before));
}

bool came_just_before(struct clue *clue)
{
    return clue->trouble->onset.ms - clue->event->time_ms <= PROMPT_MS;
}

/* If all that it asked for were there, the pods that find no room are successors, or those of a later change. */
bool added_replicas(struct clue *clue)
{
    int64_t wanted = object_wanted_pods(clue->change->after);
    if (!made_the_pods(clue) || !came_just_before(clue) ||
        wanted <= object_wanted_pods(clue->change->before) ||
        wanted < object_wanted_pods(clue->then))
        return false;
    const struct object_change *end = clue->of->changes + clue->of->count;
    for (const struct object_change *c = clue->change + 1;
         c < end && c->event->revision < clue->trouble->onset.revision; c++)
        if (c->after && mp_i64(status_path(c->after->status, "readyReplicas"), 0) >= wanted)
            return false;
    return true;
}

bool left_no_replicas(struct clue *clue)
{
    return history_top_owner(clue->scene, clue->of) == clue->of &&
           !object_wanted_pods(clue->change->after) && object_wanted_pods(clue->change->before) &&
           !clue->trouble->ready;
}

static bool served(const struct clue *clue)
{
    struct history *endpoints =
        scene_history(clue->scene, kind_endpoints, clue->of->ns, clue->trouble->subject->name);
    struct mp subsets =
        history_field(clue->scene, endpoints, clue->trouble->onset.revision - 1, "subsets");
    return value_names(subsets, clue->of->name) &&
           status_condition_is_true(clue->change->before->status, "Ready") &&
           !(clue->change->after && !clue->change->after->deleted_s &&
             service_selects(history_at(clue->scene, clue->trouble->subject, clue->event->revision),
                             object_labels(clue->change->after)));
}

/* If their successors are ill, that is the trouble: pods may be deleted and rolled out at any time. */
bool ended_pods_alone(struct clue *clue)
{
    if (clue->trouble->has_ill_pods || !clue->change->before || !came_just_before(clue))
        return false;
    if (clue->of->kind == kind_pod) return served(clue);
    return clue->trouble->is_planned &&
           change_touches(clue->scene, clue->change, "template (deleted)");
}

/* What was made together with the workload is no news. */
bool is_in_use(struct clue *clue)
{
    return !clue_is_setup(clue->change, clue->in);
}

bool is_not_doubtful(struct clue *clue)
{
    return !clue->trouble->doubtful;
}

bool clue_is_setup(const struct object_change *c, const struct inquiry *in)
{
    const struct object *own =
        in->workload ? history_at(in->scene, in->workload, in->trouble->onset.revision) : NULL;
    if (!own || c->before) return false;
    if (own->id->created_revision > c->event->revision) return true;
    const struct object_change *made =
        history_change(in->scene, in->workload, own->id->created_revision);
    return made && str_eq(made->event->txn.user, c->event->txn.user) &&
           c->event->time_ms - made->event->time_ms < SECOND_MS;
}

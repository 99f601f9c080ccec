/* Workloads that get no pods, were stopped, or were set back. */
#include "history/diagnosis/troubles/trouble.h"

#include "base/mem.h"

enum { YOUNG_S = 5, BLINK_MS = 2 * SECOND_MS };

/* --- pods that are refused --- */

static struct trouble refusal_new(struct scene *s, struct history *maker, struct str message,
                                  const struct past_event *e)
{
    bool quota = text_has(message, "exceeded quota:") || text_has(message, "failed quota:");
    return (struct trouble){.reason = quota ? TROUBLE_QUOTA : TROUBLE_REFUSED,
                            .subject = history_top_owner(s, maker),
                            .source = maker,
                            .message = message,
                            .text = quota ? "gets no more pods: a quota refuses them"
                                          : "gets no more pods: they are refused",
                            .from = instant_of(e)};
}

/* A new namespace has no account for a moment. */
static void refusal_add(struct troubles *all, const struct trouble *t)
{
    const struct object *o = history_at(all->scene, t->subject, t->from.revision);
    bool young = o && t->from.ms / SECOND_MS - o->id->created_s < YOUNG_S;
    bool blinks = t->to.revision && t->to.ms - t->from.ms < BLINK_MS;
    if (!young || !blinks || !text_has(t->message, "service account")) troubles_add(all, t);
}

static struct mp replica_failure(const struct object *o)
{
    return o ? status_condition(o->status, "ReplicaFailure") : (struct mp){0};
}

static void follow_replica_set(struct troubles *all, struct history *h)
{
    bool failed = replica_failure(h->present).type == MP_MAP;
    for (size_t i = 0; i < h->events.count && !failed; i++)
        failed = text_has(doc_root(h->events.items[i].event.status).raw, "ReplicaFailure");
    struct trouble t = {.reason = TROUBLE_NONE};
    for (size_t i = 0; failed && i < history_fold(all->scene, h); i++) {
        const struct object_change *c = &h->changes[i];
        struct mp failure = replica_failure(c->after);
        if (t.reason == TROUBLE_NONE && failure.type == MP_MAP) {
            t = refusal_new(all->scene, h, mp_str(mp_get(failure, "message")), c->event);
        } else if (t.reason != TROUBLE_NONE && failure.type != MP_MAP) {
            t.to = instant_of(c->event);
            refusal_add(all, &t);
            t.reason = TROUBLE_NONE;
        }
    }
    if (t.reason != TROUBLE_NONE) refusal_add(all, &t);
}

static void end_no_later(struct trouble *t, const struct past_event *e, uint64_t after)
{
    if (e->revision > after && (!t->to.revision || e->revision < t->to.revision))
        t->to = instant_of(e);
}

/* Other workloads have no condition for it. It is over when, after the last warning, a pod came or they changed. */
static void follow_failed_creations(struct troubles *all, struct history *h)
{
    struct scene *s = all->scene;
    struct trouble t = {.reason = TROUBLE_NONE};
    uint64_t last = 0;
    for (const struct warning *w = h->warnings; w; w = w->next) {
        if (!str_is(w->reason, "FailedCreate")) continue;
        if (!last) t = refusal_new(s, h, w->message, w->event);
        last = w->event->revision;
    }
    if (!last) return;
    t.told_by_event = true;
    for (size_t i = 0; i < h->events.count; i++)
        if (!event_is_status(&h->events.items[i].event))
            end_no_later(&t, &h->events.items[i], last);
    scene_each(pod, s, kind_pod, h->ns)
    {
        for (size_t i = 0; i < pod->events.count; i++)
            if (pod->events.items[i].event.type == EVENT_CREATED &&
                history_top_owner(s, pod) == t.subject)
                end_no_later(&t, &pod->events.items[i], last);
    }
    refusal_add(all, &t);
}

/* --- states that somebody has asked for --- */

static bool has_no_replicas(const struct object *o)
{
    return o && mp_i64(object_field(o, "spec.replicas"), 1) == 0;
}

static bool is_paused(const struct object *o)
{
    return mp_bool(object_field(o, "spec.paused"), false);
}

static bool is_suspended(const struct object *o)
{
    return mp_bool(object_field(o, "spec.suspend"), false);
}

static bool is_deleted(const struct object *o)
{
    return !o || o->deleted_s;
}

static const struct stop {
    enum trouble_reason reason;
    bool (*holds)(const struct object *o);
    const char *text;
} stops[] = {
    {TROUBLE_ZERO, has_no_replicas, "is scaled to zero"},
    {TROUBLE_PAUSED, is_paused, "is paused: its changes are not rolled out"},
    {TROUBLE_SUSPENDED, is_suspended, "is suspended"},
    {TROUBLE_DELETED, is_deleted, "is deleted"},
};

static void follow_stop(struct troubles *all, struct history *h, const struct stop *stop)
{
    struct trouble *t = NULL;
    for (size_t i = 0; i < history_fold(all->scene, h); i++) {
        struct object_change *c = &h->changes[i];
        if (t && !stop->holds(c->after)) {
            t->to = instant_of(c->event);
            t = NULL;
        } else if (c->before && !stop->holds(c->before) && stop->holds(c->after) &&
                   scene_is_deed(all->scene, c->event)) {
            t = troubles_add(all, &(struct trouble){.reason = stop->reason,
                                                    .subject = h,
                                                    .from = instant_of(c->event),
                                                    .made_by = c,
                                                    .text = stop->text});
        }
    }
}

static bool changes_template(const struct object_change *c)
{
    return c->before && c->after &&
           !mp_same(object_pod_template(c->before), object_pod_template(c->after));
}

static struct mp pod_spec(const struct object *workload)
{
    return mp_get(object_pod_template(workload), "spec");
}

struct undo_search {
    const struct object_change *old;
    const struct difference *field;
    bool found;
};

static void see_old_field(void *ctx, const struct difference *d)
{
    struct undo_search *u = ctx;
    u->found |= str_eq(d->path, u->field->path) && mp_same(d->before, u->field->after);
}

static void see_new_field(void *ctx, const struct difference *d)
{
    struct undo_search *u = ctx;
    u->field = d;
    if (!u->found && d->after.type != MP_END && text_has(d->path, "template.spec"))
        object_each_difference(u->old->before, u->old->after, see_old_field, u);
}

/* kubectl apply keeps what others have added, so a single field with its old value counts, too. */
bool change_sets_back(struct scene *s, struct object_change *c)
{
    enum { EARLIER_MAX = 20 };
    unsigned count = 0;
    if (event_is_status(&c->event->event) || !change_touches(s, c, "template.spec")) return false;
    for (const struct object_change *old = c; old > c->of->changes && count < EARLIER_MAX;) {
        if (event_is_status(&(--old)->event->event) || !changes_template(old)) continue;
        struct undo_search search = {.old = old};
        count++;
        object_each_difference(c->before, c->after, see_new_field, &search);
        if (search.found || mp_same(pod_spec(old->before), pod_spec(c->after))) return true;
    }
    return false;
}

/* An old manifest was applied, or a rollout undone. */
static void follow_templates(struct troubles *all, struct history *h)
{
    struct trouble *t = NULL;
    for (size_t i = 0; i < history_fold(all->scene, h); i++) {
        struct object_change *c = &h->changes[i];
        if (event_is_status(&c->event->event)) continue;
        bool ends = t && (!c->after || changes_template(c));
        if (ends) t->to = instant_of(c->event), t = NULL;
        if (!ends && change_sets_back(all->scene, c))
            t = troubles_add(all,
                             &(struct trouble){.reason = TROUBLE_SET_BACK,
                                               .subject = h,
                                               .from = instant_of(c->event),
                                               .made_by = c,
                                               .text = "has the pods of an older version again"});
    }
}

static bool may_be_stopped(struct scene *s, const struct history *h)
{
    for (size_t i = 0; i < h->events.count; i++)
        if (scene_is_deed(s, &h->events.items[i])) return true;
    return is_paused(h->present) || is_suspended(h->present);
}

void find_workload_troubles(struct troubles *all)
{
    const struct kind *const kinds[] = {kind_deployment, kind_statefulset, kind_daemonset,
                                        kind_replicaset, kind_rc,          kind_job,
                                        kind_cronjob};
    struct scene *s = all->scene;
    for (size_t i = 0; i < sizeof kinds / sizeof(struct kind *); i++)
        scene_each(h, s, kinds[i], s->ns)
        {
            if (h->kind == kind_replicaset || h->kind == kind_rc)
                follow_replica_set(all, h);
            else
                follow_failed_creations(all, h);
            if (!may_be_stopped(s, h) || history_top_owner(s, h) != h) continue;
            for (size_t k = 0; k < COUNT_OF(stops); k++)
                if (h->kind != kind_job || stops[k].reason != TROUBLE_DELETED)
                    follow_stop(all, h, &stops[k]);
            follow_templates(all, h);
        }
}

/* Troubles that only an Event tells of. */
#include "history/diagnosis/troubles/trouble.h"

#include "base/mem.h"

static const struct complaint {
    const char *key, *reason, *text;
} complaints[] = {
    {"ingresses.networking.k8s.io", "BackendNotUsable", "has a backend that cannot be used"},
    {"persistentvolumeclaims", "ProvisioningFailed", "gets no volume"},
    {"persistentvolumeclaims", "VolumeMismatch", "gets no volume"},
    {"persistentvolumeclaims", "ClaimLost", "has lost its volume"},
    {"services", "AllocationFailed", "gets no address"},
    {"cronjobs.batch", "UnparseableSchedule", "has a schedule that cannot be read"},
    {"cronjobs.batch", "UnknownTimeZone", "has an unknown time zone"},
    {"horizontalpodautoscalers.autoscaling", "FailedGetScale", "does not find what it scales"},
};

/* No Event says that it is over. It is taken to be, once the object or one that the Event names has changed: if not,
 * the warning comes again. */
static struct instant end_of(struct scene *s, const struct warning *w)
{
    struct instant end = {0};
    for (size_t i = 0; i < s->deed_count && s->deeds[i].event->revision > w->event->revision; i++) {
        struct history *h = s->deeds[i].of;
        if (h != w->about && !text_names(w->message, h->name)) continue;
        struct object_change *c = history_change(s, h, s->deeds[i].event->revision);
        if (c && change_touches(s, c, "(created) spec") &&
            !kind_is_workload(h->kind) == !kind_is_workload(w->about->kind))
            end = instant_of(c->event);
    }
    for (size_t i = w->about->events.count; i--;) {
        const struct past_event *e = &w->about->events.items[i];
        if (e->revision > w->event->revision && (!end.revision || e->revision < end.revision) &&
            (e->event.type == EVENT_REMOVED || mp_is(doc_path(e->event.status, "phase"), "Bound")))
            end = instant_of(e);
    }
    return end;
}

static void follow_complaint(struct troubles *all, struct history *h, const struct complaint *c)
{
    enum { SETUP_S = 5, WARNINGS_MAX = 16 };
    struct scene *s = all->scene;
    unsigned count = 0;
    for (const struct warning *w = h->warnings; w; w = w->next) {
        if (!str_is(w->reason, c->reason) || (++count > WARNINGS_MAX && w->next)) continue;
        const struct trouble t = {.reason = TROUBLE_WARNING,
                                  .subject = h,
                                  .text = c->text,
                                  .message = w->message,
                                  .told_by_event = true,
                                  .from = instant_of(w->event),
                                  .to = end_of(s, w)};
        const struct object *o = history_at(s, h, t.from.revision);
        bool setup = o && t.to.revision && t.to.ms / SECOND_MS - o->id->created_s < SETUP_S &&
                     t.from.ms / SECOND_MS - o->id->created_s <= 1;
        if (!setup) troubles_add(all, &t);
    }
}

void find_warned_troubles(struct troubles *all)
{
    for (size_t i = 0; i < COUNT_OF(complaints); i++)
        scene_each(h, all->scene, kind_by_key(str_of(complaints[i].key)), all->scene->ns)
            follow_complaint(all, h, &complaints[i]);
}

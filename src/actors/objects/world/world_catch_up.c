/* Delivers the existing pods, in batches, to subscribers that start when the world already has pods, such as the
 * controllers of a new leader. */
#include "actors/objects/world/world_internal.h"

void world_notify_restored(struct world *w)
{
    w->catch_up.ns = NULL;
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        if (s->restored) s->restored(s);
        s->behind = s->takes_pods;
        w->catch_up.under_way |= s->behind;
    }
}

static struct str last_name(const struct world *w)
{
    return buf_str(&w->catch_up.name);
}

bool world_has_delivered(const struct world *w, const struct subscriber *s, const struct actor *pod)
{
    return !s->behind || (w->catch_up.ns && order_compare(pod, w->catch_up.ns, last_name(w)) <= 0);
}

static void tell(struct world *w, struct object *pod)
{
    static const struct txn nobody;
    struct change c = {EVENT_CREATED, pod->revision, w->time_ms, &nobody, NULL, pod};
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        if (s->behind) s->changed(s, &c);
    }
}

static void catch_up_end(struct world *w)
{
    w->catch_up.under_way = false;
    w->catch_up.ns = NULL;
    buf_free(&w->catch_up.name);
    list_each(it, &w->subscribers) container_of(it, struct subscriber, link)->behind = false;
}

bool world_catch_up(struct world *w, unsigned count)
{
    struct catch_up *c = &w->catch_up;
    if (!c->under_way) return false;
    struct kind_actors *pods = &w->kinds[kind_pod->index];
    struct actor *a = c->ns ? order_after(pods, c->ns, last_name(w)) : order_first(pods, NULL);
    struct actor *last = NULL;
    for (; a && count; a = order_next(a), count--) {
        if (a->object) tell(w, a->object);
        last = a;
    }
    if (!a) {
        catch_up_end(w);
        return false;
    }
    if (last) {
        c->ns = last->ns;
        buf_clear(&c->name);
        buf_append(&c->name, last->name, last->name_len);
    }
    return true;
}

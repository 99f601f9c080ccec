/* Delivers the existing pods, in batches, to subscribers that start when the world already has pods, such as the
 * controllers of a new leader. */
#include "actors/objects/world/world_internal.h"

void catch_up_enlist(struct world *w, struct subscriber *s)
{
    s->behind = s->takes_pods;
    w->catch_up.under_way |= s->behind;
    w->catch_up.urgent |= s->behind && s->is_urgent;
}

void world_notify_restored(struct world *w)
{
    w->catch_up.ns = NULL;
    w->catch_up.urgent = false;
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        if (s->restored) s->restored(s);
        catch_up_enlist(w, s);
    }
}

static struct str last_name(const struct world *w)
{
    return buf_str(&w->catch_up.name);
}

static bool is_in_pass(const struct world *w, const struct subscriber *s)
{
    return s->behind && s->is_urgent == w->catch_up.urgent;
}

bool world_has_delivered(const struct world *w, const struct subscriber *s, const struct actor *pod)
{
    if (!s->behind) return true;
    return is_in_pass(w, s) && w->catch_up.ns &&
           order_compare(pod, w->catch_up.ns, last_name(w)) <= 0;
}

/* Each subscriber receives the whole batch before the next one does, which keeps its indexes in the CPU's caches. */
static void deliver(struct world *w, struct object *const *pods, size_t count)
{
    static const struct txn nobody;
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        for (size_t i = 0; i < count && is_in_pass(w, s); i++) {
            struct change c = {EVENT_CREATED, pods[i]->revision, w->time_ms, &nobody, NULL,
                               pods[i]};
            s->changed(s, &c);
        }
    }
}

/* Prefetches the statuses of a batch. Returns the extra cost, in pods, to deduct from the turn's budget, because the
 * scheduler must parse each body that has no view yet. */
static unsigned batch_prepare(const struct world *w, struct object *const *pods, size_t count)
{
    enum { PODS_PER_NEW_BODY = 4 };
    unsigned extra = 0;
    for (size_t i = 0; i < count; i++) {
        __builtin_prefetch(pods[i]->status.own);
        if (w->catch_up.urgent && !pods[i]->body->view) extra += PODS_PER_NEW_BODY;
    }
    return extra;
}

static void pass_end(struct world *w)
{
    struct catch_up *c = &w->catch_up;
    c->under_way = false;
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        if (is_in_pass(w, s)) s->behind = false;
        c->under_way |= s->behind;
    }
    c->urgent = false;
    c->ns = NULL;
    buf_free(&c->name);
}

/* Delivers the next pods of the current pass, at most `most` of them. */
static void pass_continue(struct world *w, unsigned most)
{
    enum { BATCH = 128 };
    struct catch_up *c = &w->catch_up;
    struct kind_actors *actors = &w->kinds[kind_pod->index];
    struct actor *a = c->ns ? order_after(actors, c->ns, last_name(w)) : order_first(actors, NULL);
    struct actor *last = NULL;
    while (a && most) {
        struct object *pods[BATCH];
        size_t count = 0;
        for (; a && most && count < BATCH; a = order_next(a), most--) {
            last = a;
            if (!a->object) continue;
            pods[count++] = a->object;
            __builtin_prefetch(a->object);
            __builtin_prefetch(&a->object->node);
            __builtin_prefetch(&a->created_revision);
        }
        unsigned extra = batch_prepare(w, pods, count);
        most -= extra < most ? extra : most;
        deliver(w, pods, count);
    }
    if (!a) {
        pass_end(w);
    } else if (last) {
        c->ns = last->ns;
        buf_clear(&c->name);
        buf_append(&c->name, last->name, last->name_len);
    }
}

bool world_catch_up(struct world *w, unsigned count)
{
    if (w->catch_up.under_way) pass_continue(w, count);
    return w->catch_up.under_way;
}

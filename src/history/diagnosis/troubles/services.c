/* Services without endpoints, with too few, or with a port that leads nowhere. */
#include "history/diagnosis/troubles/trouble.h"

#include <inttypes.h>

/* A rollout takes pods away for a while, and pods come and go one by one around a whole outage. */
enum { ROLLOUT_MS = 30 * SECOND_MS, STEP_MS = SECOND_MS, LEFT_MAX = 16 };

#define each_address(it, endpoints)                                                                \
    for (struct mp_iter subset = mp_items(object_field((endpoints), "subsets"));                   \
         mp_iter_next(&subset);)                                                                   \
        for (struct mp_iter it = mp_items(mp_get(subset.value, "addresses")); mp_iter_next(&it);)

static int64_t ready_count(struct mp endpoints)
{
    int64_t count = 0;
    for (struct mp_iter it = mp_items(mp_get(endpoints, "subsets")); mp_iter_next(&it);)
        if (mp_get(it.value, "addresses").type == MP_ARRAY)
            count += mp_get(it.value, "addresses").count;
    return count;
}

static int64_t ready_of(const struct object *endpoints)
{
    return ready_count(doc_root(endpoints ? endpoints->body : NULL));
}

static struct str pod_name_of(struct mp address)
{
    return mp_str(mp_path(address, "targetRef.name"));
}

/* From the first endpoint that goes until there are enough again. */
struct shortage {
    struct troubles *all;
    size_t of_pods; /* so many troubles were known before those of Services */
    struct history *service;
    struct trouble like; /* what its outages share; onset.revision 0: there is no shortage */
    int64_t level;       /* ready endpoints before */
    struct trouble open; /* whole or partial; from.revision 0: none */
    bool follows_whole;
};

static void shortage_begin(struct shortage *g, const struct object_change *c)
{
    struct scene *s = g->all->scene;
    struct map stay = {0};
    unsigned left = 0;
    g->like = (struct trouble){.reason = TROUBLE_ENDPOINTS,
                               .subject = g->service,
                               .onset = instant_of(c->event),
                               .sign = c->event};
    g->level = ready_of(c->before);
    g->like.is_planned = true;
    each_address(it, c->after) map_put(&stay, pod_name_of(it.value).p, pod_name_of(it.value).n, g);
    each_address(it, c->before)
    {
        struct str name = pod_name_of(it.value);
        if (!name.n || map_get(&stay, name.p, name.n) || left++ >= LEFT_MAX) continue;
        struct history *h = scene_history(s, kind_pod, c->of->ns, name);
        const struct object *pod = history_at(s, h, c->event->revision);
        trouble_add_affected(&g->like, history_top_owner(s, h));
        g->like.is_planned &= !pod || pod->deleted_s;
        if (!g->like.pod) g->like.pod = pod;
    }
    map_free(&stay);
}

/* How many endpoints are missing: no more than there were, and no more than their workloads still want. */
static int64_t missing_at(const struct shortage *g, const struct object *endpoints,
                          uint64_t revision)
{
    struct scene *s = g->all->scene;
    int64_t fewer = g->level - ready_of(endpoints), wanted = 0, have = 0;
    if (fewer <= 0 || !g->like.affected_count) return fewer;
    for (unsigned i = 0; i < g->like.affected_count; i++)
        wanted += object_wanted_pods(history_at(s, g->like.affected[i], revision));
    each_address(it, endpoints)
    {
        struct history *pod = scene_history(s, kind_pod, g->service->ns, pod_name_of(it.value));
        have += trouble_affects(&g->like, history_top_owner(s, pod));
    }
    if (!have && !g->like.is_planned && g->like.pod && ready_of(endpoints) &&
        !service_selects(history_at(s, g->service, revision), object_labels(g->like.pod)))
        return 0; /* the Service was turned to other pods */
    return wanted - have < fewer ? wanted - have : fewer;
}

static bool has_ill_pods(const struct shortage *g, const struct trouble *outage)
{
    for (size_t i = 0; i < g->of_pods; i++) {
        const struct trouble *t = g->all->items[i];
        if (t->reason <= TROUBLE_REFUSED && trouble_affects(outage, t->subject) &&
            trouble_overlaps(t, outage->from, outage->to))
            return true;
    }
    return false;
}

static void outage_end(struct shortage *g, struct instant to, bool whole_follows)
{
    struct scene *s = g->all->scene;
    struct trouble t = g->open;
    if (!t.from.revision) return;
    t.to = to;
    bool is_step =
        (g->follows_whole || whole_follows) && to.revision && trouble_ms(s, &t) < STEP_MS;
    t.has_ill_pods = has_ill_pods(g, &t);
    bool is_rollout = t.is_planned && trouble_ms(s, &t) < ROLLOUT_MS && !t.has_ill_pods;
    g->follows_whole = !t.ready;
    g->open = (struct trouble){0};
    if (t.ready && (is_step || is_rollout)) return;
    t.text = t.ready       ? scene_printf(s, "%s %" PRId64 " of %" PRId64 " endpoints",
                                    to.revision ? "had" : "has", t.ready, t.wanted)
             : to.revision ? "had no endpoints"
                           : "has no endpoints";
    troubles_add(g->all, &t);
}

static void shortage_follow(struct shortage *g, const struct object_change *c)
{
    int64_t ready = ready_of(c->after);
    if (!g->like.onset.revision && ready >= ready_of(c->before)) return;
    if (!g->like.onset.revision) shortage_begin(g, c);
    int64_t missing = ready ? missing_at(g, c->after, c->event->revision) : g->level;
    if (missing <= 0 || !ready != !g->open.ready) outage_end(g, instant_of(c->event), !ready);
    if (missing <= 0) {
        g->like.onset.revision = 0;
        g->follows_whole = false;
        return;
    }
    if (!g->open.from.revision) {
        g->open = g->like;
        g->open.from = instant_of(c->event);
        g->open.ready = INT64_MAX;
        g->open.pod = NULL;
        if (!ready && c->event->time_ms - g->like.onset.ms > STEP_MS) g->open.onset = g->open.from;
    }
    if (ready >= g->open.ready) return;
    g->open.ready = ready;
    g->open.wanted = ready + missing;
}

/* Fewer replicas end a shortage without a change of the Endpoints. */
static struct instant scaled_down(const struct shortage *g, const struct object *endpoints)
{
    for (unsigned i = 0; g->open.ready && i < g->like.affected_count; i++) {
        const struct past_events *events = &g->like.affected[i]->events;
        for (const struct past_event *e = events->items; e && e < events->items + events->count;
             e++)
            if (e->revision > endpoints->revision && !event_is_status(&e->event) &&
                missing_at(g, endpoints, e->revision) <= 0)
                return instant_of(e);
    }
    return (struct instant){0};
}

/* Told without what was before the scene, which costs a search in the log. */
static bool may_have_lost(const struct history *h)
{
    int64_t before = INT64_MAX;
    for (size_t i = 0; i < h->events.count; i++) {
        const struct event *e = &h->events.items[i].event;
        int64_t ready = ready_count(doc_root(e->body));
        if (e->type != EVENT_CREATED && ready < before) return true;
        before = ready;
    }
    return !h->events.count && h->present && !ready_of(h->present);
}

static void follow_endpoints(struct troubles *all, size_t of_pods, struct history *h)
{
    struct scene *s = all->scene;
    struct shortage g = {all, of_pods, scene_history(s, kind_service, h->ns, h->name), .level = 0};
    for (size_t i = 0; i < history_fold(s, h); i++) shortage_follow(&g, &h->changes[i]);
    if (g.open.from.revision)
        outage_end(&g, scaled_down(&g, h->changes[h->count - 1].after), false);
}

/* --- ports --- */

/* 1: a container has it; 0: they have others; -1: they declare none. */
static int pods_have_port(struct scene *s, const struct object *service, struct mp target)
{
    struct sample samples[SAMPLES_MAX];
    size_t count = scene_samples(s, istr_str(service->id->ns), s->end.revision, samples);
    int found = -1;
    for (size_t i = 0; i < count; i++) {
        if (!service_selects(service, mp_path(samples[i].pod, "metadata.labels"))) continue;
        for (struct mp_iter c = mp_items(mp_path(samples[i].pod, "spec.containers"));
             mp_iter_next(&c);)
            for (struct mp_iter it = mp_items(mp_get(c.value, "ports")); mp_iter_next(&it);
                 found = 0)
                if (mp_same(target,
                            mp_get(it.value, target.type == MP_STR ? "name" : "containerPort")))
                    return 1;
    }
    return found;
}

static struct mp port_like(const struct object *service, struct mp port)
{
    for (struct mp_iter it = mp_items(object_field(service, "spec.ports")); mp_iter_next(&it);)
        if (mp_same(mp_get(it.value, "port"), mp_get(port, "port"))) return it.value;
    return (struct mp){0};
}

/* What is wrong with a port of an earlier version in this one, or NULL. */
static const char *port_flaw(struct scene *s, const struct object *service, struct mp port)
{
    int64_t number = mp_i64(mp_get(port, "port"), 0);
    struct mp now = port_like(service, port), target = mp_get(now, "targetPort");
    if (!service) return NULL;
    if (now.type != MP_MAP) return scene_printf(s, "no longer has the port %" PRId64, number);
    if (mp_same(target, mp_get(port, "targetPort")) || pods_have_port(s, service, target) == 1)
        return NULL;
    return scene_printf(s, "sends its port %" PRId64 " to one that its pods do not declare",
                        number);
}

static void look_at_ports(struct troubles *all, struct object_change *c)
{
    struct scene *s = all->scene;
    for (struct mp_iter it = mp_items(object_field(c->before, "spec.ports")); mp_iter_next(&it);) {
        struct trouble t = {.reason = TROUBLE_PORT,
                            .subject = c->of,
                            .made_by = c,
                            .from = instant_of(c->event),
                            .text = port_flaw(s, c->after, it.value)};
        if (!t.text) continue;
        for (const struct object_change *later = c + 1;
             later < c->of->changes + c->of->count && !t.to.revision; later++)
            if (!port_flaw(s, later->after, it.value)) t.to = instant_of(later->event);
        troubles_add(all, &t);
        return;
    }
}

/* A change that puts back the ports of before the last such trouble is its repair. */
static bool is_repair(const struct troubles *all, const struct object_change *c)
{
    const struct trouble *last = all->count ? all->items[all->count - 1] : NULL;
    return last && last->reason == TROUBLE_PORT && last->to.revision == c->event->revision;
}

static void follow_ports(struct troubles *all, struct history *h)
{
    bool changed = false;
    for (size_t i = 0; i < h->events.count; i++)
        changed |= h->events.items[i].event.type == EVENT_UPDATED;
    for (size_t i = 0; changed && i < history_fold(all->scene, h); i++)
        if (change_touches(all->scene, &h->changes[i], "spec.ports") &&
            !is_repair(all, &h->changes[i]))
            look_at_ports(all, &h->changes[i]);
}

void find_service_troubles(struct troubles *all)
{
    struct scene *s = all->scene;
    size_t of_pods = all->count;
    scene_each(h, s, kind_endpoints, s->ns) if (may_have_lost(h)) follow_endpoints(all, of_pods, h);
    scene_each(h, s, kind_service, s->ns) follow_ports(all, h);
}

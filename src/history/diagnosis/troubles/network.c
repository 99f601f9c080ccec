/* Connections that a NetworkPolicy has cut. No status tells of that: it is worked out from the policies. */
#include "history/diagnosis/troubles/trouble.h"

/* A check is that of one policy for one pair of workloads, before and after a change. */
enum { CHANGES_MAX = 16, CHECKS_MAX = 100000 };

struct connection_ends {
    struct mp own, peer; /* pods: the one that a policy may select, and the other one */
    struct mp server;    /* the one of them that has the port */
    struct mp namespace_labels;
    bool inwards;
};

static struct mp labels_of(struct mp pod)
{
    return mp_path(pod, "metadata.labels");
}

/* A range of addresses may hold any pod. */
static bool peer_matches(struct mp peer, const struct connection_ends *c)
{
    struct mp pods = mp_get(peer, "podSelector"), namespaces = mp_get(peer, "namespaceSelector");
    return (namespaces.type != MP_MAP || labels_match(namespaces, c->namespace_labels)) &&
           (pods.type != MP_MAP || labels_match(pods, labels_of(c->peer)));
}

/* A server that declares no ports may listen on any. */
static bool ports_match(struct mp ports, struct mp server)
{
    bool declares = false;
    for (struct mp_iter c = mp_items(mp_path(server, "spec.containers")); mp_iter_next(&c);)
        for (struct mp_iter own = mp_items(mp_get(c.value, "ports")); mp_iter_next(&own);) {
            int64_t number = mp_i64(mp_get(own.value, "containerPort"), 0);
            declares = true;
            for (struct mp_iter it = mp_items(ports); mp_iter_next(&it);) {
                struct mp port = mp_get(it.value, "port");
                int64_t first = mp_i64(port, -1), last = mp_i64(mp_get(it.value, "endPort"), first);
                if (port.type == MP_END || mp_same(port, mp_get(own.value, "name")) ||
                    (number >= first && number <= last))
                    return true;
            }
        }
    return !declares || ports.type != MP_ARRAY || !ports.count;
}

static bool rule_admits(struct mp rule, const struct connection_ends *c)
{
    struct mp peers = mp_get(rule, c->inwards ? "from" : "to");
    bool admits = peers.type != MP_ARRAY || !peers.count;
    for (struct mp_iter it = mp_items(peers); !admits && mp_iter_next(&it);)
        admits = peer_matches(it.value, c);
    return admits && ports_match(mp_get(rule, "ports"), c->server);
}

static bool side_allows(struct scene *s, struct str ns, const struct connection_ends *c,
                        uint64_t revision)
{
    bool isolated = false;
    scene_each(h, s, kind_networkpolicy, ns)
    {
        struct mp spec = history_field(s, h, revision, "spec"), pods = mp_get(spec, "podSelector");
        if (!mp_list_has(mp_get(spec, "policyTypes"),
                         c->inwards ? STR("Ingress") : STR("Egress")) ||
            (pods.type == MP_MAP && !labels_match(pods, labels_of(c->own))))
            continue;
        isolated = true;
        for (struct mp_iter it = mp_items(mp_get(spec, c->inwards ? "ingress" : "egress"));
             mp_iter_next(&it);)
            if (rule_admits(it.value, c)) return true;
    }
    return !isolated;
}

bool network_allows(struct scene *s, struct str ns, struct mp client, struct mp server,
                    uint64_t revision)
{
    struct mp labels = history_field(s, scene_history(s, kind_namespace, (struct str){0}, ns),
                                     revision, "metadata.labels");
    return side_allows(s, ns, &(struct connection_ends){server, client, server, labels, true},
                       revision) &&
           side_allows(s, ns, &(struct connection_ends){client, server, server, labels, false},
                       revision);
}

/* --- what a change has cut --- */

struct cut_search {
    struct troubles *all;
    struct object_change *change;
    struct sample samples[SAMPLES_MAX];
    size_t count;
};

/* May pods of other namespaces, or outsiders, still come in? */
static bool is_open_to_others(struct scene *s, struct str ns, struct mp server, uint64_t revision)
{
    scene_each(h, s, kind_networkpolicy, ns)
    {
        struct mp spec = history_field(s, h, revision, "spec");
        if (labels_match(mp_get(spec, "podSelector"), labels_of(server)) &&
            text_has_any(mp_get(spec, "ingress").raw, "namespaceSelector ipBlock"))
            return true;
    }
    return false;
}

static struct instant reopened(struct scene *s, const struct object_change *c, struct mp client,
                               struct mp server)
{
    struct instant end = {0};
    for (size_t i = 0; i < s->deed_count && s->deeds[i].event->revision > c->event->revision; i++) {
        const struct deed *d = &s->deeds[i];
        if (d->of->kind == kind_networkpolicy && str_eq(d->of->ns, c->of->ns) &&
            network_allows(s, c->of->ns, client, server, d->event->revision))
            end = instant_of(d->event);
    }
    return end;
}

/* Policies are there to keep some pods out. It is a trouble if a pod that names the Service is among them, or all. */
static void look_at_service(struct cut_search *search, struct history *service,
                            const struct sample *server)
{
    struct scene *s = search->all->scene;
    struct str ns = service->ns;
    uint64_t revision = search->change->event->revision;
    struct trouble t = {.reason = TROUBLE_NETWORK,
                        .subject = service,
                        .made_by = search->change,
                        .from = instant_of(search->change->event)};
    struct trouble of_all = t;
    struct mp client = {
        0}; /* one without labels stands for the pods of a namespace without others */
    bool reached = is_open_to_others(s, ns, server->pod, revision);
    for (const struct sample *c = search->samples; c < search->samples + search->count; c++) {
        if (c == server) continue;
        if (network_allows(s, ns, c->pod, server->pod, revision)) {
            reached = true;
        } else if (network_allows(s, ns, c->pod, server->pod, revision - 1)) {
            bool uses = pod_names_service(s, c->pod, ns, service->name, revision);
            if (!t.affected_count && (uses || !of_all.affected_count)) client = c->pod;
            trouble_add_affected(uses ? &t : &of_all, c->workload);
        }
    }
    if (t.affected_count) {
        t.text = "can no longer be reached by the pods of";
        t.named = t.affected[0];
    } else if (!reached && network_allows(s, ns, client, server->pod, revision - 1) &&
               !network_allows(s, ns, client, server->pod, revision)) {
        t = of_all;
        t.text = "can no longer be reached by any pod";
    } else {
        return;
    }
    t.to = reopened(s, search->change, client, server->pod);
    troubles_add(search->all, &t);
}

static void look_at_change(struct troubles *all, struct object_change *c, size_t *checks)
{
    struct scene *s = all->scene;
    struct cut_search search = {.all = all, .change = c};
    size_t policies = 0;
    scene_each(h, s, kind_networkpolicy, c->of->ns) policies++;
    search.count = scene_samples(s, c->of->ns, c->event->revision, search.samples);
    scene_each(h, s, kind_service, c->of->ns)
    {
        s->incomplete |= *checks > CHECKS_MAX;
        if (*checks > CHECKS_MAX) return;
        const struct object *service = history_at(s, h, c->event->revision);
        size_t i = 0;
        while (i < search.count && !service_selects(service, labels_of(search.samples[i].pod))) i++;
        if (i == search.count) continue;
        *checks += policies * search.count;
        look_at_service(&search, h, &search.samples[i]);
    }
}

void find_cut_connections(struct troubles *all)
{
    struct scene *s = all->scene;
    size_t count = 0, checks = 0;
    for (size_t i = 0; i < s->deed_count && count < CHANGES_MAX; i++) {
        if (s->deeds[i].of->kind != kind_networkpolicy) continue;
        struct object_change *c = history_change(s, s->deeds[i].of, s->deeds[i].event->revision);
        if (c && change_touches(s, c, "spec (created) (deleted)"))
            count++, look_at_change(all, c, &checks);
    }
}

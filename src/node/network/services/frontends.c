#include "node/network/services/frontends.h"

#include "base/mem.h"

/* A Service's claim to a frontend. */
struct candidate {
    struct list of_frontend;
    struct candidate *next; /* The same Service's next claim. */
    struct frontend *frontend;
    struct frontend_plan *plan;
    enum frontend_kind kind;
    istr ns;
    const char *name; /* The Service's name. */
};

void frontends_init(struct frontends *f, struct view *v, const struct network_self *self)
{
    *f = (struct frontends){.view = v, .self = self};
    list_init(&f->dirty);
    f->ruleset.has_plugin = self->providers & PROVIDERS_EXTERNAL_PODS;
}

static void frontend_free(struct frontends *f, struct frontend *frontend)
{
    map_del(&f->frontends, &frontend->key, sizeof frontend->key);
    list_remove(&frontend->dirty);
    frontend_free_slots(frontend);
    mem_free(frontend->sources);
    mem_free(frontend);
}

static void refs_free(struct map *refs)
{
    void *r;
    for (size_t i = 0; (r = map_next(refs, &i));) mem_free(r);
    map_free(refs);
}

static void frontend_touch(struct frontends *f, struct frontend *frontend)
{
    if (list_empty(&frontend->dirty)) list_push(&f->dirty, &frontend->dirty);
}

static struct frontend *frontend_get(struct frontends *f, const struct frontend_key *key)
{
    struct frontend *frontend = map_get(&f->frontends, key, sizeof *key);
    if (frontend) return frontend;
    frontend = mem_new(struct frontend);
    frontend->key = *key;
    list_init(&frontend->candidates);
    list_init(&frontend->dirty);
    map_put(&f->frontends, &frontend->key, sizeof frontend->key, frontend);
    return frontend;
}

static bool candidate_goes_before(const struct candidate *a, const struct candidate *b)
{
    if (a->kind != b->kind) return a->kind < b->kind;
    int order = strcmp(a->ns, b->ns);
    return (order ? order : strcmp(a->name, b->name)) < 0;
}

/* --- the claims of a Service --- */

struct candidates {
    struct frontends *f;
    struct plan_question about;
    struct candidate *candidates;
};

static void candidate_add(struct candidates *c, struct ip ip, uint16_t port,
                          enum frontend_kind kind, struct frontend_plan *plan)
{
    const struct view_service *s = c->about.service;
    struct frontend_key key = {ip, c->about.port->protocol, port};
    struct candidate *candidate = mem_new(struct candidate);
    candidate->frontend = frontend_get(c->f, &key);
    candidate->plan = plan_ref(plan);
    candidate->kind = kind;
    candidate->ns = s->ns;
    candidate->name = s->name;
    struct list *before = candidate->frontend->candidates.next;
    while (before != &candidate->frontend->candidates &&
           !candidate_goes_before(candidate, container_of(before, struct candidate, of_frontend)))
        before = before->next;
    list_push(before, &candidate->of_frontend);
    candidate->next = c->candidates;
    c->candidates = candidate;
    frontend_touch(c->f, candidate->frontend);
}

static void candidates_drop(struct frontends *f, struct candidate *candidate)
{
    for (struct candidate *next; candidate; candidate = next) {
        next = candidate->next;
        list_remove(&candidate->of_frontend);
        frontend_touch(f, candidate->frontend);
        plan_unref(candidate->plan);
        mem_free(candidate);
    }
}

void frontends_free(struct frontends *f)
{
    struct view_service *s;
    for (size_t i = 0; (s = view_next_service(f->view, &i));) {
        candidates_drop(f, s->user[VIEW_USER_SERVICES]);
        s->user[VIEW_USER_SERVICES] = NULL;
    }
    struct frontend *frontend;
    for (size_t i = 0; (frontend = map_next(&f->frontends, &i));) frontend_free(f, frontend);
    map_free(&f->frontends);
    refs_free(&f->self_refs);
    refs_free(&f->cluster_ip_refs);
    buf_free(&f->self_released);
    ruleset_free(&f->ruleset);
    mem_free(f->own.at);
    mem_free(f->pods.at);
    mem_free(f->node_ips);
}

static void candidates_add_ips(struct candidates *c, const struct ip *ips, unsigned count,
                               uint16_t port, enum frontend_kind kind, struct frontend_plan *plan)
{
    for (unsigned i = 0; i < count; i++)
        if (ips[i].size == c->about.ip_size) candidate_add(c, ips[i], port, kind, plan);
}

/* With the policy Local, the node port itself may be the endpoint on this node, as for a Gateway with its own address.
 * It is then left alone, because connections that other nodes have sent here must not be passed on again. */
static void candidates_add_node_ports(struct candidates *c, struct frontend_plan *plan)
{
    for (unsigned i = 0; i < c->f->node_ip_count; i++) {
        struct target own = {c->f->node_ips[i], c->about.port->node_port};
        if (!targets_contain(&plan->targets[PATH_OUTSIDE], &own))
            candidates_add_ips(c, &own.ip, 1, own.port, FRONTEND_NODE_PORT, plan);
    }
}

static void candidates_add_other_addresses(struct candidates *c)
{
    const struct view_service *s = c->about.service;
    const struct view_port *port = c->about.port;
    if (!port->node_port && !s->spec.external_ips.count && !s->balancer_ip_count) return;
    struct frontend_plan *plan = plan_other_address(&c->about);
    candidates_add_ips(c, s->balancer_ips, s->balancer_ip_count, port->port, FRONTEND_BALANCER_IP,
                       plan);
    candidates_add_ips(c, s->spec.external_ips.at, s->spec.external_ips.count, port->port,
                       FRONTEND_EXTERNAL_IP, plan);
    if (port->node_port) candidates_add_node_ports(c, plan);
    plan_unref(plan);
}

/* If the masters listen on loopback, pods must also reach them at the addresses that their endpoints list, so those
 * addresses become frontends too. */
static void candidates_add_masters(struct candidates *c)
{
    struct targets all = {0};
    targets_stand_ins(c->f->view, c->f->self, c->about.service, c->about.port, &all);
    for (unsigned i = 0; i < all.count; i++) {
        struct frontend_plan *plan = plan_master(all.at[i].port);
        candidate_add(c, all.at[i].ip, all.at[i].port, FRONTEND_EXTERNAL_IP, plan);
        plan_unref(plan);
    }
    targets_free(&all);
}

static void candidates_add_all(struct candidates *c)
{
    const struct view_service *s = c->about.service;
    for (unsigned i = 0; i < 2 * s->port_count; i++) {
        struct ip ip = s->spec.cluster_ips[i % 2];
        if (!ip.size) continue;
        c->about.port = &s->ports[i / 2];
        c->about.ip_size = ip.size;
        struct frontend_plan *plan = plan_cluster_ip(&c->about);
        candidate_add(c, ip, c->about.port->port, FRONTEND_CLUSTER_IP, plan);
        plan_unref(plan);
        candidates_add_other_addresses(c);
        if (ip.size == 4) candidates_add_masters(c);
    }
}

void frontends_put(struct frontends *f, struct view_service *s)
{
    struct candidate *old = s->user[VIEW_USER_SERVICES];
    struct candidates now = {.f = f, .about = {.view = f->view, .self = f->self, .service = s}};
    if (s->exists && s->type == SERVICE_CLUSTER_IP && !s->has_other_proxy) candidates_add_all(&now);
    candidates_drop(f, old);
    s->user[VIEW_USER_SERVICES] = now.candidates;
}

/* --- the node's own addresses --- */

static void node_ip_add(struct frontends *f, struct ip ip)
{
    for (unsigned i = 0; i < f->node_ip_count; i++)
        if (ip_equal(f->node_ips[i], ip)) return;
    if (!ip.size) return;
    f->node_ips = mem_resize(f->node_ips, (f->node_ip_count + 1) * sizeof ip);
    f->node_ips[f->node_ip_count++] = ip;
}

void frontends_put_node(struct frontends *f)
{
    const struct view_node *own = view_find_node(f->view, str_of(view_own_node(f->view)));
    f->node_ip_count = 0;
    for (unsigned i = 0; i < 2; i++) node_ip_add(f, f->self->ips[i]);
    for (unsigned i = 0; own && i < own->ip_count; i++) node_ip_add(f, own->ips[i]);
}

/* --- writing --- */

static void pod_ranges_write(struct frontends *f, struct frontend_writer *w)
{
    struct range_list own = {0}, pods = {0};
    struct view_node *n;
    for (unsigned i = 0; i < 2 && !f->ruleset.has_plugin; i++) ranges_add(&own, f->self->ranges[i]);
    for (unsigned i = 0; i < 2; i++) ranges_add(&pods, f->self->plugin_ranges[i]);
    for (unsigned i = 0; i < 2; i++) ranges_add(&pods, f->self->ranges[i]);
    for (size_t i = 0; (n = view_next_node(f->view, &i));)
        for (unsigned k = 0; !n->gone && k < n->range_count; k++) ranges_add(&pods, n->ranges[k]);
    ranges_normalize(&own);
    ranges_normalize(&pods);
    ranges_write(&f->own, &own, SET_OWN, w);
    ranges_write(&f->pods, &pods, SET_PODS, w);
    mem_free(own.at);
    mem_free(pods.at);
}

void frontends_write(struct frontends *f, struct frontend_writer *w)
{
    static const struct frontend_plan nothing;
    struct list *it;
    pod_ranges_write(f, w);
    frontends_release_self(f, w);
    while ((it = list_shift(&f->dirty))) {
        struct frontend *frontend = container_of(it, struct frontend, dirty);
        bool is_wanted = !list_empty(&frontend->candidates);
        const struct candidate *first =
            container_of(frontend->candidates.next, struct candidate, of_frontend);
        frontend_write(f, frontend, is_wanted ? first->plan : &nothing,
                       is_wanted ? first->kind : FRONTEND_NODE_PORT, w);
        if (!is_wanted) frontend_free(f, frontend);
    }
}

void frontends_forget(struct frontends *f)
{
    struct frontend *frontend;
    for (size_t i = 0; (frontend = map_next(&f->frontends, &i));) {
        struct frontend old = *frontend;
        frontend_free_slots(frontend);
        mem_free(frontend->sources);
        *frontend =
            (struct frontend){.key = old.key, .candidates = old.candidates, .dirty = old.dirty};
        frontend_touch(f, frontend);
    }
    refs_free(&f->self_refs);
    refs_free(&f->cluster_ip_refs);
    f->self_refs = f->cluster_ip_refs = (struct map){0};
    buf_clear(&f->self_released);
    f->own.count = f->pods.count = 0;
}

bool frontends_find(const struct frontends *f, const struct frontend_key *key,
                    struct frontend_owner *out)
{
    const struct frontend *frontend = map_get(&f->frontends, key, sizeof *key);
    if (!frontend || list_empty(&frontend->candidates)) return false;
    const struct candidate *c =
        container_of(frontend->candidates.next, struct candidate, of_frontend);
    *out = (struct frontend_owner){c->ns, c->name, c->kind, c->plan};
    return true;
}

static const struct frontend_plan *plan_of(const struct frontend *frontend)
{
    if (!frontend || list_empty(&frontend->candidates)) return NULL;
    return container_of(frontend->candidates.next, struct candidate, of_frontend)->plan;
}

bool frontends_allow_endpoint(const struct frontends *f, const struct frontend_key *key,
                              const struct target *target)
{
    const struct frontend_plan *p = plan_of(map_get(&f->frontends, key, sizeof *key));
    /* If there are no endpoints at all, connections that still work are kept until a replacement exists. */
    if (!p || (!p->targets[PATH_INSIDE].count && !p->targets[PATH_OUTSIDE].count)) return true;
    return plan_has(p, target);
}

bool frontends_allow_affinity(const struct frontends *f, const struct frontend_key *key,
                              const struct target *target)
{
    const struct frontend *frontend = map_get(&f->frontends, key, sizeof *key);
    const struct frontend_plan *p = plan_of(frontend);
    return p && p->affinity_s && !frontend->forgets_clients && plan_has(p, target);
}

void frontends_clients_moved(struct frontends *f)
{
    struct frontend *frontend;
    for (size_t i = 0; f->some_forget && (frontend = map_next(&f->frontends, &i));)
        frontend->forgets_clients = false;
    f->some_forget = false;
}

#include "node/network/policies/isolation.h"

#include "base/mem.h"

/* --- policies --- */

static struct isolation_namespace *namespace_of(struct isolation *x, istr name)
{
    struct isolation_namespace *ns = map_get(&x->namespaces, &name, sizeof name);
    if (ns) return ns;
    ns = mem_new(struct isolation_namespace);
    ns->name = name;
    map_put(&x->namespaces, &ns->name, sizeof ns->name, ns);
    return ns;
}

static void namespace_remove(struct isolation_namespace *ns, const struct policy_spec *spec)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < ns->count; i++)
        if (ns->specs[i] != spec) ns->specs[kept++] = ns->specs[i];
    ns->count = kept;
}

static void chains_clear(struct isolation_namespace *ns)
{
    struct isolation_chain *c;
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        for (size_t i = 0; (c = map_next(&ns->chains[d], &i));) mem_free(c);
        map_free(&ns->chains[d]);
    }
    for (unsigned i = 0; i < ns->count; i++) ns->specs[i]->in_chain = false;
}

void isolation_put_policy(struct isolation *x, struct view_policy *p)
{
    struct isolation_namespace *ns = namespace_of(x, p->ns);
    struct policy_spec *old = p->user;
    if (old) namespace_remove(ns, old);
    p->user = p->gone ? NULL : policy_spec_new(istr_str(p->ns), doc_root(p->spec));
    if (p->user) {
        struct policy_spec *spec = p->user;
        spec->object = view_object_of(&p->entry);
        spec->number = ++x->last_policy;
        mem_grow(ns->specs, ns->count, ns->cap, 4); // NOLINT: an array of pointers
        ns->specs[ns->count++] = spec;
    }
    policy_spec_free(old);
    chains_clear(ns);
    x->outdated = true;
}

/* --- pods --- */

struct isolated_pod *isolation_put_pod(struct isolation *x, istr ns, struct str name,
                                       struct mp labels, const struct ip ips[2], bool announced)
{
    struct isolated_pod *p = map_get(&x->pods, &ips[0], sizeof ips[0]), *former = NULL;
    bool same = p && p->ns == ns && str_is(name, p->name);
    if (p && p->announced && !announced && !same) return NULL;
    if (p && (announced || !p->announced) && !ip_equal(p->ips[1], ips[1])) {
        former = map_del(&x->pods, &ips[0], sizeof ips[0]);
        p = NULL, same = false;
    }
    if (!p) {
        p = mem_new(struct isolated_pod);
        memcpy(p->ips, ips, sizeof p->ips);
        map_put(&x->pods, &p->ips[0], sizeof p->ips[0], p);
    }
    if (!same) {
        mem_free(p->name);
        p->name = mem_strndup(name.p, name.n);
        p->ns = ns;
    }
    p->announced |= announced;
    doc_unref(p->labels);
    p->labels = labels.type == MP_MAP ? doc_new(labels.raw.p, labels.raw.n) : doc_empty();
    x->outdated = true;
    return former;
}

struct isolated_pod *isolation_take_pod(struct isolation *x, struct ip ip, struct str name)
{
    struct isolated_pod *p = map_get(&x->pods, &ip, sizeof ip);
    if (!p || (name.n && (p->announced || !str_is(name, p->name)))) return NULL;
    return map_del(&x->pods, &ip, sizeof ip);
}

void isolated_pod_free(struct isolated_pod *p)
{
    if (!p) return;
    doc_unref(p->labels);
    mem_free(p->name);
    mem_free(p);
}

/* --- which policies select which pod --- */

static unsigned chain_of(struct isolation *x, struct isolation_namespace *ns,
                         enum policy_direction d, struct policy_spec **specs, unsigned count)
{
    size_t size = count * sizeof(struct policy_spec *);
    struct isolation_chain *c = count ? map_get(&ns->chains[d], specs, size) : NULL;
    if (c || !count) return c ? c->number : 0;
    c = mem_alloc(sizeof *c + size);
    c->number = ++x->last_chain;
    c->count = count;
    memcpy(c->specs, specs, size);
    map_put(&ns->chains[d], c->specs, size, c);
    for (unsigned i = 0; i < count; i++) specs[i]->in_chain = true;
    return c->number;
}

static void pod_update(struct isolation *x, struct isolated_pod *p)
{
    struct isolation_namespace *ns = map_get(&x->namespaces, &p->ns, sizeof p->ns);
    struct policy_spec **found = mem_alloc((ns ? ns->count + 1 : 1) * sizeof(struct policy_spec *));
    for (enum policy_direction d = 0; d < DIRECTIONS; d++) {
        unsigned count = 0;
        for (unsigned i = 0; ns && i < ns->count; i++)
            if (ns->specs[i]->isolates[d] &&
                selector_matches(ns->specs[i]->pods, doc_root(p->labels)))
                found[count++] = ns->specs[i];
        p->chains[d] = chain_of(x, ns, d, found, count);
    }
    mem_free(found);
}

void isolation_update(struct isolation *x)
{
    struct isolated_pod *p;
    for (size_t i = 0; x->outdated && (p = map_next(&x->pods, &i));) pod_update(x, p);
    x->outdated = false;
}

struct isolation_namespace *isolation_namespace_of(const struct isolation *x,
                                                   const struct isolated_pod *p)
{
    if (!p->chains[INGRESS] && !p->chains[EGRESS]) return NULL;
    return map_get(&x->namespaces, &p->ns, sizeof p->ns);
}

void isolation_free(struct isolation *x, struct view *view)
{
    struct isolated_pod *p;
    struct isolation_namespace *ns;
    struct view_policy *policy;
    for (size_t i = 0; (p = map_next(&x->pods, &i));) isolated_pod_free(p);
    for (size_t i = 0; (policy = view_next_policy(view, &i));) policy->user = NULL;
    for (size_t i = 0; (ns = map_next(&x->namespaces, &i));) {
        chains_clear(ns);
        /* This includes the specs of deleted policies whose deletion the view has not delivered yet. */
        for (unsigned k = 0; k < ns->count; k++) policy_spec_free(ns->specs[k]);
        mem_free(ns->specs);
        mem_free(ns);
    }
    map_free(&x->pods);
    map_free(&x->namespaces);
}

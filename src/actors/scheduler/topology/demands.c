#include "actors/scheduler/topology/demands.h"

/* Returns log2(n) in units of 1/16, interpolated linearly between powers of two. */
static int64_t log2_in_16ths(uint64_t n)
{
    unsigned whole = 63U - (unsigned)__builtin_clzll(n);
    return (int64_t)(16 * whole + ((n << 4 >> whole) & 15));
}

/* As in Kubernetes, each peer costs more when the topology key has many domains. Otherwise, spreading over a few zones
 * would outweigh spreading over thousands of nodes. */
static int64_t cost_of_peer(const struct term *t)
{
    return 2 * log2_in_16ths((uint64_t)t->counted->alive + 2);
}

/* Returns whether the pod matches its own required affinity and no peer is running yet. As in Kubernetes, peers are
 * looked up under the topology keys of all terms together, so a total of zero means that no peer runs on a node that
 * has any of those keys. */
static bool is_first(const struct demands *all)
{
    uint64_t pods = 0;
    bool self = false;
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->of[i].kind != RULE_AFFINITY) continue;
        pods += all->of[i].term->pods;
        self = all->of[i].self;
    }
    return self && !pods;
}

void demands_refresh(struct demands *all)
{
    bool first = is_first(all);
    for (uint32_t i = 0; i < all->count; i++) {
        struct demand *d = &all->of[i];
        d->first = first;
        if (!d->term->counted) continue;
        bool enough = d->term->counted->alive >= (uint32_t)d->domains_min;
        d->most = (int64_t)d->skew - d->self + (enough ? term_least(d->term) : 0);
        d->each = cost_of_peer(d->term);
    }
}

bool demands_need_peers(const struct demands *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->of[i].kind == RULE_AFFINITY || all->of[i].kind == RULE_SPREAD) return true;
    return false;
}

bool demand_allows(const struct demand *d, const struct domain_count *domain)
{
    switch (d->kind) {
    case RULE_AFFINITY:
        return domain && (domain->pods || d->first);
    case RULE_ANTI_AFFINITY:
        return !domain || !domain->pods;
    case RULE_REPELLED:
        return !domain || !domain->repelling;
    case RULE_SPREAD:
        return domain && domain->pods <= d->most;
    default:
        return true;
    }
}

int64_t demand_cost(const struct demand *d, const struct domain_count *domain)
{
    /* A node without the label costs more than any number of peers. */
    static const int64_t unlabeled = 1LL << 32;
    switch (d->kind) {
    case RULE_PREFERRED_AFFINITY:
        return domain ? -(int64_t)d->weight * domain->pods : 0;
    case RULE_PREFERRED_BY_OTHERS:
        return domain ? -domain->preference : 0;
    case RULE_PREFERRED_SPREAD:
        return domain ? d->each * domain->pods : unlabeled;
    default:
        return 0;
    }
}

const char *obstacle_text(enum obstacle o)
{
    static const char *const text[] = {
        [OBSTACLE_NO_LABEL] =
            "node(s) didn't match pod topology spread constraints (missing required label)",
        [OBSTACLE_SPREAD] = "node(s) didn't match pod topology spread constraints",
        [OBSTACLE_AFFINITY] = "node(s) didn't match pod affinity rules",
        [OBSTACLE_ANTI_AFFINITY] = "node(s) didn't match pod anti-affinity rules",
        [OBSTACLE_REPELLED] = "node(s) didn't satisfy existing pods anti-affinity rules",
    };
    return text[o];
}

static enum obstacle obstacle_of(const struct demand *d, bool labeled)
{
    if (d->kind == RULE_SPREAD) return labeled ? OBSTACLE_SPREAD : OBSTACLE_NO_LABEL;
    if (d->kind == RULE_AFFINITY) return OBSTACLE_AFFINITY;
    return d->kind == RULE_ANTI_AFFINITY ? OBSTACLE_ANTI_AFFINITY : OBSTACLE_REPELLED;
}

enum obstacle demands_obstacle(const struct demands *all, uint32_t node)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct domain_count *domain = demand_domain(&all->of[i], node);
        if (!demand_allows(&all->of[i], domain)) return obstacle_of(&all->of[i], domain != NULL);
    }
    return OBSTACLE_NONE;
}

int64_t demands_cost(const struct demands *all, uint32_t node)
{
    int64_t cost = 0;
    for (uint32_t i = 0; i < all->count; i++)
        cost += demand_cost(&all->of[i], demand_domain(&all->of[i], node));
    return cost;
}

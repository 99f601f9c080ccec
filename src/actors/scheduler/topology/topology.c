#include "actors/scheduler/topology/topology_internal.h"

#include "base/mem.h"
#include "base/work.h"

void topology_init(struct topology *t, struct node_table *nodes)
{
    *t = (struct topology){
        .nodes = nodes, .few_domains_max = FEW_DOMAINS_MAX, .steps_max = STEPS_MAX};
    list_init(&t->idle);
}

/* --- pods --- */

/* Adds (`sign` is 1) or subtracts (-1) all the node's pods that share one view. */
static void same_pods_count(struct topology *t, uint32_t node, struct same_pods *same, int sign)
{
    struct pods_change c = {node, sign * (int64_t)same->count, sign * (int64_t)same->leaving};
    if (!same->group) same->group = topology_group(t, same->view);
    rule_group_count(t, same->group, &c);
}

static void topology_count_node(struct topology *t, uint32_t node, int sign)
{
    struct node_row *row = &t->nodes->rows[node];
    for (uint32_t i = 0; i < row->same_count; i++) same_pods_count(t, node, &row->same[i], sign);
}

void topology_start(struct topology *t)
{
    t->active = true;
    t->at = t->nodes->sequence;
    for (uint32_t i = 0; i < t->nodes->count; i++) topology_count_node(t, i, 1);
}

bool topology_count(struct topology *t, uint32_t node, const struct pod_view *pod, int64_t pods,
                    int64_t leaving)
{
    if (!t->active) {
        if (pod->rules) topology_start(t);
        return false;
    }
    struct same_pods *same = node_row_same(&t->nodes->rows[node], pod);
    if (!same->group) same->group = topology_group(t, pod);
    return rule_group_count(t, same->group, &(struct pods_change){node, pods, leaving});
}

bool topology_may_unblock(const struct topology *t, const struct demands *d, uint64_t since)
{
    if (t->laid_out_at >= since) return true;
    for (uint32_t i = 0; i < d->count; i++) {
        const struct demand *one = &d->of[i];
        bool near = one->kind == RULE_AFFINITY, even = one->kind == RULE_SPREAD;
        bool away = one->kind == RULE_ANTI_AFFINITY || one->kind == RULE_REPELLED;
        if ((near || even) && one->term->rose >= since) return true;
        if ((away || even || (near && one->self)) && one->term->fell >= since) return true;
    }
    return false;
}

bool topology_affects_other_nodes(const struct topology *t, const struct demands *d, uint64_t since)
{
    if (t->laid_out_at >= since) return true;
    for (uint32_t i = 0; i < d->count; i++) {
        const struct term *term = d->of[i].term;
        bool alone = term->domains->alive == term->domains->members;
        bool own = alone && d->of[i].kind != RULE_SPREAD && d->of[i].kind != RULE_AFFINITY;
        if (!own && term->changed >= since) return true;
    }
    return false;
}

void topology_suppose(struct topology *t, uint32_t node, const struct pod_view *pod, int pods)
{
    struct same_pods *same = node_row_same(&t->nodes->rows[node], pod);
    bool leaves = (pods < 0 ? same->gone : same->gone - 1) < same->leaving;
    uint64_t at = t->at;
    t->at = 0;
    same->gone -= (uint32_t)pods;
    rule_group_count(t, same->group, &(struct pods_change){node, pods, leaves ? pods : 0});
    t->at = at;
}

/* --- nodes --- */

void topology_node_leaves(struct topology *t, uint32_t node)
{
    struct counted_nodes *r;
    struct domains *d;
    topology_count_node(t, node, -1);
    for (size_t i = 0; (r = map_next(&t->counted_nodes, &i));) counted_nodes_remove(r, node);
    for (size_t i = 0; (d = map_next(&t->domains, &i));) domains_remove(d, node);
}

void topology_node_joins(struct topology *t, uint32_t node)
{
    struct counted_nodes *r;
    struct domains *d;
    const struct object *object = t->nodes->rows[node].object;
    for (size_t i = 0; object && (d = map_next(&t->domains, &i));) domains_add(d, node, object);
    for (size_t i = 0; object && (r = map_next(&t->counted_nodes, &i));)
        counted_nodes_add(r, node, object);
    topology_count_node(t, node, 1);
    t->layout++;
    t->laid_out_at = t->at;
}

/* --- namespaces --- */

static void topology_count_namespace(struct topology *t, istr ns, int sign)
{
    for (uint32_t i = 0; i < t->nodes->count; i++) {
        struct node_row *row = &t->nodes->rows[i];
        work_add((1ULL + row->same_count) * WORK_STEP);
        for (uint32_t k = 0; k < row->same_count; k++)
            if (row->same[k].view->ns == ns) same_pods_count(t, i, &row->same[k], sign);
    }
}

static bool same_labels(const struct object *a, const struct object *b)
{
    struct mp one = a ? object_labels(a) : (struct mp){0};
    struct mp other = b ? object_labels(b) : (struct mp){0};
    return one.count == other.count && (!one.count || str_eq(one.raw, other.raw));
}

bool topology_namespace_changed(struct topology *t, istr name, struct object *after)
{
    size_t n = strlen(name) + 1;
    struct object *before = after ? map_put(&t->namespaces, name, n, object_ref(after))
                                  : map_del(&t->namespaces, name, n);
    bool same = same_labels(before, after);
    object_unref(before);
    if (same || !t->namespace_terms) return false;
    struct rule_group *g;
    topology_count_namespace(t, name, -1);
    for (size_t i = 0; (g = map_next(&t->groups, &i));) {
        if (g->ns != name) continue;
        rule_group_forget_terms(t, g);
        rule_group_find_terms(t, g);
    }
    topology_count_namespace(t, name, 1);
    t->rules_version++;
    t->laid_out_at = t->at = t->nodes->sequence;
    return true;
}

void topology_clear(struct topology *t)
{
    struct rule_group *g;
    struct object *o;
    for (size_t i = 0; (g = map_next(&t->groups, &i));) rule_group_free(t, g);
    for (size_t i = 0; (o = map_next(&t->namespaces, &i));) object_unref(o);
    map_free(&t->groups);
    map_free(&t->terms);
    map_free(&t->counted_nodes);
    map_free(&t->domains);
    map_free(&t->namespaces);
    spread_free(&t->labels);
    topology_init(t, t->nodes);
}

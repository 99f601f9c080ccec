/* Maintains the rule groups of a topology (topology.h): the terms that count each group's pods, and the demands of
 * those pods. */
#include "actors/scheduler/topology/topology_internal.h"

#include "base/mem.h"

#include <assert.h>

enum { IDLE_MAX = 1024 };

/* --- terms that count a group's pods --- */

struct term_search {
    struct rule_group *group;
    struct mp ns_labels;
};

static void on_selector(void *ctx, struct selector_index_entry *entry)
{
    const struct term_search *s = ctx;
    struct term *term = container_of(entry, struct term_entry, entry)->term;
    if (term_selects(term, s->group->ns, s->ns_labels, s->group->labels))
        rule_group_list_term(s->group, term);
}

void rule_group_find_terms(struct topology *t, struct rule_group *g)
{
    struct term_search s = {g, topology_namespace_labels(t, g->ns)};
    selector_index_each(&t->selectors, g->ns, g->labels, on_selector, &s);
    if (t->namespace_terms) selector_index_each(&t->selectors, NULL, g->labels, on_selector, &s);
}

/* --- creating and freeing groups --- */

/* Registers (`by` is 1) or unregisters (-1) the group with the terms of its rules that also constrain their peers. The
 * peers' demands depend on whether any such group exists. */
static void rule_group_announce_rules(struct topology *t, const struct rule_group *g, int by)
{
    for (uint32_t i = 0; g->rules && i < g->rules->count; i++) {
        const struct pod_rule *rule = &g->rules->rules[i];
        if (!rule_repels(rule) && !rule_attracts(rule)) continue;
        uint32_t *groups = rule_repels(rule) ? &g->own[i]->repelling : &g->own[i]->preference;
        *groups += (uint32_t)by;
        if (*groups == (by > 0)) t->rules_version++;
    }
}

static struct rule_group *rule_group_new(struct topology *t, const struct pod_view *pod)
{
    topology_drop_retired(t);
    struct rule_group *g = mem_new(struct rule_group);
    g->id = pod->rule_group;
    g->ns = pod->ns;
    if (pod->labels.raw.n) {
        g->label_bytes = mem_copy(pod->labels.raw.p, pod->labels.raw.n);
        g->labels = mp_whole(g->label_bytes, pod->labels.raw.n);
    }
    if (pod->rules) {
        g->rules = pod_rules_ref(pod->rules);
        g->own = mem_alloc(g->rules->count * sizeof(struct term *));
        for (uint32_t i = 0; i < g->rules->count; i++)
            g->own[i] = topology_term(t, pod, &g->rules->rules[i]);
        rule_group_announce_rules(t, g, 1);
    }
    rule_group_find_terms(t, g);
    rule_group_count_labels(t, g, 1);
    map_put(&t->groups, &g->id, sizeof g->id, g);
    list_push(t->idle.next, &g->idle); /* This inserts the group at the front of the list. */
    t->idle_count++;
    return g;
}

void rule_group_free(struct topology *t, struct rule_group *g)
{
    map_del(&t->groups, &g->id, sizeof g->id);
    if (!g->pods) t->idle_count--;
    list_remove(&g->idle);
    rule_group_count_labels(t, g, -1);
    rule_group_forget_terms(t, g);
    rule_group_announce_rules(t, g, -1);
    for (uint32_t i = 0; g->rules && i < g->rules->count; i++) topology_drop_term(t, g->own[i]);
    pod_rules_unref(g->rules);
    mem_free(g->own);
    mem_free(g->terms);
    mem_free(g->label_bytes);
    mem_free(g->demands);
    mem_free(g);
}

struct rule_group *topology_group(struct topology *t, const struct pod_view *pod)
{
    struct rule_group *g = map_get(&t->groups, &pod->rule_group, sizeof pod->rule_group);
    if (!g) {
        while (t->idle_count >= IDLE_MAX)
            rule_group_free(t, container_of(t->idle.prev, struct rule_group, idle));
        return rule_group_new(t, pod);
    }
    if (!g->pods) {
        list_remove(&g->idle);
        list_push(t->idle.next, &g->idle);
    }
    return g;
}

/* --- a group's pods --- */

static void rule_group_set_pods(struct topology *t, struct rule_group *g, uint32_t pods)
{
    bool was_idle = !g->pods, is_idle = !pods;
    g->pods = pods;
    if (was_idle == is_idle) return;
    list_remove(&g->idle);
    t->idle_count += is_idle ? 1U : -1U;
    if (is_idle) list_push(t->idle.next, &g->idle);
}

bool rule_group_count(struct topology *t, struct rule_group *g, const struct pods_change *c)
{
    struct term_change change = {.node = c->node, .at = t->at};
    bool helps = false;
    rule_group_drop_retired(t, g);
    for (uint32_t i = 0; i < g->term_count; i++) {
        /* Topology spread does not count pods that are being deleted. */
        change.pods = c->pods - (g->terms[i]->counted ? c->leaving : 0);
        if (change.pods) term_count(g->terms[i], &change);
        /* Fewer peers may unblock pods that found too many, and more peers may unblock pods that need them. */
        helps |= change.pods < 0 || (change.pods > 0 && g->terms[i]->wanted);
    }
    change.pods = 0;
    for (uint32_t i = 0; c->pods && g->rules && i < g->rules->count; i++) {
        const struct pod_rule *rule = &g->rules->rules[i];
        change.repelling = rule_repels(rule) ? c->pods : 0;
        change.preference = rule_attracts(rule) ? rule->weight * c->pods : 0;
        if (change.repelling || change.preference) term_count(g->own[i], &change);
    }
    assert(g->pods + c->pods >= 0);
    if (c->pods) rule_group_set_pods(t, g, (uint32_t)(g->pods + c->pods));
    return helps;
}

/* --- demands --- */

static bool rule_group_is_peer(const struct rule_group *g, const struct term *term)
{
    for (uint32_t i = 0; i < g->term_count; i++)
        if (g->terms[i] == term) return true;
    return false;
}

static int term_order(const void *a, const void *b)
{
    const struct demand *one = a, *other = b;
    if (one->kind != other->kind) return one->kind < other->kind ? -1 : 1;
    return memcmp(&one->term->id, &other->term->id, sizeof one->term->id);
}

/* Lists the demands from the group's own rules first, and then those that the rules of other pods impose on it. */
static void rule_group_list_demands(const struct rule_group *g, struct demands *d)
{
    for (uint32_t i = 0; g->rules && i < g->rules->count; i++) {
        const struct pod_rule *rule = &g->rules->rules[i];
        if (rule->kind == RULE_ATTRACTS) continue;
        d->of[d->count++] = (struct demand){.term = g->own[i],
                                            .kind = rule->kind,
                                            .weight = rule->weight,
                                            .skew = rule->skew,
                                            .domains_min = rule->domains_min,
                                            .self = rule_group_is_peer(g, g->own[i])};
    }
    uint32_t own = d->count;
    for (uint32_t i = 0; i < g->term_count; i++) {
        if (g->terms[i]->repelling)
            d->of[d->count++] = (struct demand){.term = g->terms[i], .kind = RULE_REPELLED};
        if (g->terms[i]->preference)
            d->of[d->count++] =
                (struct demand){.term = g->terms[i], .kind = RULE_PREFERRED_BY_OTHERS};
    }
    qsort(&d->of[own], d->count - own, sizeof d->of[0], term_order);
}

static struct digest demands_id(const struct demands *d)
{
    buf_auto struct buf b = BUF_INIT;
    for (uint32_t i = 0; i < d->count; i++) {
        const struct demand *one = &d->of[i];
        const int32_t numbers[] = {(int32_t)one->kind, one->weight, one->skew, one->domains_min,
                                   one->self};
        buf_append(&b, &one->term->id, sizeof one->term->id);
        buf_append(&b, numbers, sizeof numbers);
    }
    return digest_of(b.data, b.len);
}

struct demands *topology_demands(struct topology *t, const struct pod_view *pod)
{
    if (!t->active) {
        if (!pod->rules) return NULL;
        topology_start(t);
    }
    struct rule_group *g = topology_group(t, pod);
    if (!g->demands || g->demands_version != t->rules_version) {
        rule_group_drop_retired(t, g);
        uint32_t most = (g->rules ? g->rules->count : 0) + 2 * g->term_count;
        g->demands = mem_resize(g->demands, sizeof *g->demands + most * sizeof g->demands->of[0]);
        g->demands->count = 0;
        rule_group_list_demands(g, g->demands);
        g->demands->id = demands_id(g->demands);
        g->demands_version = t->rules_version;
    }
    if (!g->demands->count) return NULL;
    demands_refresh(g->demands);
    return g->demands;
}

#include "actors/scheduler/pods/device_index.h"

#include "base/mem.h"

/* These limits correspond to about 20 microseconds and 2 milliseconds. */
enum { SLOW_SEARCH_STEPS = 2000, SLOW_STEPS_MAX = 200000 };

struct slow_verdict {
    istr node;
    uint64_t version;
    struct device_outcome outcome;
    struct buf why;
};

struct wanted_claim *wanted_claim_find(const struct device_index *x, istr ns, struct str name)
{
    if (!x->claims.count) return NULL;
    buf_auto struct buf key = BUF_INIT;
    buf_append(&key, &ns, sizeof ns);
    buf_append(&key, name.p, name.n);
    return map_get(&x->claims, key.data, key.len);
}

struct wanted_claim *wanted_claim_get(struct device_index *x, istr ns, struct str name)
{
    struct wanted_claim *claim = wanted_claim_find(x, ns, name);
    if (!claim) {
        claim = mem_zalloc(sizeof *claim + sizeof ns + name.n);
        list_init(&claim->users);
        memcpy(claim->key, &ns, sizeof ns);
        claim->name = (struct str){memcpy(claim->key + sizeof ns, name.p, name.n), name.n};
        map_put(&x->claims, claim->key, sizeof ns + name.n, claim);
    }
    claim->refs++;
    return claim;
}

void wanted_claim_unref(struct device_index *x, struct wanted_claim *claim)
{
    if (--claim->refs) return;
    map_del(&x->claims, claim->key, sizeof(istr) + claim->name.n);
    mem_free(claim);
}

struct device_need *device_need_get(struct device_index *x, const struct mp *specs, uint32_t count)
{
    buf_auto struct buf all = BUF_INIT;
    for (uint32_t i = 0; i < count; i++) {
        buf_append(&all, &specs[i].raw.n, sizeof specs[i].raw.n);
        if (specs[i].raw.n) mp_put(&all, specs[i]);
    }
    struct digest id = digest_of(all.data, all.len);
    struct device_need *need = map_get(&x->needs, &id, sizeof id);
    if (!need) {
        need = mem_new(struct device_need);
        *need = (struct device_need){.id = id, .demand = device_demand_new(specs, count)};
        map_put(&x->needs, &need->id, sizeof id, need);
    }
    need->refs++;
    return need;
}

void device_need_unref(struct device_index *x, struct device_need *need)
{
    if (!need || --need->refs) return;
    struct slow_verdict *v;
    for (size_t i = 0; (v = map_next(&need->slow, &i));) {
        buf_free(&v->why);
        mem_free(v);
    }
    map_free(&need->slow);
    map_del(&x->needs, &need->id, sizeof need->id);
    device_demand_free(need->demand);
    mem_free(need);
}

static void device_need_remember(const struct device_index *x, struct device_need *need,
                                 struct device_node node, struct device_outcome outcome)
{
    struct slow_verdict *v = map_get(&need->slow, &node.name, sizeof node.name);
    if (!v) {
        v = mem_new(struct slow_verdict);
        v->node = node.name;
        map_put(&need->slow, &v->node, sizeof v->node, v);
    }
    v->version = node.version;
    v->outcome = outcome;
    buf_clear(&v->why);
    if (outcome.verdict != DEVICES_FIT) device_allocation_explain(x->inventory, &v->why);
}

static struct device_outcome device_node_defer(struct device_index *x, istr node, struct buf *why)
{
    buf_append(&x->deferred, &node, sizeof node);
    if (why) buf_puts(why, "the search has not finished");
    return (struct device_outcome){.verdict = DEVICES_UNFINISHED};
}

struct device_outcome device_need_check(struct device_index *x, struct device_need *need,
                                        struct device_node node, struct buf *why)
{
    const struct slow_verdict *known = map_get(&need->slow, &node.name, sizeof node.name);
    if (known && known->version == node.version) {
        if (why && known->why.len) buf_append(why, known->why.data, known->why.len);
        return known->outcome;
    }
    if (x->slow_steps > SLOW_STEPS_MAX) return device_node_defer(x, node.name, why);
    uint64_t before = device_inventory_steps(x->inventory);
    struct device_outcome outcome = device_allocate(x->inventory, need->demand, node.object);
    uint64_t steps = device_inventory_steps(x->inventory) - before;
    if (steps > SLOW_SEARCH_STEPS) x->slow_steps += steps;
    if (outcome.verdict == DEVICES_UNFINISHED) return device_node_defer(x, node.name, why);
    if (steps > SLOW_SEARCH_STEPS) device_need_remember(x, need, node, outcome);
    if (why && outcome.verdict != DEVICES_FIT) device_allocation_explain(x->inventory, why);
    return outcome;
}

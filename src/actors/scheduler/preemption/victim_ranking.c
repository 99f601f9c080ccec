#include "actors/scheduler/preemption/victim_ranking.h"

#include "actors/scheduler/nodes/fit.h"
#include "base/mem.h"

struct victim_ranking *victim_ranking_new(const struct victim_ranking_id *id)
{
    struct victim_ranking *c = mem_new(struct victim_ranking);
    c->id = *id;
    return c;
}

void victim_ranking_free(struct victim_ranking *c)
{
    mem_free(c->all);
    mem_free(c->winners);
    mem_free(c);
}

static uint32_t victim_ranking_cheaper(const struct victim_ranking *c, const struct node_table *t,
                                       uint32_t a, uint32_t b)
{
    int order = victims_compare(&c->all[a].cost, &c->all[b].cost);
    if (!order) order = node_table_before(t, a, b) ? -1 : 1;
    return order < 0 ? a : b;
}

/* Recomputes the victim cost of one node. Returns the amount of work done, in units of one node examined. */
static uint64_t victim_ranking_look(struct victim_ranking *c, const struct preemption_input *in,
                                    uint32_t node, const struct pod_view *pod,
                                    struct victims *scratch)
{
    const struct node_row *row = &in->nodes->rows[node];
    struct node_cost *one = &c->all[node];
    if (one->version != row->version) {
        one->version = row->version;
        one->allowed = fit_allowed(row, pod);
    }
    one->cost = (struct victims_cost){NO_ROOM, 0, 0};
    if (!one->allowed) return 1;
    one->cost = victims_choose(in, node, pod, scratch);
    return 1 + (scratch->count - scratch->first) / 8;
}

static uint64_t victim_ranking_build(struct victim_ranking *c, const struct preemption_input *in,
                                     const struct pod_view *pod, struct victims *scratch)
{
    uint64_t looked = 0;
    uint32_t count = in->nodes->count;
    if (count > c->cap) {
        c->cap = count + count / 2;
        c->all = mem_resize(c->all, c->cap * sizeof *c->all);
        c->winners = mem_resize(c->winners, 2 * c->cap * sizeof *c->winners);
    }
    for (; c->count < count; c->count++) c->all[c->count] = (struct node_cost){0};
    c->count = count;
    for (uint32_t i = 0; i < count; i++) {
        looked += victim_ranking_look(c, in, i, pod, scratch);
        c->winners[count + i] = i;
    }
    for (uint32_t i = count; i-- > 1;)
        c->winners[i] =
            victim_ranking_cheaper(c, in->nodes, c->winners[2 * i], c->winners[2 * i + 1]);
    return looked;
}

static void victim_ranking_update_winners(struct victim_ranking *c, const struct node_table *t,
                                          uint32_t node)
{
    for (uint32_t i = (c->count + node) / 2; i; i /= 2)
        c->winners[i] = victim_ranking_cheaper(c, t, c->winners[2 * i], c->winners[2 * i + 1]);
}

uint64_t victim_ranking_catch_up(struct victim_ranking *c, const struct preemption_input *in,
                                 const struct pod_view *pod, struct victims *scratch)
{
    const struct node_table *t = in->nodes;
    uint64_t behind = t->sequence - c->sequence, looked = 0;
    bool spilled =
        in->demands && topology_affects_other_nodes(in->topology, in->demands, c->sequence);
    if (c->count != t->count || behind >= NODE_LOG || behind > t->count || spilled) {
        c->sequence = t->sequence;
        return victim_ranking_build(c, in, pod, scratch);
    }
    for (; c->sequence < t->sequence; c->sequence++) {
        uint32_t node = t->changed[c->sequence & (NODE_LOG - 1)];
        /* A departing victim and the arriving pod change the same node, so consecutive changes to a node are evaluated
         * only once. */
        if (c->sequence + 1 < t->sequence && t->changed[(c->sequence + 1) & (NODE_LOG - 1)] == node)
            continue;
        looked += victim_ranking_look(c, in, node, pod, scratch);
        victim_ranking_update_winners(c, t, node);
    }
    return looked;
}

int64_t victim_ranking_best(const struct victim_ranking *c)
{
    if (!c->count) return -1;
    uint32_t best = c->winners[1];
    return c->all[best].cost.violations_and_highest == NO_ROOM ? -1 : (int64_t)best;
}

/* The order of preference among nodes, written directly from its definition in the manual. Tests compare the placer's
 * choices with it. */
#pragma once

#include "actors/scheduler/nodes/packing.h"
#include "actors/scheduler/ranking/shared_search.h"
#include "actors/scheduler_fixture.h"

static inline int64_t ref_share(__int128 used, __int128 all)
{
    return all <= 0 || used >= all ? 1024 : (int64_t)(used * 1024 / all);
}

/* Rounds to eight significant bits. */
static inline __int128 ref_rounded(int64_t size)
{
    __int128 unit = 1;
    while (size / unit >= 256) unit *= 2;
    return (size + unit / 2) / unit * unit;
}

static inline uint64_t ref_owner(const struct placer *p, const struct pod_view *pod)
{
    return pod->spreads || p->strategy == MOST_ALLOCATED ? 0 : pod->owner;
}

/* All criteria for a node, the most important first. Smaller is better. */
struct ref_rank {
    int64_t of[7];
};

static inline struct ref_rank ref_rank(const struct placer *p, const struct pod_view *pod,
                                       uint32_t row, int64_t cost)
{
    const struct node_row *r = &p->nodes.rows[row];
    uint32_t penalty = fit_penalty(r, pod);
    bool packs = p->strategy == MOST_ALLOCATED;
    uint64_t owner = ref_owner(p, pod);
    int64_t load = ref_share((__int128)r->pods + 1, r->pods_max);
    for (int i = 0; i < 2; i++) {
        load += ref_share(r->used.amount[i], r->allocatable.amount[i]);
        if (pod->requests.amount[i])
            load += ref_share(pod->requests.amount[i], ref_rounded(r->allocatable.amount[i]));
    }
    struct node_size size = node_size_of(r);
    if (packs) load = -load;
    if (size.accelerators) load += 2 * ref_share(size.free_accelerators, size.accelerators);
    return (struct ref_rank){{penalty / 4096, penalty % 4096 + cost, packing_rank(r, &size, pod),
                              spread_count(&p->spread, owner, row),
                              spread_in_zone(&p->spread, owner, r->zone), load,
                              packs ? -(int64_t)r->pods : r->pods}};
}

static inline bool ref_ranks_before(const struct placer *p, const struct ref_rank *a, uint32_t x,
                                    const struct ref_rank *b, uint32_t other)
{
    for (int i = 0; i < 7; i++)
        if (a->of[i] != b->of[i]) return a->of[i] < b->of[i];
    return node_table_before(&p->nodes, x, other);
}

/* Returns the choice of a search in the shared ranking that has no limit on its steps, whichever ranking the placer
 * would prefer. */
static inline int64_t shared_choice(struct placer *p, const struct pod_view *pod)
{
    struct nodes_and_pods world = {&p->nodes, &p->spread, p->strategy};
    struct demands *d = topology_demands(&p->topology, pod);
    struct node_search s = {.world = &world,
                            .demands = d,
                            .owner = ref_owner(p, pod),
                            .steps_max = UINT32_MAX,
                            .best = {.index = -1}};
    const struct shared_ranking *r;
    while (!(r = placer_shared_ranking(p, pod, d))) continue;
    assert_true(shared_search(r, pod, &s));
    return s.best.index;
}

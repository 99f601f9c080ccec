#include "actors/scheduler/nodes/packing.h"

enum { RANK_FIRST = 1 << 18, RANK_LEVEL_SHIFT = 16, RANK_IDLE = 1 << 15, RANK_FREE_SHIFT = 9 };

static uint32_t accelerators_wanted(const struct pod_view *pod)
{
    __int128 wanted = extended_accelerators(&pod->extended) + pod->claimed_devices;
    return wanted < ACCELERATORS_MAX ? (uint32_t)wanted : ACCELERATORS_MAX;
}

struct resource_row packing_needs(const struct node_size *size, const struct pod_view *pod,
                                  unsigned level)
{
    struct resource_row needs = pod->requests;
    uint32_t wanted = accelerators_wanted(pod);
    if (level == PACKING_LEVELS - 1 || size->free_accelerators <= wanted) return needs;
    for (unsigned i = RESOURCE_CPU; i <= RESOURCE_MEMORY; i++) {
        uint64_t request = (uint64_t)needs.amount[i];
        uint64_t each = (i == RESOURCE_CPU ? size->cpu : size->memory) / size->accelerators;
        /* An accelerator needs its share of the node less an allowance for DaemonSets, or only as much as this pod
         * shows to be enough. Other pods have to leave only half, so that replicas are still spread in a cluster whose
         * nodes all have accelerators. */
        each -= wanted ? each / 8 : each / 2;
        if (wanted && request / wanted < each) each = request / wanted;
        uint64_t total = request + (each >> level) * (size->free_accelerators - wanted);
        if (request) needs.amount[i] = total < INT64_MAX ? (int64_t)total : INT64_MAX;
    }
    return needs;
}

/* Returns the position of a rounded count among all such counts. */
static uint32_t count_position(uint32_t count)
{
    uint32_t position = 0;
    for (; count >> ACCELERATOR_BITS; count /= 2) position += 1 << (ACCELERATOR_BITS - 1);
    return position + count;
}

uint32_t packing_rank_at(const struct node_size *size, const struct pod_view *pod, unsigned level)
{
    uint32_t rank = RANK_FIRST | level << RANK_LEVEL_SHIFT;
    if (!accelerators_wanted(pod)) return rank;
    if (size->free_accelerators == size->accelerators) rank |= RANK_IDLE;
    return rank | count_position(size->free_accelerators) << RANK_FREE_SHIFT;
}

static bool row_has_left(const struct node_row *row, struct resource_row needs)
{
    for (unsigned i = RESOURCE_CPU; i <= RESOURCE_MEMORY; i++)
        if (needs.amount[i] && row->used.amount[i] + needs.amount[i] > row->allocatable.amount[i])
            return false;
    return true;
}

uint32_t packing_rank(const struct node_row *row, const struct node_size *size,
                      const struct pod_view *pod)
{
    if (!size->accelerators) return 0;
    unsigned level = 0;
    while (level < PACKING_LEVELS - 1 && !row_has_left(row, packing_needs(size, pod, level)))
        level++;
    return packing_rank_at(size, pod, level);
}

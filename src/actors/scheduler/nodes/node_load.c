#include "actors/scheduler/nodes/node_load.h"

enum { SIZE_BITS = 8, LOAD_SHARE_SHIFT = 16, LOAD_PODS_MAX = 0xffff, SHARE_WHOLE = 1024 };

static uint64_t size_round(int64_t amount)
{
    if (amount < 1 << SIZE_BITS) return (uint64_t)amount;
    unsigned dropped = (unsigned)(64 - __builtin_clzll((uint64_t)amount)) - SIZE_BITS;
    return ((uint64_t)amount + (1ULL << (dropped - 1))) >> dropped << dropped;
}

static uint32_t accelerators_round(__int128 count)
{
    uint32_t n = count < 0 ? 0 : count < ACCELERATORS_MAX ? (uint32_t)count : ACCELERATORS_MAX;
    unsigned dropped = 0;
    while (n >> dropped >> ACCELERATOR_BITS) dropped++;
    return n >> dropped << dropped;
}

struct node_size node_size_of(const struct node_row *row)
{
    struct node_size size = {.cpu = size_round(row->allocatable.amount[RESOURCE_CPU]),
                             .memory = size_round(row->allocatable.amount[RESOURCE_MEMORY])};
    __int128 offered = extended_accelerators(&row->extended_allocatable);
    if (!offered && !row->devices.accelerators) return size;
    __int128 all = offered + row->devices.accelerators;
    __int128 free = offered + row->devices.free_accelerators;
    /* What the node does not offer comes from claims, whose devices are counted already. */
    const struct extended *used = &row->extended_used;
    for (uint32_t i = 0; i < used->count && used->at[i].id < EXTENDED_ORDINARY; i++)
        if (extended_find(&row->extended_allocatable, used->at[i].id) >= 0)
            free -= used->at[i].amount;
    size.accelerators = accelerators_round(all);
    /* The rounding must not make a node seem idle. */
    size.free_accelerators =
        accelerators_round(free < all && free >= size.accelerators ? size.accelerators - 1 : free);
    return size;
}

/* Returns the fraction of a resource that is in use, in units of 1/SHARE_WHOLE. */
static int32_t share_used(__int128 used, uint64_t whole)
{
    if (!whole || used >= whole) return SHARE_WHOLE;
    uint64_t part = (uint64_t)used;
    unsigned wide = (unsigned)(64 - __builtin_clzll(whole));
    if (wide > 53) {
        part >>= wide - 53;
        whole >>= wide - 53;
    }
    return (int32_t)(part * SHARE_WHOLE / whole);
}

int32_t load_of_node(const struct node_row *row)
{
    int32_t shares = share_used((__int128)row->pods + 1, row->pods_max);
    for (unsigned i = RESOURCE_CPU; i <= RESOURCE_MEMORY; i++)
        shares += share_used(row->used.amount[i], (uint64_t)row->allocatable.amount[i]);
    return shares << LOAD_SHARE_SHIFT |
           (int32_t)(row->pods > LOAD_PODS_MAX ? LOAD_PODS_MAX : row->pods);
}

int32_t load_of_requests(const struct node_size *size, const struct pod_view *pod)
{
    int64_t cpu = pod->requests.amount[RESOURCE_CPU],
            memory = pod->requests.amount[RESOURCE_MEMORY];
    int32_t shares =
        (cpu ? share_used(cpu, size->cpu) : 0) + (memory ? share_used(memory, size->memory) : 0);
    return shares << LOAD_SHARE_SHIFT;
}

int32_t load_of_accelerators(const struct node_size *size)
{
    if (!size->free_accelerators) return 0;
    return 2 * share_used(size->free_accelerators, size->accelerators) << LOAD_SHARE_SHIFT;
}

/* kube-scheduler gives 100 for the difference between no CPU and memory in use, and all of both. */
int32_t load_of_score(int64_t score)
{
    return (int32_t)(score * 2 * SHARE_WHOLE / 100) << LOAD_SHARE_SHIFT;
}

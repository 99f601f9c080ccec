#include "actors/scheduler/nodes/free_space.h"

#include "actors/scheduler/nodes/fit.h"

/* A combined lane holds the memory that is usable by pods with one ratio of memory to CPU: the smaller of the free
 * memory and the free CPU times that ratio. The first ratio is 2^18 bytes per millicore, which is about 256 MiB per
 * CPU, and each further lane doubles it. */
enum { FRACTION_BITS = 9, FIRST_RATIO_BITS = 18 };

/* Returns 0 for no amount, and otherwise approximately 1 + log2(amount) as a fixed-point number. */
int16_t space_log(int64_t amount)
{
    if (amount <= 0) return 0;
    unsigned zeros = (unsigned)__builtin_clzll((uint64_t)amount);
    uint64_t fraction = (uint64_t)amount << zeros << 1 >> (64 - FRACTION_BITS);
    uint64_t log = (64 - zeros) << FRACTION_BITS | fraction;
    return (int16_t)(log < INT16_MAX ? log : INT16_MAX - 1); /* space_enough_for adds 1. */
}

/* Marks the pod slot and the devices as free or needed, and fills the combined lanes. */
static void space_combine(struct space *s, uint32_t devices)
{
    s->lane[SPACE_POD_SLOT] = (int16_t)(devices < INT16_MAX ? 1 + devices : INT16_MAX);
    for (int i = SPACE_COMBINED; i < SPACE_LANES; i++) {
        int cpu =
            s->lane[RESOURCE_CPU] + ((FIRST_RATIO_BITS + i - SPACE_COMBINED) << FRACTION_BITS);
        int memory = s->lane[RESOURCE_MEMORY] ? s->lane[RESOURCE_MEMORY] : 1;
        s->lane[i] = (int16_t)(cpu < memory ? cpu : memory);
    }
}

struct space space_free_on(const struct node_row *row)
{
    struct space s = {0};
    for (unsigned i = 0; i < RESOURCE_FIXED; i++)
        if (row->used.amount[i] < row->allocatable.amount[i])
            s.lane[i] = space_log(row->allocatable.amount[i] - (int64_t)row->used.amount[i]);
    for (uint32_t i = 0; i < row->extended_allocatable.count && i < SPACE_EXTENDED; i++) {
        __int128 left = fit_extended_left(row, row->extended_allocatable.at[i].id);
        if (left > 0) s.lane[RESOURCE_FIXED + i] = space_log((int64_t)left);
    }
    if (row->pods < row->pods_max) space_combine(&s, row->devices.available);
    return s;
}

struct space space_needed_by(const struct pod_view *pod, const struct resource_row *amounts)
{
    struct space s = {0};
    for (unsigned i = 0; i < RESOURCE_FIXED; i++) s.lane[i] = space_log(amounts->amount[i]);
    space_combine(&s, pod->local_devices);
    return s;
}

int space_lane_of(const struct node_row *row, uint64_t id)
{
    int i = extended_find(&row->extended_allocatable, id);
    return i < 0 ? SPACE_NOT_OFFERED : i < SPACE_EXTENDED ? RESOURCE_FIXED + i : SPACE_NO_LANE;
}

bool space_need_extended(struct space *needed, const struct pod_view *pod,
                         const struct node_row *row)
{
    memset(&needed->lane[RESOURCE_FIXED], 0, SPACE_EXTENDED * sizeof needed->lane[0]);
    for (uint32_t i = 0; i < pod->extended.count; i++) {
        int lane = space_lane_of(row, pod->extended.at[i].id);
        if (lane == SPACE_NOT_OFFERED && !pod->extended.at[i].has_class) return false;
        if (lane >= 0) needed->lane[lane] = space_log((int64_t)pod->extended.at[i].amount);
    }
    return true;
}

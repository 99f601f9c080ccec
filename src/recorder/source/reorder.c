#include "recorder/source/reorder.h"

#include "base/mem.h"

void reorder_add(struct reorder_queue *q, struct reorder_item item)
{
    mem_grow(q->items, q->count, q->cap, 64);
    item.sequence = q->sequence++;
    q->items[q->count++] = item;
    q->bytes += sizeof item + item.seen.object->len;
}

static int reorder_by_version(const void *left, const void *right)
{
    const struct reorder_item *a = left, *b = right;
    if (a->is_apart != b->is_apart) return a->is_apart - b->is_apart;
    if (a->order != b->order) return a->order < b->order ? -1 : 1;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

static int reorder_by_time(const void *left, const void *right)
{
    const struct reorder_item *a = left, *b = right;
    if (a->seen.time_ms == b->seen.time_ms) return reorder_by_version(a, b);
    return a->seen.time_ms < b->seen.time_ms ? -1 : 1;
}

/* A change happened before any later version arrived, and after all earlier versions. */
static void reorder_adjust_times(struct reorder_item *items, size_t count)
{
    int64_t latest_ms[2] = {INT64_MAX, INT64_MAX}, earliest_ms[2] = {0, 0};
    for (size_t i = count; i--;) {
        int64_t *latest = &latest_ms[items[i].is_apart];
        if (items[i].arrived_ms < *latest) *latest = items[i].arrived_ms;
        if (items[i].seen.time_ms > *latest) items[i].seen.time_ms = *latest;
    }
    for (size_t i = 0; i < count; i++) {
        int64_t *earliest = &earliest_ms[items[i].is_apart];
        if (items[i].seen.time_ms > *earliest) *earliest = items[i].seen.time_ms;
        items[i].seen.time_ms = *earliest;
    }
}

struct reorder_item *reorder_take(struct reorder_queue *q, int64_t until_ms, size_t *count)
{
    uint64_t end[2] = {0, 0};
    size_t kept = 0;
    *count = 0;
    if (!q->count || q->items[0].arrived_ms > until_ms) return NULL;
    for (const struct reorder_item *i = q->items; i < q->items + q->count; i++)
        if (i->arrived_ms <= until_ms && i->order >= end[i->is_apart])
            end[i->is_apart] = i->order + 1;
    struct reorder_item *taken = mem_alloc(q->count * sizeof *taken);
    for (const struct reorder_item *i = q->items; i < q->items + q->count; i++) {
        if (i->order >= end[i->is_apart]) {
            q->items[kept++] = *i;
            continue;
        }
        taken[(*count)++] = *i;
        q->bytes -= sizeof *i + i->seen.object->len;
    }
    q->count = kept;
    qsort(taken, *count, sizeof *taken, reorder_by_version);
    reorder_adjust_times(taken, *count);
    qsort(taken, *count, sizeof *taken, reorder_by_time);
    return taken;
}

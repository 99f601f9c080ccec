#include "bench/arrivals/timeline.h"

#include "base/mem.h"

static void timeline_add(struct timeline *t, struct timeline_change change)
{
    if (change.at_s == ARRIVAL_NEVER) return;
    mem_grow(t->changes, t->count, t->cap, 256);
    change.order = t->count;
    t->changes[t->count++] = change;
    t->end_s = fmax(t->end_s, change.at_s);
}

/* Adds a pod's time in the queue and then on a node. After an eviction, it queues from the time of that eviction. */
static void timeline_add_stay(struct timeline *t, uint32_t pod, struct arrival_stay stay)
{
    struct pod_result *r = &t->pods[pod];
    r->queued_s = r->evictions ? r->end_s : t->arrivals->pods[pod].created_s;
    r->stay = stay;
    r->end_s = arrival_stay_end_s(t->arrivals, pod, stay);
    r->wait_s += stay.from_s - r->queued_s;
    struct timeline_change c = {
        .at_s = r->queued_s, .pod = pod, .node = ARRIVAL_NO_NODE, .pending = 1};
    timeline_add(t, c);
    c.pending = -1;
    if (stay.from_s != ARRIVAL_NEVER) {
        r->evictions += stay.until_s != ARRIVAL_NEVER;
        c.at_s = stay.from_s;
        c.node = stay.node;
        c.running = 1;
        c.is_brief = stay.from_s == r->end_s;
        timeline_add(t, c);
        c.pending = 0;
        c.running = -1;
    }
    c.at_s = r->end_s;
    timeline_add(t, c);
}

static int change_compare(const void *left, const void *right)
{
    const struct timeline_change *a = left, *b = right;
    if (a->at_s != b->at_s) return a->at_s < b->at_s ? -1 : 1;
    if ((a->running > 0) != (b->running > 0)) return a->running > 0 ? 1 : -1;
    return a->order < b->order ? -1 : a->order > b->order;
}

struct timeline timeline_of(const struct arrivals *a, const struct arrival_outcome *outcome)
{
    struct timeline t = {
        .arrivals = a, .pods = mem_zalloc((a->pod_count + 1) * sizeof *t.pods), .end_s = a->end_s};
    for (size_t i = 0; outcome && i < outcome->eviction_count; i++)
        timeline_add_stay(&t, outcome->evictions[i].pod, outcome->evictions[i].stay);
    for (const struct arrival_event *e = a->events; e < a->events + a->event_count; e++) {
        if (e->type == ARRIVAL_NODE)
            timeline_add(
                &t, (struct timeline_change){.at_s = e->at_s, .node = e->index, .state = e->state});
        if (e->type != ARRIVAL_CREATE) continue;
        t.pods[e->index].exists = true;
        timeline_add_stay(&t, e->index,
                          outcome ? outcome->stays[e->index] : a->pods[e->index].recorded);
    }
    if (t.count) qsort(t.changes, t.count, sizeof *t.changes, change_compare);
    return t;
}

void timeline_free(struct timeline *t)
{
    mem_free(t->pods);
    mem_free(t->changes);
    *t = (struct timeline){0};
}

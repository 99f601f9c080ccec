/* Builds the second half of the FailedScheduling message, which explains why preemption does not help either. */
#include "actors/scheduler/pods/volumes.h"
#include "actors/scheduler/preemption/preemption.h"
#include "actors/scheduler/ranking/reasons.h"
#include "base/mem.h"

static const char NO_HELP[] = "Preemption is not helpful for scheduling";

/* Returns whether the pod would not fit even if the node were empty. */
static bool node_is_too_small(const struct node_table *t, const struct node_row *row,
                              const struct pod_view *pod)
{
    bool small = pod->unplaced.p || !row->pods_max;
    for (unsigned i = 0; i < t->names.count; i++)
        small |= pod->requests.amount[i] > row->allocatable.amount[i];
    return small;
}

/* Adds the reasons why the pod would still not fit on the node after all possible victims were evicted. */
static void reasons_of_rest(struct reasons *r, struct preemption *e, uint32_t node,
                            const struct pod_view *pod)
{
    const struct node_table *t = &e->placer->nodes;
    const struct node_residents on = residents_on(&e->residents, node);
    struct node_row rest = t->rows[node];
    uint32_t first = residents_below(&e->residents, node, pod->priority);
    for (uint32_t i = first; i < on.count; i++) {
        if (on.at[i].state == RESIDENT_UNEVICTABLE) continue;
        rest.pods--;
        for (unsigned k = 0; k < t->names.count; k++)
            rest.used.amount[k] -= on.at[i].pod->requests.amount[k];
    }
    bool full = rest.pods >= rest.pods_max;
    if (full) reasons_add(r, "Too many pods");
    for (unsigned i = 0; i < t->names.count; i++) {
        if (!fit_short_of(&rest, pod, i)) continue;
        reasons_add(r, "Insufficient %s", t->names.name[i]);
        full = true;
    }
    if (full) return;
    struct preemption_input in = preemption_input_for(e, pod);
    enum obstacle o = victims_obstacle(&in, node, first);
    reasons_add(r, "%s",
                o ? obstacle_text(o)
                  : "node(s) didn't have free ports for the requested pod ports");
}

static void reasons_of_node(struct reasons *r, struct preemption *e, uint32_t node,
                            const struct pod_view *pod)
{
    const struct node_table *t = &e->placer->nodes;
    const struct node_residents on = residents_on(&e->residents, node);
    const struct demands *d = topology_demands(&e->placer->topology, pod);
    if ((pod->volumes && pod->volumes->problem) || !fit_allowed(&t->rows[node], pod) ||
        node_is_too_small(t, &t->rows[node], pod) ||
        (d && obstacle_survives_eviction(demands_obstacle(d, node))))
        reasons_add(r, "%s", NO_HELP);
    else if (residents_below(&e->residents, node, pod->priority) == on.count)
        reasons_add(r, "No preemption victims found for incoming pod");
    else
        reasons_of_rest(r, e, node, pod);
    e->placer->work += 1 + on.count;
}

void preemption_explain(struct preemption *e, const struct pod_view *pod, struct buf *out)
{
    const struct node_table *t = &e->placer->nodes;
    if (!t->present) return;
    if (!pod->preempts) {
        buf_puts(out, " preemption: not eligible due to preemptionPolicy=Never.");
        return;
    }
    struct reasons *r = mem_new(struct reasons);
    int64_t only = pod->only_node ? node_table_index(t, pod->only_node) : -1;
    bool exists = only >= 0 && t->rows[only].object;
    if (exists) reasons_of_node(r, e, (uint32_t)only, pod);
    if (pod->only_node && t->present > exists) reasons_add_nodes(r, t->present - exists, NO_HELP);
    for (uint32_t i = 0; !pod->only_node && i < t->count; i++)
        if (t->rows[i].object) reasons_of_node(r, e, i, pod);
    buf_puts(out, " preemption: ");
    reasons_put(r, t->present, out);
    mem_free(r);
}

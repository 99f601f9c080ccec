#include "actors/scheduler/ranking/shortages.h"

#include "actors/scheduler/nodes/fit.h"

bool shortages_add_node(struct shortages *s, const struct node_row *row, const struct pod_view *pod)
{
    bool any = row->pods >= row->pods_max;
    s->nodes[SPACE_POD_SLOT] += any;
    for (unsigned i = 0; i < RESOURCE_MAX; i++) {
        if (!fit_short_of(row, pod, i)) continue;
        s->nodes[i]++;
        any = true;
    }
    return any;
}

struct shortage_walk {
    struct shortage_count *count;
    struct space needed, enough;
    uint8_t
        lanes[SPACE_POD_SLOT + 1]; /* The lanes of the pod slot and of the requested resources. */
    unsigned lane_count;
    uint32_t with_space;
};

/* Returns one bit for each lane that all nodes within these bounds lack, or -1 if only some of them may lack one. */
static int32_t lanes_lacking(const struct shortage_walk *w, const struct space *least,
                             const struct space *most)
{
    int32_t lacking = 0;
    for (unsigned k = 0; k < w->lane_count; k++) {
        unsigned i = w->lanes[k];
        if (most->lane[i] < w->needed.lane[i])
            lacking |= 1 << i;
        else if (least->lane[i] < w->enough.lane[i])
            return -1;
    }
    return lacking;
}

static void shortage_walk_add(struct shortage_walk *w, int32_t lacking, uint32_t nodes)
{
    if (!lacking) w->with_space += nodes;
    for (; lacking; lacking &= lacking - 1)
        w->count->shortages->nodes[__builtin_ctz((unsigned)lacking)] += nodes;
}

static void shortage_walk_node(struct shortage_walk *w, uint32_t node)
{
    const struct shortage_count *c = w->count;
    const struct space *own = &c->ranking->items[node].own;
    int32_t lacking = lanes_lacking(w, own, own);
    if (lacking > 0) {
        shortage_walk_add(w, lacking, 1);
    } else if (!lacking ||
               !shortages_add_node(c->shortages, &c->ranking->nodes->rows[node], c->pod)) {
        w->with_space++;
        if (c->visit) c->visit(c->ctx, node);
    }
}

static void shortage_walk_tree(struct shortage_walk *w, uint32_t node)
{
    for (; node != NO_NODE; node = w->count->ranking->items[node].right) {
        const struct load_item *item = &w->count->ranking->items[node];
        int32_t lacking = lanes_lacking(w, &item->least, &item->most);
        w->count->checks++;
        if (lacking > 0 || (!lacking && !w->count->visit)) {
            shortage_walk_add(w, lacking, item->count);
            return;
        }
        shortage_walk_node(w, node);
        shortage_walk_tree(w, item->left);
    }
}

uint32_t shortages_add_class(struct shortage_count *c, const struct node_class *class)
{
    struct shortage_walk w = {
        .count = c, .needed = space_needed_by(c->pod), .enough = space_enough_for(c->pod)};
    for (unsigned i = 0; i <= SPACE_POD_SLOT; i++)
        if (w.needed.lane[i]) w.lanes[w.lane_count++] = (uint8_t)i;
    list_each(it, &class->buckets)
        shortage_walk_tree(&w, container_of(it, struct node_bucket, link)->root);
    return w.with_space;
}

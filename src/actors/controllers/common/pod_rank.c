#include "actors/controllers/common/pod_rank.h"

#include "actors/controllers/common/pods.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/work.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

struct ranked {
    struct object *pod;
    bool assigned, ready;
    int phase; /* 0 for Pending, 1 for Unknown and 2 for Running. */
    int32_t cost;
    uint32_t neighbours; /* The number of ranked pods on this pod's node. */
    int64_t ready_us, restarts;
};

static int by_size(int64_t a, int64_t b)
{
    return a < b ? -1 : a > b;
}

/* Returns a negative value if the left pod should be deleted before the right one. */
static int ranked_compare(const void *left, const void *right)
{
    const struct ranked *a = left, *b = right;
    work_add(2 * WORK_STEP);
    int order = by_size(a->assigned, b->assigned);
    if (!order) order = by_size(a->phase, b->phase);
    if (!order) order = by_size(a->ready, b->ready);
    if (!order) order = by_size(a->cost, b->cost);
    if (!order) order = by_size(b->neighbours, a->neighbours);
    if (!order) order = by_size(b->ready_us, a->ready_us);
    if (!order) order = by_size(b->restarts, a->restarts);
    if (!order) order = by_size(b->pod->id->created_s, a->pod->id->created_s);
    if (!order) order = a->pod->id->created_revision < b->pod->id->created_revision ? 1 : -1;
    return a->pod == b->pod ? 0 : order;
}

static int phase_rank(struct str phase)
{
    return str_is(phase, "Running") ? 2 : str_is(phase, "Unknown") ? 1 : 0;
}

static int64_t most_restarts(const struct object *pod, const char *list, struct mp sidecars)
{
    int64_t most = 0;
    mp_each(it, status_path(pod->status, list)) {
        int64_t n = mp_i64(mp_get(it.value, "restartCount"), 0);
        bool counts = sidecars.type == MP_END;
        for (struct mp_iter c = mp_items(sidecars); !counts && mp_iter_next(&c);)
            counts = container_is_sidecar(c.value) &&
                     mp_same(mp_get(c.value, "name"), mp_get(it.value, "name"));
        if (counts && n > most) most = n;
    }
    return most;
}

/* Returns a sort key for the pod's restarts. Sidecar restarts only break ties between pods whose regular containers
 * have restarted equally often. */
static int64_t restarts_of(const struct object *pod)
{
    struct mp init = doc_path(pod->body, "spec.initContainers");
    int64_t own = most_restarts(pod, "containerStatuses", (struct mp){0}) << 31;
    return init.count ? own + most_restarts(pod, "initContainerStatuses", init) : own;
}

static int32_t deletion_cost(const struct object *pod)
{
    int64_t cost;
    struct mp text = mp_get(doc_path(pod->body, "metadata.annotations"),
                            "controller.kubernetes.io/pod-deletion-cost");
    bool is_valid = str_to_i64(mp_str(text), &cost) && cost >= INT32_MIN && cost <= INT32_MAX;
    return is_valid ? (int32_t)cost : 0;
}

static struct ranked ranked_of(struct object *pod)
{
    struct ranked r = {.pod = pod, .assigned = pod->node != NULL, .cost = deletion_cost(pod)};
    struct mp ready = status_condition(pod->status, "Ready");
    r.ready = mp_is(mp_get(ready, "status"), "True");
    if (r.ready &&
        !time_parse(mp_str(status_value(pod->status, mp_get(ready, "lastTransitionTime"))),
                    &r.ready_us))
        r.ready_us = INT64_MAX; /* A pod without that time counts as the last to become ready. */
    r.phase = phase_rank(pod_phase(pod));
    r.restarts = restarts_of(pod);
    return r;
}

/* The first pass counts the pods on each node, and the second pass stores those counts in the pods' entries. */
static void count_neighbours(struct ranked *all, size_t n)
{
    struct map by_node = {0};
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < n; i++) {
            istr *node = &all[i].pod->node;
            if (!*node) continue;
            uintptr_t count = (uintptr_t)map_get(&by_node, node, sizeof *node);
            if (pass)
                all[i].neighbours = (uint32_t)count;
            else
                map_put(&by_node, node, sizeof *node,
                        (void *)(count + 1)); // NOLINT(performance-no-int-to-ptr)
        }
    }
    map_free(&by_node);
}

void pods_rank(struct object **pods, size_t count)
{
    mem_auto struct ranked *all = mem_alloc((count + 1) * sizeof *all);
    for (size_t i = 0; i < count; i++) all[i] = ranked_of(pods[i]);
    count_neighbours(all, count);
    qsort(all, count, sizeof *all, ranked_compare);
    for (size_t i = 0; i < count; i++) pods[i] = all[i].pod;
}

/* --- the incremental ranking --- */

/* The pods on one node, or those without a node. Their number is part of the rank of each, but does not affect their
 * order among themselves. A pod that comes or goes therefore moves only this entry. */
struct ranked_node {
    struct tree_node link;
    istr name;
    uint32_t count;
    struct tree pods;    /* The pods that have not been taken. */
    struct ranked first; /* The complete rank of the first of them. */
};

struct ranked_pod {
    struct tree_node link;
    struct ranked rank; /* The rank without the number of pods on the node. */
    struct ranked_node *node;
    bool is_taken;
};

static int compare_with_pod(const void *key, const struct tree_node *link)
{
    return ranked_compare(key, &container_of(link, struct ranked_pod, link)->rank);
}

static int compare_with_node(const void *key, const struct tree_node *link)
{
    return ranked_compare(key, &container_of(link, struct ranked_node, link)->first);
}

static void rank_insert(struct tree *t, const struct ranked *rank, struct tree_node *link)
{
    tree_insert(t, rank, link, (uint32_t)hash_bytes(&rank->pod->id->uid, sizeof(struct uid)));
}

/* Moves the node to its new place after its pods have changed, or frees it if it has none. */
static void node_reorder(struct pod_ranking *r, struct ranked_node *n)
{
    if (n->first.pod) tree_remove(&r->order, &n->link);
    n->first.pod = NULL;
    if (n->pods.count) {
        n->first = container_of(tree_first(&n->pods), struct ranked_pod, link)->rank;
        n->first.neighbours = n->count;
        r->order.compare = compare_with_node;
        rank_insert(&r->order, &n->first, &n->link);
    } else if (!n->count) {
        mem_free(map_del(&r->nodes, &n->name, sizeof n->name));
    }
}

static void node_drop_pod(struct pod_ranking *r, struct ranked_pod *p)
{
    if (!p->is_taken) tree_remove(&p->node->pods, &p->link);
    p->node->count--;
    node_reorder(r, p->node);
}

void pod_ranking_put(struct pod_ranking *r, struct object *pod)
{
    struct ranked_pod *p = map_get(&r->pods, &pod->id->uid, sizeof pod->id->uid);
    if (p) {
        node_drop_pod(r, p);
    } else {
        p = mem_new(struct ranked_pod);
        map_put(&r->pods, &pod->id->uid, sizeof pod->id->uid, p);
    }
    p->rank = ranked_of(pod);
    p->node = map_get(&r->nodes, &pod->node, sizeof pod->node);
    if (!p->node) {
        p->node = mem_new(struct ranked_node);
        p->node->name = pod->node;
        p->node->pods.compare = compare_with_pod;
        map_put(&r->nodes, &p->node->name, sizeof p->node->name, p->node);
    }
    if (!p->is_taken) rank_insert(&p->node->pods, &p->rank, &p->link);
    p->node->count++;
    node_reorder(r, p->node);
}

void pod_ranking_remove(struct pod_ranking *r, const struct object *pod)
{
    struct ranked_pod *p = map_del(&r->pods, &pod->id->uid, sizeof pod->id->uid);
    if (!p) return;
    node_drop_pod(r, p);
    r->taken -= p->is_taken;
    mem_free(p);
}

struct object *pod_ranking_take(struct pod_ranking *r)
{
    if (!r->order.count) return NULL;
    struct ranked_node *n = container_of(tree_first(&r->order), struct ranked_node, link);
    struct ranked_pod *p = container_of(tree_first(&n->pods), struct ranked_pod, link);
    tree_remove(&n->pods, &p->link);
    p->is_taken = true;
    r->taken++;
    node_reorder(r, n);
    return p->rank.pod;
}

void pod_ranking_clear(struct pod_ranking *r)
{
    void *entry;
    for (size_t i = 0; (entry = map_next(&r->pods, &i));) mem_free(entry);
    for (size_t i = 0; (entry = map_next(&r->nodes, &i));) mem_free(entry);
    map_free(&r->pods);
    map_free(&r->nodes);
    *r = (struct pod_ranking){0};
}

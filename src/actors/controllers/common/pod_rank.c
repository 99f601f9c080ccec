#include "actors/controllers/common/pods.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

struct ranked {
    struct object *pod;
    bool assigned, ready;
    int phase;           /* 0 for Pending, 1 for Unknown and 2 for Running. */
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
    int order = by_size(a->assigned, b->assigned);
    if (!order) order = by_size(a->phase, b->phase);
    if (!order) order = by_size(a->ready, b->ready);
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
    for (struct mp_iter it = mp_items(status_path(pod->status, list)); mp_iter_next(&it);) {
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

static struct ranked ranked_of(struct object *pod)
{
    struct ranked r = {.pod = pod, .assigned = pod->node != NULL};
    struct mp ready = status_condition(pod->status, "Ready");
    r.ready = mp_is(mp_get(ready, "status"), "True");
    if (r.ready)
        time_parse(mp_str(status_value(pod->status, mp_get(ready, "lastTransitionTime"))),
                   &r.ready_us);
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

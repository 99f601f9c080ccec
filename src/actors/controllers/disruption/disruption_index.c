/* Tracks and counts the pods that each PodDisruptionBudget selects. The index is updated with every change. */
#include "actors/controllers/disruption/disruption_internal.h"

#include "actors/controllers/common/pods.h"
#include "base/mem.h"
#include "proto/object/condition.h"

bool pod_is_healthy(const struct object *pod)
{
    return !pod->deleted_s && pod_is_ready(pod);
}

void budget_enqueue(struct budget *b, uint64_t revision)
{
    struct disruption *c = b->controller;
    work_queue_add(&c->reconciler.queue, kind_pdb, b->ns, object_name(b->object), revision);
}

/* --- pods --- */

static void budget_count(struct budget *b, const struct object *pod, int sign)
{
    if (pod_is_healthy(pod)) b->healthy += (uint32_t)sign;
}

/* Replaces the pod's previous version with `after` in the budget's counts. `after` is NULL if the budget does not
 * select the pod. */
static void budget_pod_changed(struct budget *b, const struct uid *uid, struct object *after,
                               uint64_t revision)
{
    struct object *was = map_get(&b->pods, uid, sizeof *uid);
    if (was == after) return;
    bool healthy = was && pod_is_healthy(was), going = was && was->deleted_s;
    if (was) budget_count(b, was, -1);
    if (after) budget_count(b, after, 1);
    if (after && (!was || was->body != after->body)) budget_count_controller(b, after, 1);
    if (was && (!after || was->body != after->body)) budget_count_controller(b, was, -1);
    if (after)
        map_put(&b->pods, &after->id->uid, sizeof *uid, after);
    else
        map_del(&b->pods, uid, sizeof *uid);
    if (!was || !after || was->body != after->body || going != (after->deleted_s != 0) ||
        healthy != pod_is_healthy(after))
        budget_enqueue(b, revision);
}

struct pod_change {
    const struct uid *uid;
    struct object *after;
    uint64_t revision;
    const struct budget *selecting; /* A budget that selects `after`, or NULL. */
    bool has_several;               /* Another budget selects it too. */
};

static void on_pod_match(void *ctx, struct selector_index_entry *entry)
{
    struct pod_change *change = ctx;
    struct budget *b = container_of(entry, struct budget, entry);
    bool selected = change->after && selector_matches(b->selector, object_labels(change->after));
    /* The index may name a budget twice, once for each version of the pod. */
    change->has_several |= selected && change->selecting && change->selecting != b;
    if (selected) change->selecting = b;
    budget_pod_changed(b, change->uid, selected ? change->after : NULL, change->revision);
}

void disruption_pod_changed(struct disruption *c, const struct object *before, struct object *after,
                            uint64_t revision)
{
    struct pod_change change = {
        .uid = &(after ? after : before)->id->uid, .after = after, .revision = revision};
    pod_finder_changed(&c->finder, before, after);
    selector_index_each_changed(&c->index, before, after, on_pod_match, &change);
    /* The existing pods that a new leader receives have been reported before. */
    if (after && change.has_several && !c->reconciler.subscriber.behind &&
        (!before || before->body != after->body))
        recorder_event(
            c->recorder, after, "Warning", "MultiplePodDisruptionBudgets",
            "several PodDisruptionBudgets select this pod, so it cannot be evicted; change "
            "their selectors so that only one does");
}

/* --- budgets --- */

static void budget_drop_selector(struct budget *b)
{
    selector_index_remove(&b->controller->index, &b->entry);
    pod_search_end(&b->search);
    selector_free(b->selector);
    b->selector = NULL;
    budget_reset_controllers(b);
    map_free(&b->pods);
    b->healthy = 0;
}

static void budget_remove(struct budget *b)
{
    budget_drop_selector(b);
    mem_free(b);
}

/* A budget without a selector matches no pods. */
static void budget_read_selector(struct budget *b)
{
    struct disruption *c = b->controller;
    struct mp selector = doc_path(b->object->body, "spec.selector");
    budget_drop_selector(b);
    if (selector.type != MP_MAP || selector_from_doc(selector, &b->selector, NULL))
        b->selector = NULL;
    selector_index_put(&c->index, b->ns, b->selector, &b->entry);
    b->search = pod_search_begin(&c->finder, b->ns, b->selector);
}

static void on_pod_found(void *ctx, struct object *pod)
{
    struct budget *b = ctx;
    if (selector_matches(b->selector, object_labels(pod)))
        budget_pod_changed(b, &pod->id->uid, pod, b->object->revision);
}

bool budget_find_pods(struct budget *b, struct work_item *item)
{
    return pod_search_continue(&b->search, item, on_pod_found, b);
}

void disruption_budget_changed(struct disruption *c, const struct object *before,
                               struct object *after, uint64_t revision)
{
    const struct ident *id = (after ? after : before)->id;
    struct budget *b = map_get(&c->budgets, &id->uid, sizeof id->uid);
    if (!after) {
        map_del(&c->budgets, &id->uid, sizeof id->uid);
        if (b) budget_remove(b);
        return;
    }
    bool added = !b;
    if (added) b = mem_new(struct budget);
    b->controller = c;
    b->ns = id->ns;
    b->object = after;
    map_put(&c->budgets, &after->id->uid, sizeof after->id->uid, b);
    if (added || !doc_same_at(before->body, after->body, "spec.selector")) budget_read_selector(b);
    budget_enqueue(b, revision);
}

void disruption_clear(struct disruption *c)
{
    struct budget *b;
    for (size_t i = 0; (b = map_next(&c->budgets, &i));) budget_remove(b);
    map_free(&c->budgets);
    pod_finder_clear(&c->finder);
}

/* Tracks and counts the pods that each PodDisruptionBudget selects. The index is updated with every change. */
#include "actors/controllers/disruption/disruption_internal.h"

#include "actors/controllers/common/object_body.h"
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
    work_queue_add(&c->reconciler.queue, c->kind_budget, b->ns, object_name(b->object), revision);
}

/* --- pods --- */

/* Adds `sign`, which is 1 or -1, to the budget's pod count for the controller of this pod. */
static void budget_count_controller(struct budget *b, const struct object *pod, int sign)
{
    struct uid uid;
    if (!body_controller_uid(pod->body, &uid)) {
        b->uncontrolled += (uint32_t)sign;
        return;
    }
    struct pod_controller *controller = map_get(&b->controllers, &uid, sizeof uid);
    if (!controller) {
        controller = mem_new(struct pod_controller);
        controller->uid = uid;
        map_put(&b->controllers, &controller->uid, sizeof controller->uid, controller);
    }
    controller->pods += (uint32_t)sign;
    if (controller->pods) return;
    map_del(&b->controllers, &controller->uid, sizeof controller->uid);
    mem_free(controller);
}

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
    if (was && (!after || was->body != after->body)) budget_count_controller(b, was, -1);
    if (after) budget_count(b, after, 1);
    if (after && (!was || was->body != after->body)) budget_count_controller(b, after, 1);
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
};

static void on_pod_match(void *ctx, struct selector_index_entry *entry)
{
    const struct pod_change *change = ctx;
    struct budget *b = container_of(entry, struct budget, entry);
    bool selected = change->after && selector_matches(b->selector, object_labels(change->after));
    budget_pod_changed(b, change->uid, selected ? change->after : NULL, change->revision);
}

void disruption_pod_changed(struct disruption *c, const struct object *before, struct object *after,
                            uint64_t revision)
{
    struct pod_change change = {&(after ? after : before)->id->uid, after, revision};
    pod_finder_changed(&c->finder, before, after);
    selector_index_each_changed(&c->index, before, after, on_pod_match, &change);
}

/* --- budgets --- */

static void budget_clear_pods(struct budget *b)
{
    struct pod_controller *controller;
    for (size_t i = 0; (controller = map_next(&b->controllers, &i));) mem_free(controller);
    map_free(&b->controllers);
    map_free(&b->pods);
    b->healthy = b->uncontrolled = 0;
}

static void budget_remove(struct budget *b)
{
    struct disruption *c = b->controller;
    selector_index_remove(&c->index, &b->entry);
    budget_clear_pods(b);
    selector_free(b->selector);
    mem_free(b);
}

/* A budget without a selector matches no pods. */
static void budget_read_selector(struct budget *b)
{
    struct disruption *c = b->controller;
    struct mp selector = doc_path(b->object->body, "spec.selector");
    selector_index_remove(&c->index, &b->entry);
    selector_free(b->selector);
    b->selector = NULL;
    if (selector.type != MP_MAP || selector_from_doc(selector, &b->selector, NULL))
        b->selector = NULL;
    selector_index_put(&c->index, b->ns, b->selector, &b->entry);
}

struct budget_change {
    struct budget *budget;
    uint64_t revision;
};

static void on_pod_found(void *ctx, struct object *pod)
{
    const struct budget_change *change = ctx;
    if (selector_matches(change->budget->selector, object_labels(pod)))
        budget_pod_changed(change->budget, &pod->id->uid, pod, change->revision);
}

static void budget_find_pods(struct budget *b, uint64_t revision)
{
    struct budget_change change = {b, revision};
    budget_clear_pods(b);
    if (b->selector)
        pod_finder_each(&b->controller->finder, b->ns, b->selector, on_pod_found, &change);
}

struct budget *budget_add(struct disruption *c, struct object *o)
{
    struct budget *b = mem_new(struct budget);
    b->controller = c;
    b->ns = o->id->ns;
    b->object = o;
    map_put(&c->budgets, &o->id->uid, sizeof o->id->uid, b);
    budget_read_selector(b);
    return b;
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
    if (added) b = budget_add(c, after);
    b->object = after;
    map_put(&c->budgets, &after->id->uid, sizeof after->id->uid, b);
    if (!added && before->body != after->body) budget_read_selector(b);
    if (added || before->body != after->body) budget_find_pods(b, revision);
    budget_enqueue(b, revision);
}

static void on_scale_match(void *ctx, struct selector_index_entry *entry)
{
    budget_enqueue(container_of(entry, struct budget, entry), *(uint64_t *)ctx);
}

/* The expected pod count changes for the budgets that select this object's pods, so they are queued. */
void disruption_scale_changed(struct disruption *c, const struct object *before,
                              const struct object *after, uint64_t revision)
{
    const struct object *any = after ? after : before;
    struct mp labels = doc_path(any->body, "spec.template.metadata.labels");
    if (before != any && before && before->body == any->body) return;
    selector_index_each(&c->index, any->id->ns, labels, on_scale_match, &revision);
}

void disruption_clear(struct disruption *c)
{
    struct budget *b;
    for (size_t i = 0; (b = map_next(&c->budgets, &i));) budget_remove(b);
    map_free(&c->budgets);
    pod_finder_clear(&c->finder);
}

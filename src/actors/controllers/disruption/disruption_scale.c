/* How many pods there should be, by the controllers of a budget's pods. */
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/disruption/disruption_internal.h"

bool kind_has_scale(const struct kind *kind)
{
    return kind == kind_replicaset || kind == kind_rc || kind == kind_deployment ||
           kind == kind_statefulset;
}

static const struct object *controller_of(const struct disruption *c, const struct object *o)
{
    struct uid uid;
    struct actor *a =
        body_controller_uid(o->body, &uid) ? world_by_uid(c->reconciler.world, &uid) : NULL;
    return a ? a->object : NULL;
}

bool budget_scale(const struct budget *b, int64_t *out, const char **why)
{
    const struct disruption *c = b->controller;
    struct map counted = {0}; /* replica sets of one deployment count once, with its replicas */
    struct pod_controller *controller;
    int64_t sum = 0;
    *why = b->uncontrolled ? "a pod has no controller" : NULL;
    for (size_t i = 0; !*why && (controller = map_next(&b->controllers, &i));) {
        struct actor *a = world_by_uid(c->reconciler.world, &controller->uid);
        const struct object *scaled = a ? a->object : NULL;
        const struct object *above =
            scaled && scaled->id->kind == kind_replicaset ? controller_of(c, scaled) : NULL;
        if (above && above->id->kind == kind_deployment) scaled = above;
        if (!scaled)
            *why = "the controller of a pod is gone";
        else if (!kind_has_scale(scaled->id->kind))
            *why = "the controller of a pod has no scale";
        else if (!map_put(&counted, &scaled->id->uid, sizeof scaled->id->uid, controller))
            sum += mp_i64(doc_path(scaled->body, "spec.replicas"), 1);
    }
    map_free(&counted);
    *out = sum;
    return !*why;
}

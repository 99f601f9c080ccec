/* Computes the expected number of pods of a PodDisruptionBudget from the replica counts of its pods' controllers. */
#include "actors/controllers/autoscaler/scale_target.h"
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

static int replicas_of(struct world *w, const struct object *o, int64_t *out, struct error *why)
{
    const struct kind *kind = o->id->kind;
    if (kind_has_scale(kind))
        *out = mp_i64(doc_path(o->body, "spec.replicas"), 1);
    else if (!kind->custom || !scale_custom_replicas(w, o, out))
        return error_set(why, E_NOTFOUND, "%s does not implement the scale subresource", kind->key);
    return 0;
}

bool budget_scale(const struct budget *b, int64_t *out, struct error *why)
{
    const struct disruption *c = b->controller;
    /* A Deployment is counted once, with its own replica count, however many ReplicaSets it has. */
    struct map counted = {0};
    struct pod_controller *controller;
    int rc = 0;
    *out = 0;
    for (size_t i = 0; !rc && (controller = map_next(&b->controllers, &i));) {
        struct actor *a = world_by_uid(c->reconciler.world, &controller->uid);
        const struct object *scaled = a ? a->object : NULL;
        const struct object *above =
            scaled && scaled->id->kind == kind_replicaset ? controller_of(c, scaled) : NULL;
        if (above && above->id->kind == kind_deployment) scaled = above;
        int64_t replicas = 0;
        if (!scaled)
            rc = error_set(why, E_NOTFOUND, "the controller of a pod is gone");
        else if (!map_put(&counted, &scaled->id->uid, sizeof scaled->id->uid, controller))
            rc = replicas_of(c->reconciler.world, scaled, &replicas, why);
        *out += replicas;
    }
    map_free(&counted);
    return !rc;
}

bool budget_has_custom_controller(const struct budget *b)
{
    const struct pod_controller *controller;
    for (size_t i = 0; (controller = map_next(&b->controllers, &i));) {
        const struct actor *a = world_by_uid(b->controller->reconciler.world, &controller->uid);
        if (a && a->kind->custom) return true;
    }
    return false;
}

/* The disruption controller computes, for every PodDisruptionBudget, how many of the selected pods are healthy, how
 * many must be, and therefore how many may be evicted. An eviction decrements that last number immediately
 * (api/write/evict.c). */
#include "actors/controllers/disruption/disruption_internal.h"

#include "base/mem.h"

static struct disruption *disruption_of(struct reconciler *r)
{
    return container_of(r, struct disruption, reconciler);
}

static void disruption_changed(struct reconciler *r, const struct change *change)
{
    struct disruption *c = disruption_of(r);
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == kind_pod)
        disruption_pod_changed(c, change->before, change->after, change->revision);
    else if (kind == kind_pdb)
        disruption_budget_changed(c, change->before, change->after, change->revision);
    if (kind == kind_pod) stale_target_queue(&r->queue, change->after, change->revision);
    if (c->budgets.count) disruption_controller_changed(c, change);
}

static void disruption_restored(struct reconciler *r)
{
    disruption_clear(disruption_of(r));
}

static void disruption_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_pdb);
    if (disruption_of(r)->has_seen_targets)
        work_queue_scan(&r->queue, kind_pod, NULL, stale_target_queue, 0);
}

static void disruption_reconcile(struct reconciler *r, struct work_item *item)
{
    if (item->kind == kind_pod) {
        stale_target_reconcile(r, item);
        return;
    }
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    if (!o) return;
    budget_write_status(map_get(&disruption_of(r)->budgets, &o->id->uid, sizeof o->id->uid), item);
}

static void disruption_init(struct reconciler *r, const struct controller_times *times)
{
    struct disruption *c = disruption_of(r);
    r->queue.pause_ms = times->status_every_ms;
    pod_finder_init(&c->finder, r->world, &r->subscriber);
    c->recorder = recorder_new(r->system, "controllermanager", r->queue.user);
}

static void disruption_free(struct reconciler *r)
{
    disruption_clear(disruption_of(r));
    recorder_free(disruption_of(r)->recorder);
}

static const struct reconciler_type disruption_type = {
    .name = "disruption",
    .user = "system:serviceaccount:kube-system:disruption-controller",
    .size = sizeof(struct disruption),
    .takes = "poddisruptionbudgets.policy pods",
    .respects_budget = true,
    .init = disruption_init,
    .free = disruption_free,
    .changed = disruption_changed,
    .restored = disruption_restored,
    .add_all = disruption_add_all,
    .reconcile = disruption_reconcile,
};

const struct controller disruption_controller = {.duties = {"disruption"},
                                                 .reconciler = &disruption_type};

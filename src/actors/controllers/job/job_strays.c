/* Removes the Job tracking finalizer from pods that no Job will ever count. The finalizer would otherwise block their
 * deletion forever. */
#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"
#include "proto/object/owners.h"

struct job_stray {
    struct uid uid;
    uint64_t cause;
};

static bool is_stray(const struct jobs *j, const struct object *pod)
{
    struct uid uid;
    if (!pod_is_tracked(pod)) return false;
    struct mp controller = body_controller(pod->body);
    if (controller.type == MP_END) return true;
    if (!mp_is(mp_get(controller, "kind"), "Job")) return false;
    struct actor *a =
        owner_reference_uid(controller, &uid) ? world_by_uid(j->reconciler.world, &uid) : NULL;
    return !a || !a->object || a->kind != kind_job || a->ns != pod->id->ns;
}

void job_strays_reconcile(struct jobs *j, struct work_item *item)
{
    const struct object *pod =
        world_get(j->reconciler.world, kind_pod, item->ns, work_item_name(item));
    if (pod && is_stray(j, pod)) job_untrack_pod(j, item, pod);
}

static void queue_if_stray(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    struct jobs *j = container_of(q, struct jobs, reconciler.queue);
    if (!is_stray(j, pod)) return;
    j->has_seen_strays = true;
    work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

void job_strays_pod_changed(struct jobs *j, const struct change *c)
{
    if (c->after && (!c->before || c->before->body != c->after->body))
        queue_if_stray(&j->reconciler.queue, c->after, c->revision);
}

/* The newest pod is added first, because job_strays_turn takes them from the end. */
void job_strays_job_removed(struct jobs *j, const struct job_pods *pods, uint64_t revision)
{
    for (int64_t key = INT64_MAX; (key = number_set_floor(&pods->table.all, key - 1)) >= 0;) {
        const struct pod_row *row = pod_table_get(&pods->table, key);
        struct job_stray stray = {row->object->id->uid, revision};
        buf_append(&j->strays, &stray, sizeof stray);
    }
}

void job_strays_turn(struct jobs *j)
{
    struct reconciler *r = &j->reconciler;
    while (j->strays.len) {
        struct job_stray stray;
        j->strays.len -= sizeof stray;
        memcpy(&stray, j->strays.data + j->strays.len, sizeof stray);
        if (!j->strays.len) buf_free(&j->strays);
        const struct actor *a = world_by_uid(r->world, &stray.uid);
        if (a && a->object) queue_if_stray(&r->queue, a->object, stray.cause);
        if (system_turn_is_over(r->system)) return;
    }
}

/* The queue was closed while the existing pods were delivered, so the strays among them have to be found again. */
void job_strays_add_all(struct jobs *j)
{
    if (j->has_seen_strays)
        work_queue_scan(&j->reconciler.queue, kind_pod, NULL, queue_if_stray, 0);
}

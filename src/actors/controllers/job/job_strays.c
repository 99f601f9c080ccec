/* Removes the Job tracking finalizer from pods that no Job will ever count. The finalizer would otherwise block their
 * deletion forever. */
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"

#include <assert.h>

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

static void stray_put(struct jobs *j, struct object *pod, uint64_t revision)
{
    if (!is_stray(j, pod)) return;
    map_put(&j->strays, &pod->id->uid, sizeof pod->id->uid, pod);
    work_queue_add(&j->reconciler.queue, kind_pod, pod->id->ns, object_name(pod), revision);
}

void job_strays_pod_changed(struct jobs *j, const struct change *c)
{
    const struct object *pod = change_object(c);
    assert(pod);
    bool same = c->before && c->after && c->before->body == c->after->body;
    bool was = j->strays.count && map_del(&j->strays, &pod->id->uid, sizeof pod->id->uid);
    if (c->after && (was || !same)) stray_put(j, c->after, c->revision);
}

void job_strays_job_removed(struct jobs *j, const struct object_list *pods, uint64_t revision)
{
    for (size_t i = 0; i < pods->count; i++) stray_put(j, pods->at[i], revision);
}

void job_strays_add_all(struct jobs *j)
{
    mem_auto struct object **pods = mem_alloc((j->strays.count + 1) * sizeof(struct object *));
    size_t n = 0;
    struct object *pod;
    for (size_t i = 0; (pod = map_next(&j->strays, &i));) pods[n++] = pod;
    pods_sort_by_age(pods, n);
    for (size_t i = 0; i < n; i++)
        work_queue_add(&j->reconciler.queue, kind_pod, pods[i]->id->ns, object_name(pods[i]),
                       pods[i]->revision);
}

/* Applies the reclaim policy of a PersistentVolume after its claim has been deleted. */
#include "actors/controllers/volumes/binder.h"

#include "base/mem.h"
#include "proto/node/local_path.h"

static void volume_fails(const struct binder_work *w, const char *reason, const char *why)
{
    if (mp_is(status_path(w->object->status, "phase"), "Failed")) return;
    binder_record_event(w, "Warning", reason, "%s", why);
    volume_set_phase(w, "Failed", str_of(why));
}

/* --- local directories on nodes --- */

/* Simulated nodes (node/sim) have no directories. */
static bool is_simulated(const struct object *node)
{
    struct str runtime = mp_str(status_path(node->status, "nodeInfo.containerRuntimeVersion"));
    return str_starts(runtime, "sim://");
}

struct gone_node {
    struct uid volume;
    uint64_t since_ms;
};

/* Returns the time at which this leader first found the node missing. The volume is kept for a while after that,
 * because a node that returns removes the directory itself. */
static uint64_t gone_since(struct binder *b, const struct uid *volume, uint64_t now_ms)
{
    struct gone_node *g = map_get(&b->gone, volume, sizeof *volume);
    if (!g) {
        g = mem_new(struct gone_node);
        *g = (struct gone_node){*volume, now_ms};
        map_put(&b->gone, &g->volume, sizeof g->volume, g);
    }
    return g->since_ms;
}

static bool nobody_has_directory(const struct binder_work *w)
{
    struct binder *b = w->binder;
    uint64_t now_ms = w->item->queue->now_ms;
    const struct uid *volume = &w->object->id->uid;
    struct str name = local_path_node(doc_root(w->object->body));
    const struct object *node = world_get(b->reconciler.world, kind_node, NULL, name);
    if (!node) return now_ms >= gone_since(b, volume, now_ms) + b->gone_node_ms;
    mem_free(map_del(&b->gone, volume, sizeof *volume));
    return is_simulated(node);
}

/* --- policies --- */

static void volume_delete(const struct binder_work *w)
{
    struct str provisioner = object_annotation(w->object, PROVISIONED_BY);
    if (local_path_should_delete(doc_root(w->object->body), STR("Released"))) {
        if (nobody_has_directory(w))
            work_item_send(w->item, command_on(COMMAND_DELETE, w->object, w->item->queue->user,
                                               w->item->cause));
        else
            binder_wait(w);
    } else if (!provisioner.n || str_starts(provisioner, "kubernetes.io/")) {
        mem_auto char *why = mem_printf("error getting deleter volume plugin for volume \"%s\": no "
                                        "deletable volume plugin matched",
                                        w->object->id->name);
        volume_fails(w, "VolumeFailedDelete", why);
    }
    /* Any other volume is deleted by its external provisioner. */
}

void volume_reclaim(const struct binder_work *w)
{
    struct mp policy = doc_path(w->object->body, "spec.persistentVolumeReclaimPolicy");
    if (w->object->deleted_s) return;
    if (mp_is(policy, "Delete"))
        volume_delete(w);
    else if (mp_is(policy, "Recycle"))
        volume_fails(w, "VolumeFailedRecycle", "No recycler plugin found for the volume!");
}

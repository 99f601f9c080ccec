/* Maintains the attach controller's indexes, and queues the volumes and nodes that each change affects. */
#include "actors/controllers/attach/attach_internal.h"

#include "actors/objects/volumes/claim_users.h"
#include "base/mem.h"
#include "base/search.h"
#include "proto/object/pod.h"

#include <assert.h>

/* --- attachments by node and by volume --- */

const struct attachment_set *attachments_of(const struct map *index, struct str key)
{
    static const struct attachment_set none;
    const struct attachment_set *set = key.n ? map_get(index, key.p, key.n) : NULL;
    return set ? set : &none;
}

/* Returns the index of the attachment with this name, or the index at which it would be inserted. */
static size_t set_position(const struct attachment_set *set, struct str name)
{
    return search_partition(i, set->count, str_cmp(object_name(set->items[i]), name) < 0);
}

static void set_put(struct map *index, struct str key, struct object *o)
{
    struct attachment_set *set = map_get(index, key.p, key.n);
    if (!set) {
        set = mem_zalloc(sizeof *set + key.n);
        memcpy(set->key, key.p, key.n);
        map_put(index, set->key, key.n, set);
    }
    size_t at = set_position(set, object_name(o));
    set->items = mem_resize(set->items, (set->count + 1) * sizeof(struct object *));
    memmove(set->items + at + 1, set->items + at, (set->count++ - at) * sizeof(struct object *));
    set->items[at] = object_ref(o);
}

static void set_remove(struct map *index, struct str key, const struct object *o)
{
    struct attachment_set *set = map_get(index, key.p, key.n);
    size_t at = set ? set_position(set, object_name(o)) : 0;
    if (!set || at == set->count || !str_eq(object_name(set->items[at]), object_name(o))) return;
    object_unref(set->items[at]);
    memmove(set->items + at, set->items + at + 1, (--set->count - at) * sizeof(struct object *));
    if (set->count) return;
    map_del(index, key.p, key.n);
    mem_free(set->items);
    mem_free(set);
}

static void sets_free(struct map *index)
{
    struct attachment_set *set;
    for (size_t i = 0; (set = map_next(index, &i));) {
        for (size_t k = 0; k < set->count; k++) object_unref(set->items[k]);
        mem_free(set->items);
        mem_free(set);
    }
    map_free(index);
    *index = (struct map){0};
}

/* The spec of a VolumeAttachment is immutable, so both versions have the same keys. */
static void index_change(struct attacher *a, const struct object *before, struct object *after)
{
    const struct object *any = after ? after : before;
    assert(any);
    struct map *const indexes[] = {&a->by_node, &a->by_volume};
    const struct str keys[] = {attachment_node(any), attachment_volume(any)};
    for (size_t i = 0; i < 2 && keys[0].n && keys[1].n; i++) {
        if (before) set_remove(indexes[i], keys[i], before);
        if (after) set_put(indexes[i], keys[i], after);
    }
}

/* --- changes --- */

static struct attacher *attacher_of(struct reconciler *r)
{
    return container_of(r, struct attacher, reconciler);
}

struct attach_change {
    struct attacher *attacher;
    uint64_t revision;
    /* The node of the changed pod, or NULL if the change affects all nodes of the volume. */
    istr node;
};

static void add_node(const struct attach_change *c, struct str node)
{
    work_queue_add(&c->attacher->reconciler.queue, kind_node, NULL, node, c->revision);
}

static void add_attached(const struct attach_change *c, struct str volume)
{
    const struct attachment_set *set = attachments_of(&c->attacher->by_volume, volume);
    work_queue_add(&c->attacher->reconciler.queue, kind_pv, c->node, volume, c->revision);
    if (c->node && set->count) add_node(c, istr_str(c->node));
    for (size_t i = 0; !c->node && i < set->count; i++) add_node(c, attachment_node(set->items[i]));
}

static void add_volume_of(void *ctx, istr ns, struct str name)
{
    const struct attach_change *c = ctx;
    struct world *w = c->attacher->reconciler.world;
    const struct object *claim = world_get(w, kind_pvc, ns, name);
    const struct object *volume = claim ? volume_of_claim(w, claim) : NULL;
    if (volume && volume_driver(volume).n) add_attached(c, object_name(volume));
}

/* A pod needs its volumes from the time it is bound to a node until it finishes. */
static void attach_pod_changed(struct attach_change *c, const struct change *change)
{
    const struct object *before = change->before, *after = change->after;
    struct change moved = *change;
    c->node = change_object(change)->node;
    if (!c->node || !world_count(c->attacher->reconciler.world, kind_pv)) return;
    if (before && after && pod_is_finished(after) && !pod_is_finished(before)) moved.after = NULL;
    claim_users_moved(&moved, add_volume_of, c);
}

static void queue_if_csi(struct work_queue *q, const struct object *volume, uint64_t cause)
{
    if (volume_driver(volume).n) work_queue_add(q, kind_pv, NULL, object_name(volume), cause);
}

/* A node is queued only for its first attachment, because its reconciliation reads them all. */
static void queue_node_of(struct work_queue *q, const struct object *attachment, uint64_t cause)
{
    struct str node = attachment_node(attachment);
    const struct attacher *a = attacher_of(container_of(q, struct reconciler, queue));
    const struct attachment_set *set = attachments_of(&a->by_node, node);
    if (node.n && (!set->count || set->items[0] == attachment))
        work_queue_add(q, kind_node, NULL, node, cause);
}

static void queue_everything(struct reconciler *r, uint64_t cause)
{
    work_queue_scan(&r->queue, kind_pv, NULL, queue_if_csi, cause);
    work_queue_scan(&r->queue, kind_attachment, NULL, queue_node_of, cause);
}

static void attach_changed(struct reconciler *r, const struct change *change)
{
    struct attach_change c = {attacher_of(r), change->revision, NULL};
    const struct object *any = change_object(change);
    const struct kind *kind = any->id->kind;
    if (kind == kind_pod) {
        attach_pod_changed(&c, change);
    } else if (kind == kind_node) {
        if (attachments_of(&c.attacher->by_node, object_name(any))->count)
            add_node(&c, object_name(any));
    } else if (kind == kind_pvc) {
        add_volume_of(&c, any->id->ns, object_name(any));
    } else if (kind == kind_pv) {
        if (volume_driver(any).n) add_attached(&c, object_name(any));
    } else if (kind == kind_csidriver) {
        queue_everything(r, c.revision);
    } else if (kind == kind_attachment) {
        index_change(c.attacher, change->before, change->after);
        if (!attachment_node(any).n || !attachment_volume(any).n) return;
        add_node(&c, attachment_node(any));
        attach_queue_volume(c.attacher, any, c.revision);
    }
}

/* --- the reconciler --- */

static void attach_restored(struct reconciler *r)
{
    struct attacher *a = attacher_of(r);
    sets_free(&a->by_node);
    sets_free(&a->by_volume);
}

static void attach_add_all(struct reconciler *r)
{
    queue_everything(r, 0);
}

static void attach_reconcile(struct reconciler *r, struct work_item *item)
{
    if (item->kind == kind_node) {
        detach_from_node(attacher_of(r), item);
        return;
    }
    const struct object *volume = world_get(r->world, kind_pv, NULL, work_item_name(item));
    if (volume_driver(volume).n) attach_volume(attacher_of(r), item, volume);
}

static void attach_answered(struct reconciler *r, struct work_item *item,
                            const struct command *command, const struct result *result)
{
    (void)item;
    if (command->kind == kind_node && result->http < 400 && command->held && result->object)
        detach_report_attached(attacher_of(r), command->held, result->object);
}

static void attach_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    attacher_of(r)->recorder = recorder_new(r->system, "attachdetach-controller", r->queue.user);
}

static void attach_free(struct reconciler *r)
{
    sets_free(&attacher_of(r)->by_node);
    sets_free(&attacher_of(r)->by_volume);
    recorder_free(attacher_of(r)->recorder);
}

static const struct reconciler_type attach_type = {.name = "attachments",
                                                   .user = ATTACH_USER,
                                                   .size = sizeof(struct attacher),
                                                   .takes = "volumeattachments.storage.k8s.io",
                                                   .respects_budget = true,
                                                   .init = attach_init,
                                                   .free = attach_free,
                                                   .changed = attach_changed,
                                                   .restored = attach_restored,
                                                   .add_all = attach_add_all,
                                                   .reconcile = attach_reconcile,
                                                   .answered = attach_answered};
const struct controller attach_controller = {.duties = {"attachdetach"},
                                             .reconciler = &attach_type};

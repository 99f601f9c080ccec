/* The equivalent of the persistent volume controller of Kubernetes. It binds PersistentVolumeClaims to
 * PersistentVolumes, provisions volumes dynamically, and reclaims released ones. */
#include "actors/controllers/volumes/binder.h"

#include "base/mem.h"
#include "proto/node/local_path.h"

enum { TELL_AGAIN_MS = 600 * 1000 };

static struct binder *binder_of(struct reconciler *r)
{
    return container_of(r, struct binder, reconciler);
}

/* --- shared helpers --- */

void binder_wait(const struct binder_work *w)
{
    work_item_requeue_at(w->item, w->item->queue->now_ms + RESYNC_MS);
}

void binder_update(const struct binder_work *w, const struct object *o, struct doc *body)
{
    struct command *update =
        command_on_version(COMMAND_UPDATE, o, w->item->queue->user, w->item->cause);
    update->body = body;
    work_item_send(w->item, update);
}

void binder_set_status(const struct binder_work *w, struct doc *status)
{
    if (status_same(w->object->status, status)) {
        doc_unref(status);
        return;
    }
    struct command *c = command_on(COMMAND_STATUS, w->object, w->item->queue->user, w->item->cause);
    c->status = status;
    work_item_send(w->item, c);
}

struct told {
    struct uid uid;
    struct digest text;
    uint64_t at_ms;
};

void binder_record_event(const struct binder_work *w, const char *type, const char *reason,
                         const char *format, ...)
{
    struct binder *b = w->binder;
    const struct uid *uid = &w->object->id->uid;
    uint64_t now_ms = w->item->queue->now_ms;
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    struct digest digest = digest_of(text.data, text.len);
    struct told *t = map_get(&b->told, uid, sizeof *uid);
    if (t && digest_equal(&t->text, &digest) && now_ms < t->at_ms + TELL_AGAIN_MS) return;
    if (!t) {
        t = mem_new(struct told);
        t->uid = *uid;
        map_put(&b->told, &t->uid, sizeof t->uid, t);
    }
    t->text = digest;
    t->at_ms = now_ms;
    recorder_event(b->recorder, w->object, type, reason, "%s", text.data);
}

void binder_forget_event(struct binder *b, const struct object *o)
{
    if (b->told.count) mem_free(map_del(&b->told, &o->id->uid, sizeof o->id->uid));
}

/* --- changes --- */

struct binder_change {
    struct binder *binder;
    uint64_t revision;
};

static void add_claim(const struct binder_change *c, istr ns, struct str name)
{
    work_queue_add(&c->binder->reconciler.queue, kind_pvc, ns, name, c->revision);
}

static void claim_used(void *ctx, istr ns, struct str name)
{
    const struct binder_change *c = ctx;
    const struct object *claim = world_get(c->binder->reconciler.world, kind_pvc, ns, name);
    if (claim && !claim_is_bound(claim)) add_claim(c, ns, name);
}

/* Queues the claim that this version of a volume refers to, if there is one. */
static void add_claim_of(const struct binder_change *c, const struct object *volume)
{
    struct mp ref = volume ? doc_path(volume->body, "spec.claimRef") : (struct mp){0};
    istr ns = ref.type == MP_MAP ? istr_find(mp_str(mp_get(ref, "namespace"))) : NULL;
    struct str name = mp_str(mp_get(ref, "name"));
    if (ns && name.n) add_claim(c, ns, name);
}

static bool add_volume(void *ctx, struct object *volume)
{
    const struct binder_change *c = ctx;
    work_queue_add(&c->binder->reconciler.queue, kind_pv, NULL, object_name(volume), c->revision);
    return false;
}

static void stop_waiting(struct binder *b, const struct object *o)
{
    binder_forget_event(b, o);
    mem_free(map_del(&b->gone, &o->id->uid, sizeof o->id->uid));
    wait_lists_remove(&b->for_class, o);
    wait_lists_remove(&b->for_volume, o);
}

static void claim_changed(struct binder_change *c, const struct change *change)
{
    const struct object *claim = change_object(change);
    struct str volume = mp_str(doc_path(claim->body, "spec.volumeName"));
    if (!change->after || claim_is_bound(claim)) stop_waiting(c->binder, claim);
    add_claim(c, claim->id->ns, object_name(claim));
    if (volume.n) work_queue_add(&c->binder->reconciler.queue, kind_pv, NULL, volume, c->revision);
    volume_index_named(&c->binder->volumes, claim->id->ns, object_name(claim), add_volume, c);
}

static void volume_changed(struct binder_change *c, const struct change *change)
{
    struct object *volume = change->after ? change->after : change->before;
    struct binder *b = c->binder;
    if (volume_index_changed(&b->volumes, change)) {
        wait_lists_offer(&b->for_volume, object_name(volume), &b->reconciler.queue, kind_node,
                         c->revision);
        wait_lists_offer(&b->for_class, storage_class_name(doc_root(volume->body)),
                         &b->reconciler.queue, kind_storageclass, c->revision);
    }
    if (!change->after) stop_waiting(b, volume);
    add_volume(c, volume);
    add_claim_of(c, change->before);
    add_claim_of(c, change->after);
}

static void queue_if_unbound(struct work_queue *q, const struct object *claim, uint64_t cause)
{
    if (!claim_is_bound(claim))
        work_queue_add(q, kind_pvc, claim->id->ns, object_name(claim), cause);
}

static void binder_changed(struct reconciler *r, const struct change *change)
{
    struct binder_change c = {binder_of(r), change->revision};
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == kind_pod)
        claim_users_moved(change, claim_used, &c);
    else if (kind == kind_pvc)
        claim_changed(&c, change);
    else if (kind == kind_pv)
        volume_changed(&c, change);
    else if (kind == kind_node && mounted_volumes_changed(&c.binder->mounted, change))
        wait_lists_offer(&c.binder->for_volume, STR(ANY_UNMOUNT), &r->queue, kind_node, c.revision);
    else if (kind == kind_storageclass)
        work_queue_scan(&r->queue, kind_pvc, NULL, queue_if_unbound, c.revision);
}

/* --- the reconciler --- */

static void binder_restored(struct reconciler *r)
{
    struct binder *b = binder_of(r);
    volume_index_free(&b->volumes);
    mounted_volumes_free(&b->mounted);
    wait_lists_clear(&b->for_class);
    wait_lists_clear(&b->for_volume);
}

static void free_values(struct map *m)
{
    void *value;
    for (size_t i = 0; (value = map_next(m, &i));) mem_free(value);
    map_free(m);
    *m = (struct map){0};
}

static void binder_add_all(struct reconciler *r)
{
    free_values(&binder_of(r)->told); /* Another leader may have acted in the meantime. */
    free_values(&binder_of(r)->gone);
    work_queue_add_all(&r->queue, kind_pv);
    work_queue_add_all(&r->queue, kind_pvc);
}

/* Items of kind_storageclass wake the objects in `for_class`, and items of kind_node those in `for_volume`. */
static void binder_reconcile(struct reconciler *r, struct work_item *item)
{
    struct binder *b = binder_of(r);
    struct str name = work_item_name(item);
    if (item->kind == kind_storageclass) {
        if (volume_index_has_free(&b->volumes, name, r->queue.now_ms))
            wait_lists_wake_next(&b->for_class, item);
    } else if (item->kind == kind_node) {
        wait_lists_wake_next(&b->for_volume, item);
    } else {
        struct binder_work w = {b, item, world_get(r->world, item->kind, item->ns, name)};
        if (w.object) (item->kind == kind_pvc ? claim_reconcile : volume_reconcile)(&w);
    }
}

/* Records an Event when the creation of a volume for a claim has succeeded or failed. */
static void binder_answered(struct reconciler *r, struct work_item *item,
                            const struct command *command, const struct result *result)
{
    if (item->kind != kind_pvc || command->op != COMMAND_CREATE) return;
    struct object *claim = world_get(r->world, kind_pvc, item->ns, work_item_name(item));
    struct binder_work w = {binder_of(r), item, claim};
    if (!claim) return;
    if (result->http < 400)
        binder_record_event(&w, "Normal", "ProvisioningSucceeded",
                            "Successfully provisioned volume %s using " LOCAL_PATH_PROVISIONER,
                            command->name);
    else if (result->http != 409)
        claim_provision_failed(&w, result->message);
}

static void binder_init(struct reconciler *r, const struct controller_times *times)
{
    binder_of(r)->gone_node_ms = times->gone_node_ms;
    binder_of(r)->recorder = recorder_new(r->system, "persistentvolume-controller", r->queue.user);
}

static void binder_free(struct reconciler *r)
{
    struct binder *b = binder_of(r);
    binder_restored(r);
    recorder_free(b->recorder);
    free_values(&b->told);
    free_values(&b->gone);
}

static const struct reconciler_type binder_type = {
    .name = "volumes",
    .user = "system:serviceaccount:kube-system:persistent-volume-binder",
    .size = sizeof(struct binder),
    .takes = "persistentvolumes nodes",
    .respects_budget = true,
    .init = binder_init,
    .free = binder_free,
    .changed = binder_changed,
    .restored = binder_restored,
    .add_all = binder_add_all,
    .reconcile = binder_reconcile,
    .answered = binder_answered};
const struct controller volume_binder_controller = {.name = "persistentvolume-binder",
                                                    .reconciler = &binder_type};

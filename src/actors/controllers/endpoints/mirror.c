/* The EndpointSlice mirroring controller. When a user writes Endpoints for a Service without a selector, it maintains
 * EndpointSlices with the same content, so that clients only need to read EndpointSlices. */
#include "actors/controllers/endpoints/mirror_internal.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/mem.h"

enum { ENDPOINTS_PER_SLICE = 1000 };

static const char manager[] = "endpointslicemirroring-controller.k8s.io";

/* The EndpointSlices that are labeled as mirrors of one Endpoints object. */
struct mirror_slices {
    istr ns;
    struct map by_uid; /* Maps the UID of each slice to its struct object. */
    uint32_t key_len;
    char key[]; /* The namespace, a NUL, and the name of the Endpoints object. */
};

struct mirror {
    struct reconciler reconciler; /* The work items are Endpoints objects. */
    struct map slices;            /* Maps a key to its struct mirror_slices. */
};

static struct mirror *mirror_of(struct reconciler *r)
{
    return container_of(r, struct mirror, reconciler);
}

/* --- the index of existing slices --- */

static struct mirror_slices *slices_of(struct mirror *c, istr ns, struct str name, bool make)
{
    size_t ns_len = strlen(ns) + 1, n = ns_len + name.n;
    struct mirror_slices *m = mem_zalloc(sizeof *m + n);
    memcpy(m->key, ns, ns_len);
    memcpy(m->key + ns_len, name.p, name.n);
    m->key_len = (uint32_t)n;
    m->ns = ns;
    struct mirror_slices *known = map_get(&c->slices, m->key, n);
    if (!known && make) {
        map_put(&c->slices, m->key, n, m);
        return m;
    }
    mem_free(m);
    return known;
}

static void slices_release(struct mirror *c, struct mirror_slices *m)
{
    if (m->by_uid.count) return;
    map_del(&c->slices, m->key, m->key_len);
    map_free(&m->by_uid);
    mem_free(m);
}

static void slices_clear(struct mirror *c)
{
    struct mirror_slices *m;
    for (size_t i = 0; (m = map_next(&c->slices, &i));) {
        map_free(&m->by_uid);
        mem_free(m);
    }
    map_free(&c->slices);
}

/* Returns the name of the Endpoints object that the slice mirrors, or an empty string if the slice is not a mirror. */
static struct str mirrored_endpoints(const struct object *slice)
{
    if (!slice) return (struct str){0};
    struct mp labels = object_labels(slice);
    if (!mp_is(mp_get(labels, "endpointslice.kubernetes.io/managed-by"), manager))
        return (struct str){0};
    return mp_str(mp_get(labels, "kubernetes.io/service-name"));
}

static void add_endpoints(struct mirror *c, istr ns, struct str name, uint64_t cause)
{
    work_queue_add(&c->reconciler.queue, kind_endpoints, ns, name, cause);
}

static void index_slice(struct mirror *c, struct object *before, struct object *after,
                        uint64_t cause)
{
    const struct ident *id = (after ? after : before)->id;
    struct str was = mirrored_endpoints(before), is = mirrored_endpoints(after);
    if (was.n && !str_eq(was, is)) {
        struct mirror_slices *m = slices_of(c, id->ns, was, false);
        map_del(&m->by_uid, &id->uid, sizeof id->uid);
        slices_release(c, m);
        add_endpoints(c, id->ns, was, cause);
    }
    if (is.n) {
        map_put(&slices_of(c, id->ns, is, true)->by_uid, &id->uid, sizeof id->uid, after);
        add_endpoints(c, id->ns, is, cause);
    }
}

/* --- reconciling --- */

static bool wants_mirror(const struct object *endpoints, const struct object *service)
{
    static const char skip[] = "endpointslice.kubernetes.io/skip-mirror",
                      election[] = "control-plane.alpha.kubernetes.io/leader";
    if (!endpoints || endpoints->deleted_s || !service || service->deleted_s) return false;
    return !doc_path(service->body, "spec.selector").count &&
           !mp_is(mp_get(object_labels(endpoints), skip), "true") &&
           mp_get(doc_path(endpoints->body, "metadata.annotations"), election).type == MP_END;
}

static void send(void *ctx, struct command *command)
{
    work_item_send(ctx, command);
}

static void write_slices(struct reconciler *r, struct work_item *item, const struct object *o,
                         const struct mirror_slices *existing)
{
    static const struct map none;
    struct slice_content content = mirror_content(o);
    struct slice_job job = {.system = r->system,
                            .user = r->queue.user,
                            .owner = o,
                            .manager = str_of(manager),
                            .copies_annotations = true,
                            .existing = existing ? &existing->by_uid : &none,
                            .wanted = &content,
                            .endpoints_max = ENDPOINTS_PER_SLICE,
                            .send = send,
                            .ctx = item};
    slices_reconcile(&job);
    slice_content_free(&content);
}

static void mirror_reconcile(struct reconciler *r, struct work_item *item)
{
    struct str name = work_item_name(item);
    const struct object *o = world_get(r->world, kind_endpoints, item->ns, name);
    struct mirror_slices *existing = slices_of(mirror_of(r), item->ns, name, false);
    if (wants_mirror(o, world_get(r->world, kind_service, item->ns, name))) {
        write_slices(r, item, o, existing);
        return;
    }
    struct object *slice;
    for (size_t i = 0; existing && (slice = map_next(&existing->by_uid, &i));)
        if (!slice->deleted_s)
            work_item_send(item, command_on(COMMAND_DELETE, slice, r->queue.user, item->cause));
}

static void mirror_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change), *before = change->before,
                        *after = change->after;
    const struct kind *kind = any->id->kind;
    if (kind == kind_endpointslice)
        index_slice(mirror_of(r), change->before, change->after, change->revision);
    else if (kind == kind_endpoints ||
             (kind == kind_service &&
              (!before || !after || before->body != after->body || after->deleted_s)))
        add_endpoints(mirror_of(r), any->id->ns, object_name(any), change->revision);
}

static void mirror_restored(struct reconciler *r)
{
    struct mirror *c = mirror_of(r);
    slices_clear(c);
    for (struct actor *a = world_first(r->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL))
        index_slice(c, NULL, a->object, a->object->revision);
}

/* Both sides are queued, because Endpoints may lack their slices and slices may have lost their Endpoints. */
static void mirror_add_all(struct reconciler *r)
{
    struct mirror *c = mirror_of(r);
    work_queue_add_all(&r->queue, kind_endpoints);
    struct mirror_slices *m;
    for (size_t i = 0; (m = map_next(&c->slices, &i));) {
        size_t at = strlen(m->key) + 1;
        add_endpoints(c, m->ns, (struct str){m->key + at, m->key_len - at}, 0);
    }
}

static void mirror_free(struct reconciler *r)
{
    slices_clear(mirror_of(r));
}

static const struct reconciler_type mirror_type = {
    .name = "endpointslice-mirroring",
    .user = "system:serviceaccount:kube-system:endpointslicemirroring-controller",
    .size = sizeof(struct mirror),
    .respects_budget = true,
    .free = mirror_free,
    .changed = mirror_changed,
    .restored = mirror_restored,
    .add_all = mirror_add_all,
    .reconcile = mirror_reconcile};
const struct controller endpointslice_mirroring_controller = {.duties = {"endpointslicemirroring"},
                                                              .reconciler = &mirror_type};

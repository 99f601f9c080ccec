#include "actors/scheduler/pods/pod_views.h"

#include "base/hash.h"
#include "base/mem.h"
#include "proto/object/pod_resize.h"

#include <xxhash.h>

/* Identifies a view. The spec is represented by a randomly seeded hash of 128 bits, because a copy would be larger than
 * the view and would keep environment variables in memory. */
struct view_key {
    XXH128_hash_t spec;
    istr ns;
    uint64_t owner;
    struct str labels;
};

struct shared_view {
    /* The table and each body hold one reference. The count is atomic because any thread may free a body. */
    atomic_uint refs;
    bool is_resizing;              /* The requests differ from those in the spec. */
    const struct pod_views *table; /* The table of the view, or NULL if it has been freed. */
    struct shared_view *original;  /* A reference to the view from which `pod` borrows, or NULL. */
    uint64_t hash;                 /* The hash of the whole key. */
    XXH128_hash_t spec;
    struct pod_view pod;
};

/* A body's reference to a view. A body has several if it is used in several namespaces or with other requests. */
struct doc_view {
    struct shared_view *shared;
    struct doc_view *next;
};

static void shared_view_unref(struct shared_view *v)
{
    if (atomic_fetch_sub_explicit(&v->refs, 1, memory_order_acq_rel) != 1) return;
    pod_view_free(&v->pod);
    if (v->original) shared_view_unref(v->original);
    mem_free(v);
}

static void doc_views_free(struct doc_view *view)
{
    while (view) {
        struct doc_view *next = view->next;
        shared_view_unref(view->shared);
        mem_free(view);
        view = next;
    }
}

static uint64_t shared_view_hash(const void *item)
{
    return ((const struct shared_view *)item)->hash;
}

static uint64_t shared_view_spec_hash(const void *item)
{
    return ((const struct shared_view *)item)->spec.low64;
}

static bool shared_view_has_spec(const void *item, const void *key)
{
    const struct shared_view *v = item;
    const struct view_key *k = key;
    return v->spec.low64 == k->spec.low64 && v->spec.high64 == k->spec.high64 &&
           v->pod.ns == k->ns && v->pod.owner == k->owner;
}

static bool shared_view_has_key(const void *item, const void *key)
{
    const struct shared_view *v = item;
    const struct view_key *k = key;
    return shared_view_has_spec(v, k) && str_eq(v->pod.labels.raw, k->labels);
}

void pod_views_init(struct pod_views *t)
{
    *t = (struct pod_views){.all.hash = shared_view_hash, .originals.hash = shared_view_spec_hash};
}

void pod_views_free(struct pod_views *t)
{
    struct shared_view *v;
    for (size_t i = 0; (v = hash_set_next(&t->all, &i));) {
        v->table = NULL;
        shared_view_unref(v);
    }
    hash_set_free(&t->all);
    hash_set_free(&t->originals);
}

void pod_views_sweep(struct pod_views *t, size_t slots)
{
    for (; slots && t->all.count; slots--) {
        struct shared_view *v = hash_set_at(&t->all, t->sweep_at++ & (t->all.cap - 1));
        if (!v || atomic_load_explicit(&v->refs, memory_order_acquire) > 1) continue;
        hash_set_remove(&t->all, shared_view_hash(v), v);
        if (atomic_load_explicit(&v->original->refs, memory_order_acquire) == 1)
            hash_set_remove(&t->originals, shared_view_spec_hash(v->original), v->original);
        shared_view_unref(v);
    }
}

static struct view_key view_key_of(const struct pod_source *from, const struct resource_row *held)
{
    struct str labels = from->labels.raw, spec = from->spec.raw;
    const uint64_t seed[] = {(uintptr_t)from->ns, from->owner,
                             held ? hash_bytes(held, sizeof *held) : 0};
    return (struct view_key){
        .spec = XXH3_128bits_withSeed(spec.n ? spec.p : "", spec.n, hash_bytes(seed, sizeof seed)),
        .ns = from->ns,
        .owner = from->owner,
        .labels = labels};
}

/* Gives the body a reference to the view. It replaces a view of an earlier scheduler, whose table is gone. */
static void body_add_view(struct doc *body, struct shared_view *v)
{
    struct doc_view *view = body->view;
    while (view && view->shared->table) view = view->next;
    if (view) {
        shared_view_unref(view->shared);
    } else {
        view = mem_new(struct doc_view);
        view->next = body->view;
        body->view = view;
        body->view_free = doc_views_free;
    }
    view->shared = v;
    atomic_fetch_add_explicit(&v->refs, 1, memory_order_relaxed);
}

/* Returns a new reference. The original has no labels, because it can outlive labels that are erased. */
static struct shared_view *original_get(struct pod_views *t, struct pod_source from,
                                        const struct view_key *key, const struct resource_row *held)
{
    struct shared_view *v =
        hash_set_find(&t->originals, key->spec.low64, shared_view_has_spec, key);
    if (!v) {
        v = mem_new(struct shared_view);
        v->spec = key->spec;
        from.labels = (struct mp){0};
        pod_view_read(&v->pod, &from, held);
        hash_set_add(&t->originals, key->spec.low64, v);
    }
    atomic_fetch_add_explicit(&v->refs, 1, memory_order_relaxed);
    return v;
}

/* Finds or creates the view of a body that has none yet. `held` replaces the requests, unless it is NULL. */
static const struct pod_view *pod_views_add(struct pod_views *t, istr ns, struct doc *body,
                                            const struct resource_row *held)
{
    enum { SLOTS_PER_VIEW = 8 };
    struct pod_source from = pod_source_of(ns, body);
    struct view_key key = view_key_of(&from, held);
    uint64_t hash = key.spec.low64 ^ hash_bytes(str_not_null(key.labels.p), key.labels.n);
    struct shared_view *v = hash_set_find(&t->all, hash, shared_view_has_key, &key);
    if (!v) {
        pod_views_sweep(t, SLOTS_PER_VIEW);
        v = mem_new(struct shared_view);
        atomic_init(&v->refs, 1);
        v->is_resizing = held != NULL;
        v->table = t;
        v->spec = key.spec;
        v->hash = hash;
        v->original = original_get(t, from, &key, held);
        pod_view_relabel(&v->pod, &v->original->pod, from.labels);
        hash_set_add(&t->all, hash, v);
    }
    body_add_view(body, v);
    return &v->pod;
}

const struct pod_view *pod_views_get(struct pod_views *t, istr ns, struct doc *body)
{
    for (const struct doc_view *view = body->view; view; view = view->next) {
        const struct shared_view *v = view->shared;
        if (v->table == t && v->pod.ns == ns && !v->is_resizing) return &v->pod;
    }
    return pod_views_add(t, ns, body, NULL);
}

const struct pod_view *pod_views_get_bound(struct pod_views *t, const struct object *pod)
{
    istr ns = pod->id->ns;
    const struct pod_view *desired = pod_views_get(t, ns, pod->body);
    if (!resize_may_have_occurred(pod)) return desired;
    struct doc *held = resize_held_body(pod, pod->body);
    struct resource_row requests = resource_row_of_pod(doc_path(held, "spec"), NULL);
    doc_unref(held);
    for (const struct doc_view *view = pod->body->view; view; view = view->next) {
        const struct shared_view *v = view->shared;
        if (v->table == t && v->pod.ns == ns &&
            memcmp(&v->pod.requests, &requests, sizeof requests) == 0)
            return &v->pod;
    }
    return pod_views_add(t, ns, pod->body, &requests);
}

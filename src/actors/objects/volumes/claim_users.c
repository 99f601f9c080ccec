#include "actors/objects/volumes/claim_users.h"

#include "base/mem.h"
#include "proto/object/pod.h"

#include <stdlib.h>

struct claim_users {
    struct subscriber subscriber;
    struct world *world;
    /* Maps the address of the interned namespace plus the claim's name to a struct claim_use. */
    struct map by_claim;
    /* The most recent pod body that uses no claims. Caching it saves parsing, because pods from one template share
     * their body and arrive consecutively. */
    struct doc *no_claims;
};

struct claim_use {
    struct map pods; /* Maps a pod's UID to its struct claim_pod. */
    uint32_t placed; /* The number of pods in `pods` that are bound to a node. */
    uint32_t key_len;
    char key[];
};
struct claim_pod {
    struct uid uid;
    bool placed;
};

static struct claim_use *use_new(istr ns, struct str claim)
{
    struct claim_use *use = mem_zalloc(sizeof *use + sizeof ns + claim.n);
    memcpy(use->key, &ns, sizeof ns);
    memcpy(use->key + sizeof ns, claim.p, claim.n);
    use->key_len = (uint32_t)(sizeof ns + claim.n);
    return use;
}

static struct claim_use *use_find(const struct claim_users *u, istr ns, struct str claim)
{
    if (!u->by_claim.count) return NULL;
    struct claim_use *wanted = use_new(ns, claim);
    struct claim_use *use = map_get(&u->by_claim, wanted->key, wanted->key_len);
    mem_free(wanted);
    return use;
}

static void use_free(struct claim_users *u, struct claim_use *use)
{
    struct claim_pod *p;
    for (size_t i = 0; (p = map_next(&use->pods, &i));) mem_free(p);
    map_free(&use->pods);
    map_del(&u->by_claim, use->key, use->key_len);
    mem_free(use);
}

static void use_begin(struct claim_users *u, const struct object *pod, struct str claim)
{
    struct claim_use *use = use_find(u, pod->id->ns, claim);
    if (!use) {
        use = use_new(pod->id->ns, claim);
        map_put(&u->by_claim, use->key, use->key_len, use);
    }
    struct claim_pod *p = map_get(&use->pods, &pod->id->uid, sizeof pod->id->uid);
    if (!p) {
        p = mem_new(struct claim_pod);
        p->uid = pod->id->uid;
        map_put(&use->pods, &p->uid, sizeof p->uid, p);
    }
    use->placed += !p->placed && pod->node;
    p->placed |= pod->node != NULL;
}

static void use_end(struct claim_users *u, const struct object *pod, struct str claim)
{
    struct claim_use *use = use_find(u, pod->id->ns, claim);
    struct claim_pod *p = use ? map_del(&use->pods, &pod->id->uid, sizeof pod->id->uid) : NULL;
    if (!p) return;
    use->placed -= p->placed;
    mem_free(p);
    if (!use->pods.count) use_free(u, use);
}

/* Returns the changed pod if the change affects the index, or NULL. A pod's volumes never change, so only its creation,
 * removal and binding matter. */
static const struct object *moved_pod(const struct claim_users *u, const struct change *change)
{
    const struct object *before = change->before, *after = change->after;
    const struct object *pod = after ? after : before;
    if (pod->id->kind != kind_pod || pod->body == u->no_claims) return NULL;
    return before && after && before->node == after->node ? NULL : pod;
}

static void pod_moved(struct claim_users *u, const struct object *pod, bool exists)
{
    char name[CLAIM_NAME];
    bool any = false;
    for (struct mp_iter it = mp_items(doc_path(pod->body, "spec.volumes")); mp_iter_next(&it);) {
        if (!pod_claim_name(object_name(pod), it.value, name)) continue;
        any = true;
        (exists ? use_begin : use_end)(u, pod, str_of(name));
    }
    if (any) return;
    doc_unref(u->no_claims);
    u->no_claims = doc_ref(pod->body);
}

void claim_users_moved(const struct claim_users *u, const struct change *change, claim_users_fn *fn,
                       void *ctx)
{
    char name[CLAIM_NAME];
    const struct object *pod = moved_pod(u, change);
    if (!pod) return;
    for (struct mp_iter it = mp_items(doc_path(pod->body, "spec.volumes")); mp_iter_next(&it);)
        if (pod_claim_name(object_name(pod), it.value, name)) fn(ctx, pod->id->ns, str_of(name));
}

static struct claim_users *users_of(struct subscriber *s)
{
    return container_of(s, struct claim_users, subscriber);
}

static void users_changed(struct subscriber *s, const struct change *change)
{
    struct claim_users *u = users_of(s);
    const struct object *pod = moved_pod(u, change);
    if (pod) pod_moved(u, pod, change->after != NULL);
    if (!change_gives_up(change, u->no_claims)) return;
    doc_unref(u->no_claims);
    u->no_claims = NULL;
}

static void users_clear(struct claim_users *u)
{
    struct claim_use *use;
    for (size_t i = 0; (use = map_next(&u->by_claim, &i));) use_free(u, use);
    map_free(&u->by_claim);
    u->by_claim = (struct map){0};
    doc_unref(u->no_claims);
    u->no_claims = NULL;
}

static void users_restored(struct subscriber *s)
{
    struct claim_users *u = users_of(s);
    users_clear(u);
    for (struct actor *a = world_first(u->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (a->object->body != u->no_claims) pod_moved(u, a->object, true);
}

struct claim_users *claim_users_new(struct world *w)
{
    struct claim_users *u = mem_new(struct claim_users);
    u->subscriber = (struct subscriber){
        .name = "claim users", .changed = users_changed, .restored = users_restored};
    u->world = w;
    world_subscribe(w, &u->subscriber);
    users_restored(&u->subscriber);
    return u;
}

void claim_users_free(struct claim_users *u)
{
    list_remove(&u->subscriber.link);
    users_clear(u);
    mem_free(u);
}

bool claim_users_any_placed(const struct claim_users *u, istr ns, struct str claim)
{
    const struct claim_use *use = use_find(u, ns, claim);
    return use && use->placed;
}

static int by_age(const void *a, const void *b)
{
    uint64_t x = (*(struct object *const *)a)->id->created_revision,
             y = (*(struct object *const *)b)->id->created_revision;
    return x < y ? -1 : x > y;
}

struct object **claim_users_pods(const struct claim_users *u, istr ns, struct str claim,
                                 size_t *count)
{
    const struct claim_use *use = use_find(u, ns, claim);
    struct object **pods = mem_alloc((use ? use->pods.count : 0) * sizeof(struct object *));
    struct claim_pod *p;
    *count = 0;
    for (size_t i = 0; use && (p = map_next(&use->pods, &i));) {
        struct actor *a = world_by_uid(u->world, &p->uid);
        if (a && a->object) pods[(*count)++] = a->object;
    }
    qsort(pods, *count, sizeof(struct object *), by_age);
    return pods;
}

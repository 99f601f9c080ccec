#include "actors/objects/volumes/claim_users.h"

#include "base/hash.h"
#include "base/mem.h"
#include "proto/object/pod.h"
#include "proto/object/pod_traits.h"

struct claim_users {
    struct subscriber subscriber;
    struct world *world;
    /* Maps the address of the interned namespace plus the claim's name to a struct claim_use. */
    struct map by_claim;
};

struct claim_use {
    struct tree pods; /* A tree of struct claim_user. */
    uint32_t key_len;
    char key[];
};

struct user_key {
    struct str node;
    uint64_t created_revision;
};

static struct claim_user *user_at(const struct tree_node *link)
{
    return link ? container_of(link, struct claim_user, link) : NULL;
}

static int by_node_and_age(const void *key, const struct tree_node *link)
{
    const struct user_key *k = key;
    const struct claim_user *user = container_of(link, struct claim_user, link);
    int order = str_cmp(k->node, istr_str(user->node));
    if (order) return order;
    return k->created_revision < user->created_revision
               ? -1
               : k->created_revision > user->created_revision;
}

static void user_free(struct claim_use *use, struct tree_node *link)
{
    tree_remove(&use->pods, link);
    mem_free(user_at(link));
}

static struct claim_use *use_new(istr ns, struct str claim)
{
    struct claim_use *use = mem_zalloc(sizeof *use + sizeof ns + claim.n);
    use->pods.compare = by_node_and_age;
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
    while (use->pods.root) user_free(use, tree_first(&use->pods));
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
    struct user_key key = {istr_str(pod->node), pod->id->created_revision};
    if (tree_find(&use->pods, &key)) return;
    struct claim_user *user = mem_new(struct claim_user);
    user->pod = world_actor(u->world, kind_pod, pod->id->ns, object_name(pod));
    user->node = pod->node;
    user->created_revision = key.created_revision;
    tree_insert(&use->pods, &key, &user->link,
                (uint32_t)hash_bytes(&pod->id->uid, sizeof pod->id->uid));
}

static void use_end(struct claim_users *u, const struct object *pod, struct str claim)
{
    struct claim_use *use = use_find(u, pod->id->ns, claim);
    struct user_key key = {istr_str(pod->node), pod->id->created_revision};
    struct tree_node *link = use ? tree_find(&use->pods, &key) : NULL;
    if (!link) return;
    user_free(use, link);
    if (!use->pods.count) use_free(u, use);
}

/* Returns the changed pod if the change affects the index, or NULL. A pod's volumes never change, so only its creation,
 * removal and binding matter. */
static const struct object *moved_pod(const struct change *change)
{
    const struct object *before = change->before, *after = change->after;
    const struct object *pod = after ? after : before;
    if (pod->id->kind != kind_pod || !pod_body_has_claims(pod->body)) return NULL;
    return before && after && before->node == after->node ? NULL : pod;
}

static void pod_moved(struct claim_users *u, const struct object *pod, bool exists)
{
    char name[CLAIM_NAME];
    mp_each(it, doc_path(pod->body, "spec.volumes")) {
        if (!pod_claim_name(object_name(pod), it.value, name)) continue;
        (exists ? use_begin : use_end)(u, pod, str_of(name));
    }
}

void claim_users_moved(const struct change *change, claim_users_fn *fn, void *ctx)
{
    char name[CLAIM_NAME];
    const struct object *pod = moved_pod(change);
    if (!pod) return;
    mp_each(it, doc_path(pod->body, "spec.volumes"))
        if (pod_claim_name(object_name(pod), it.value, name)) fn(ctx, pod->id->ns, str_of(name));
}

static struct claim_users *users_of(struct subscriber *s)
{
    return container_of(s, struct claim_users, subscriber);
}

static bool changes_volumes(const struct claim_users *u, const struct change *c)
{
    return u->by_claim.count && c->before && c->after && c->after->id->kind == kind_pod &&
           c->before->body != c->after->body &&
           (pod_body_has_claims(c->before->body) || pod_body_has_claims(c->after->body)) &&
           !str_eq(doc_path(c->before->body, "spec.volumes").raw,
                   doc_path(c->after->body, "spec.volumes").raw);
}

static void users_changed(struct subscriber *s, const struct change *change)
{
    struct claim_users *u = users_of(s);
    /* Only validation keeps the volumes unchanged. The index does not rely on it, because it points to actors. */
    if (moved_pod(change) || changes_volumes(u, change)) {
        if (change->before) pod_moved(u, change->before, false);
        if (change->after) pod_moved(u, change->after, true);
    }
}

static void users_clear(struct claim_users *u)
{
    struct claim_use *use;
    for (size_t i = 0; (use = map_next(&u->by_claim, &i));) use_free(u, use);
    map_free(&u->by_claim);
    u->by_claim = (struct map){0};
}

static void users_restored(struct subscriber *s)
{
    struct claim_users *u = users_of(s);
    users_clear(u);
    for (struct actor *a = world_first(u->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (pod_body_has_claims(a->object->body)) pod_moved(u, a->object, true);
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

static const struct claim_user *user_ceiling(const struct claim_use *use, struct user_key key)
{
    return use ? user_at(tree_ceiling(&use->pods, &key)) : NULL;
}

const struct claim_user *claim_users_from(const struct claim_users *u, istr ns, struct str claim,
                                          struct str node)
{
    return user_ceiling(use_find(u, ns, claim), (struct user_key){node, 0});
}

const struct claim_user *claim_users_placed(const struct claim_users *u, istr ns, struct str claim)
{
    return user_ceiling(use_find(u, ns, claim), (struct user_key){STR(""), UINT64_MAX});
}

const struct claim_user *claim_users_next(const struct claim_user *user)
{
    return user_at(tree_next(&user->link));
}

bool claim_users_any_placed(const struct claim_users *u, istr ns, struct str claim)
{
    return claim_users_placed(u, ns, claim) != NULL;
}

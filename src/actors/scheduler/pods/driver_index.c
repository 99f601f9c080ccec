#include "actors/scheduler/pods/driver_index.h"

#include "actors/objects/volumes/claims.h"
#include "base/mem.h"
#include "kube/selector/selector.h"
#include "proto/node/kubelet.h"
#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

/* A counted entry in one of the index's maps. It is removed when `count` drops to 0. */
struct tally {
    uint32_t count;
    /* For a node, this maps each claim to a tally. In `rooms`, it maps each UID to a struct room. */
    struct map inner;
    size_t key_len;
    char key[];
};

struct room {
    struct uid uid;
    struct selector *nodes;
    int64_t bytes; /* The size of the largest volume that can be provisioned. */
};

static struct tally *tally_find(const struct map *m, struct str key)
{
    return m->count ? map_get(m, key.p, key.n) : NULL;
}

static struct tally *tally_up(struct map *m, struct str key)
{
    struct tally *t = tally_find(m, key);
    if (!t) {
        t = mem_zalloc(sizeof *t + key.n);
        t->key_len = key.n;
        if (key.p) memcpy(t->key, key.p, key.n);
        map_put(m, t->key, key.n, t);
    }
    t->count++;
    return t;
}

static void tally_down(struct map *m, struct tally *t)
{
    if (!t || --t->count) return;
    map_del(m, t->key, t->key_len);
    map_free(&t->inner);
    mem_free(t);
}

static void tallies_free(struct map *m, void (*free_inner)(void *))
{
    struct tally *t;
    void *inner;
    for (size_t i = 0; (t = map_next(m, &i));) {
        for (size_t k = 0; (inner = map_next(&t->inner, &k));) free_inner(inner);
        map_free(&t->inner);
        mem_free(t);
    }
    map_free(m);
    *m = (struct map){0};
}

/* --- drivers of nodes --- */

static struct mp drivers_of(const struct object *csi_node)
{
    return csi_node ? doc_path(csi_node->body, "spec.drivers") : (struct mp){0};
}

static void csi_node_changed(struct driver_index *x, const struct object *before,
                             const struct object *after)
{
    mp_each(it, drivers_of(after))
        if (mp_str(mp_get(it.value, "name")).n)
            tally_up(&x->registered, mp_str(mp_get(it.value, "name")));
    mp_each(it, drivers_of(before))
        tally_down(&x->registered, tally_find(&x->registered, mp_str(mp_get(it.value, "name"))));
}

bool driver_is_registered(const struct driver_index *x, struct str name)
{
    return tally_find(&x->registered, name) != NULL;
}

/* --- claims of nodes --- */

/* The key of a claim, which is the address of its interned namespace followed by its name. */
struct claim_key {
    char bytes[sizeof(istr) + CLAIM_NAME];
};
static struct str claim_key(struct claim_key *key, istr ns, struct str name)
{
    memcpy(key->bytes, &ns, sizeof ns);
    memcpy(key->bytes + sizeof ns, name.p, name.n);
    return (struct str){key->bytes, sizeof ns + name.n};
}

bool driver_index_use(struct driver_index *x, istr node, istr ns, struct str pod,
                      struct mp pod_spec, int sign)
{
    char name[CLAIM_NAME];
    struct claim_key space;
    mp_each(it, mp_get(pod_spec, "volumes")) {
        if (!pod_claim_name(pod, it.value, name)) continue;
        struct str key = claim_key(&space, ns, str_of(name));
        struct tally *on = sign > 0 ? tally_up(&x->claims, istr_str(node))
                                    : tally_find(&x->claims, istr_str(node));
        if (sign > 0) {
            tally_up(&on->inner, key);
        } else if (on) {
            tally_down(&on->inner, tally_find(&on->inner, key));
            tally_down(&x->claims, on);
        }
    }
    const struct object *csi_node = world_get(x->world, kind_csinode, NULL, istr_str(node));
    mp_each(it, drivers_of(csi_node))
        if (mp_path(it.value, "allocatable.count").type == MP_INT) return true;
    return false;
}

struct str driver_of_claim(const struct driver_index *x, const struct object *claim)
{
    if (mp_str(doc_path(claim->body, "spec.volumeName")).n)
        return volume_driver(volume_of_claim(x->world, claim));
    const struct object *class = storage_class_of(x->world, claim);
    struct str name = class ? mp_str(doc_path(class->body, "provisioner")) : (struct str){0};
    bool is_driver = name.n && (driver_is_registered(x, name) ||
                                world_get(x->world, kind_csidriver, NULL, name));
    return is_driver ? name : (struct str){0};
}

static int64_t volumes_on(const struct driver_index *x, const struct tally *on, const char *driver)
{
    const struct tally *t;
    int64_t count = 0;
    istr ns;
    for (size_t i = 0; on && (t = map_next(&on->inner, &i));) {
        memcpy(&ns, t->key, sizeof ns);
        const struct object *claim = world_get(
            x->world, kind_pvc, ns, (struct str){t->key + sizeof ns, t->key_len - sizeof ns});
        count += claim && str_is(driver_of_claim(x, claim), driver);
    }
    return count;
}

static bool is_full(const struct driver_index *x, const struct driver_need *need,
                    const struct object *node, int64_t limit)
{
    const struct tally *on = tally_find(&x->claims, object_name(node));
    struct claim_key space;
    int64_t more = need->claims;
    for (uint32_t i = 0; on && i < need->shared_count; i++) {
        const struct object *claim = need->shared[i];
        more -=
            tally_find(&on->inner, claim_key(&space, claim->id->ns, object_name(claim))) != NULL;
    }
    if (!more || more + (on ? (int64_t)on->inner.count : 0) <= limit) return false;
    return more + volumes_on(x, on, need->name) > limit;
}

bool driver_is_required(const struct driver_index *x, struct str name)
{
    const struct object *driver = world_get(x->world, kind_csidriver, NULL, name);
    return driver && mp_bool(doc_path(driver->body, "spec.preventPodSchedulingIfMissing"), false);
}

enum driver_obstacle driver_obstacle(const struct driver_index *x, const struct driver_need *need,
                                     const struct object *node)
{
    const struct object *csi_node = world_get(x->world, kind_csinode, NULL, object_name(node));
    mp_each(it, drivers_of(csi_node)) {
        if (!mp_is(mp_get(it.value, "name"), need->name)) continue;
        int64_t limit = mp_i64(mp_path(it.value, "allocatable.count"), INT64_MAX);
        return is_full(x, need, node, limit) ? DRIVER_FULL : DRIVER_FITS;
    }
    if (need->is_required) return DRIVER_MISSING;
    if (!node_runs_agent(node)) return DRIVER_FITS;
    return !csi_node ? DRIVER_OLD_AGENT : need->somewhere ? DRIVER_MISSING : DRIVER_FITS;
}

/* --- storage capacity for new volumes --- */

static struct str room_key(struct buf *key, struct str class, struct str label, struct str value)
{
    const struct str parts[] = {class, label, value};
    buf_clear(key);
    for (size_t i = 0; i < 3; i++) {
        if (parts[i].n) buf_append(key, parts[i].p, parts[i].n);
        buf_putc(key, ' ');
    }
    return buf_str(key);
}

static void room_free(void *any)
{
    struct room *room = any;
    if (room) selector_free(room->nodes);
    mem_free(room);
}

static void room_count(struct driver_index *x, const struct object *capacity, bool adds)
{
    struct mp body = doc_root(capacity->body), largest = mp_get(body, "maximumVolumeSize");
    struct str label = {0}, value = {0};
    buf_auto struct buf key = BUF_INIT;
    struct room *room = mem_new(struct room);
    room->uid = capacity->id->uid;
    if (selector_from_doc(mp_get(body, "nodeTopology"), &room->nodes, NULL) < 0) {
        mem_free(room);
        return;
    }
    (void)quantity_value(mp_str(largest.type == MP_STR ? largest : mp_get(body, "capacity")),
                         &room->bytes);
    if (!selector_required_label(room->nodes, &label, &value)) label = value = (struct str){0};
    room_key(&key, mp_str(mp_get(body, "storageClassName")), label, value);
    if (adds) {
        map_put(&tally_up(&x->rooms, buf_str(&key))->inner, &room->uid, sizeof room->uid, room);
        return;
    }
    struct tally *t = tally_find(&x->rooms, buf_str(&key));
    if (t) room_free(map_del(&t->inner, &room->uid, sizeof room->uid));
    tally_down(&x->rooms, t);
    room_free(room);
}

bool driver_reports_capacity(const struct driver_index *x, const struct object *class)
{
    const struct object *driver =
        world_get(x->world, kind_csidriver, NULL, mp_str(doc_path(class->body, "provisioner")));
    return driver && mp_bool(doc_path(driver->body, "spec.storageCapacity"), false);
}

static bool any_room(const struct tally *t, int64_t bytes, struct mp labels)
{
    const struct room *room;
    for (size_t i = 0; t && (room = map_next(&t->inner, &i));)
        if (room->bytes >= bytes && selector_matches(room->nodes, labels)) return true;
    return false;
}

bool driver_has_capacity(const struct driver_index *x, const struct object *class, int64_t bytes,
                         const struct object *node)
{
    buf_auto struct buf key = BUF_INIT;
    struct mp labels = object_labels(node);
    struct str name = object_name(class), none = {0};
    mp_each(it, labels)
        if (any_room(tally_find(&x->rooms, room_key(&key, name, it.key, mp_str(it.value))), bytes,
                     labels))
            return true;
    return any_room(tally_find(&x->rooms, room_key(&key, name, none, none)), bytes, labels);
}

/* --- the index as a whole --- */

void driver_index_changed(struct driver_index *x, const struct change *c)
{
    if ((c->after ? c->after : c->before)->id->kind == kind_csinode) {
        csi_node_changed(x, c->before, c->after);
        return;
    }
    if (c->before) room_count(x, c->before, false);
    if (c->after) room_count(x, c->after, true);
    x->rooms_version++;
}

void driver_index_free(struct driver_index *x)
{
    tallies_free(&x->claims, free);
    tallies_free(&x->registered, free);
    tallies_free(&x->rooms, room_free);
}

void driver_index_restored(struct driver_index *x, struct world *w)
{
    driver_index_free(x);
    x->world = w;
}

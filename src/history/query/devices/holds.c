#include "history/query/devices/holds.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "history/query/sentence.h"
#include "proto/object/condition.h"
#include "proto/object/containers.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"
#include "proto/object/pod_claims.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/timefmt.h"

struct open_hold {
    struct hold hold;
    struct str key;
    uint64_t seen; /* The last round whose version still had this hold. */
    struct open_hold *next_unplaced;
};

struct holder {
    struct object *object;
    struct buf key;
    struct map open; /* The object's holds that have not ended, as struct open_hold. */
};

struct holds {
    struct hold_filter filter;
    struct arena *arena;
    struct map holders;
    /* Maps a pod's UID to a list of its holds that await its node. A claim is reserved before its pod is bound. */
    struct map unplaced;
    const struct hold *newest;
    size_t count;
    uint64_t round; /* Counts the calls of holds_apply. */
    struct buf key;
};

struct holds *holds_new(const struct hold_filter *filter)
{
    struct holds *h = mem_new(struct holds);
    *h = (struct holds){.filter = *filter, .arena = arena_new()};
    return h;
}

static void holder_free(struct holder *holder)
{
    object_unref(holder->object);
    buf_free(&holder->key);
    map_free(&holder->open);
    mem_free(holder);
}

void holds_free(struct holds *h)
{
    struct holder *holder;
    for (size_t i = 0; (holder = map_next(&h->holders, &i));) holder_free(holder);
    map_free(&h->holders);
    map_free(&h->unplaced);
    arena_free(h->arena);
    buf_free(&h->key);
    mem_free(h);
}

/* Leaves the object's key in h->key. */
static struct holder *holder_find(struct holds *h, const struct kind *kind, struct str ns,
                                  struct str name)
{
    buf_clear(&h->key);
    buf_printf(&h->key, "%d/%.*s/%.*s", kind == kind_pod, STR_ARGS(ns), STR_ARGS(name));
    return map_get(&h->holders, h->key.data, h->key.len);
}

struct object *holds_object(struct holds *h, const struct kind *kind, struct str ns,
                            struct str name)
{
    const struct holder *holder = h->holders.count ? holder_find(h, kind, ns, name) : NULL;
    return holder ? holder->object : NULL;
}

/* --- single holds --- */

static bool hold_awaits_node(const struct hold *hold)
{
    return !hold->node.n && hold->uid.n;
}

static bool hold_is_selected(const struct hold_filter *f, const struct hold *hold, struct str title)
{
    return (!f->pod.n || str_eq(f->pod, hold->pod)) &&
           (!f->claim.n || str_eq(f->claim, hold->claim)) &&
           (!f->node.n || str_eq(f->node, hold->node) || hold_awaits_node(hold)) &&
           (!f->device.n || memmem(title.p, title.n, f->device.p, f->device.n));
}

static struct open_hold *hold_open(struct holds *h, struct holder *holder, const struct hold *hold)
{
    struct open_hold *o = arena_new_of(h->arena, struct open_hold);
    *o = (struct open_hold){.hold = *hold, .key = buf_str(&h->key)};
    struct str *texts[] = {&o->key,       &o->hold.resource, &o->hold.device,
                           &o->hold.node, &o->hold.ns,       &o->hold.pod,
                           &o->hold.uid,  &o->hold.owner,    &o->hold.claim};
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        texts[i]->p = texts[i]->n ? arena_text(h->arena, *texts[i]) : "";
    o->hold.older = h->newest;
    h->newest = &o->hold;
    h->count++;
    map_put(&holder->open, o->key.p, o->key.n, o);
    if (hold_awaits_node(hold))
        o->next_unplaced = map_put(&h->unplaced, o->hold.uid.p, o->hold.uid.n, o);
    return o;
}

/* Records that the current version of the holder has this hold, which starts unless it is open already. */
static void hold_see(struct holds *h, struct holder *holder, const struct hold *hold)
{
    buf_clear(&h->key);
    buf_printf(&h->key, "%.*s/%.*s", STR_ARGS(hold->resource), STR_ARGS(hold->device));
    if (!hold_is_selected(&h->filter, hold, buf_str(&h->key))) return;
    buf_printf(&h->key, " %.*s %d", STR_ARGS(hold->uid), hold->admin_access);
    struct open_hold *o = map_get(&holder->open, h->key.data, h->key.len);
    if (!o && !hold->count) return;
    if (!o) o = hold_open(h, holder, hold);
    o->hold.count = hold->count;
    o->seen = h->round;
}

/* Adds what the pod tells about a hold. One that is older than the period began when the pod was placed. */
static void hold_describe_pod(struct hold *hold, const struct object *pod, struct buf *owner)
{
    struct mp reference = sentence_owner(pod);
    struct mp placed = mp_get(status_condition(pod->status, "PodScheduled"), "lastTransitionTime");
    int64_t placed_us;
    if (reference.type == MP_MAP)
        buf_printf(owner, "%.*s/%.*s", STR_ARGS(mp_str(mp_get(reference, "kind"))),
                   STR_ARGS(mp_str(mp_get(reference, "name"))));
    hold->owner = buf_str(owner);
    if (!hold->node.n) hold->node = istr_str(pod->node);
    if (!hold->from.revision && pod->node &&
        time_parse(mp_str(status_value(pod->status, placed)), &placed_us))
        hold->from = (struct hold_moment){.time_ms = placed_us / 1000};
}

/* --- extended resources --- */

/* Adds the names of the pod's extended resources as keys. Such a resource always has a limit. */
static void list_extended_resources(struct mp spec, struct map *names)
{
    pod_each_container(c, spec)
        mp_each(it, mp_path(c.value, "resources.limits"))
            if (it.key.n && memchr(it.key.p, '/', it.key.n) && !mp_is(it.value, "0"))
                map_put(names, it.key.p, it.key.n, names);
}

/* Sees a hold for each device of the resource that the node has reported, and returns their number. */
static size_t see_reported_devices(struct holds *h, struct holder *holder, struct mp status,
                                   struct hold hold)
{
    struct map ids = {0};
    hold.count = 1;
    pod_each_container_status(c, status, CONTAINERS_OF_TEMPLATE)
        mp_each(r, mp_get(c.value, "allocatedResourcesStatus")) {
            if (!str_eq(mp_str(mp_get(r.value, "name")), hold.resource)) continue;
            mp_each(d, mp_get(r.value, "resources")) {
                hold.device = mp_str(mp_get(d.value, "resourceID"));
                if (hold.device.n && !map_put(&ids, hold.device.p, hold.device.n, h))
                    hold_see(h, holder, &hold);
            }
        }
    size_t count = ids.count;
    map_free(&ids);
    return count;
}

/* A status without IDs, as after a restart of the node's agent, does not mean that the pod has lost its devices. */
static bool keep_open_holds(struct holds *h, struct holder *holder, struct str resource)
{
    struct open_hold *o;
    bool found = false;
    for (size_t i = 0; (o = map_next(&holder->open, &i));)
        if (str_eq(o->hold.resource, resource)) {
            o->seen = h->round;
            found = true;
        }
    return found;
}

static void see_pod(struct holds *h, struct holder *holder, struct hold hold)
{
    const struct object *pod = holder->object;
    if (!pod->node || pod_is_finished(pod)) return;
    buf_auto struct buf owner = BUF_INIT;
    char uid[UID_TEXT];
    struct map names = {0};
    struct mp spec = doc_path(pod->body, "spec");
    struct doc *status = status_whole(pod->status);
    hold.pod = object_name(pod);
    hold.uid = uid_str(&pod->id->uid, uid);
    hold_describe_pod(&hold, pod, &owner);
    for (struct open_hold *o = map_del(&h->unplaced, hold.uid.p, hold.uid.n); o;
         o = o->next_unplaced)
        if (!o->hold.to.revision) o->hold.node = str_of(arena_text(h->arena, hold.node));
    list_extended_resources(spec, &names);
    /* The claim has the holds of an extended resource that a DRA driver serves. */
    struct mp mappings = doc_path(status, "extendedResourceClaimStatus.requestMappings");
    mp_each(it, mappings) {
        struct str name = mp_str(mp_get(it.value, "resourceName"));
        if (name.n) map_del(&names, name.p, name.n);
    }
    for (size_t i = 0; i < names.cap; i++) {
        if (!names.slots[i].value) continue;
        hold.resource = (struct str){names.slots[i].key, names.slots[i].key_len};
        int64_t named = (int64_t)see_reported_devices(h, holder, doc_root(status), hold);
        if (!named && keep_open_holds(h, holder, hold.resource)) continue;
        int64_t requested = amount_of_containers(spec, "limits", hold.resource).milli / 1000;
        hold.count = requested > named ? requested - named : 0;
        hold_see(h, holder, &hold);
    }
    map_free(&names);
    doc_unref(status);
}

/* --- claims --- */

/* Returns the node to which the devices are attached, or nothing if several nodes can reach them. */
static struct str allocation_node(struct mp allocation)
{
    struct mp terms = mp_path(allocation, "nodeSelector.nodeSelectorTerms");
    struct mp field = mp_at(mp_get(mp_at(terms, 0), "matchFields"), 0);
    bool is_one = terms.count == 1 && mp_is(mp_get(field, "operator"), "In") &&
                  mp_get(field, "values").count == 1;
    return is_one ? mp_str(mp_at(mp_get(field, "values"), 0)) : STR("");
}

static void see_allocation(struct holds *h, struct holder *holder, struct mp allocation,
                           struct hold hold)
{
    mp_each(it, mp_path(allocation, "devices.results")) {
        mem_auto char *device = mem_printf("%.*s/%.*s", STR_ARGS(mp_str(mp_get(it.value, "pool"))),
                                           STR_ARGS(mp_str(mp_get(it.value, "device"))));
        hold.resource = mp_str(mp_get(it.value, "driver"));
        hold.device = str_of(device);
        hold.admin_access = mp_bool(mp_get(it.value, "adminAccess"), false);
        hold_see(h, holder, &hold);
    }
}

static void see_claim(struct holds *h, struct holder *holder, struct hold of_claim)
{
    const struct object *claim = holder->object;
    struct mp allocation = status_path(claim->status, "allocation");
    bool has_pods = false;
    of_claim.claim = object_name(claim);
    of_claim.node = allocation_node(allocation);
    of_claim.count = 1;
    mp_each(it, status_path(claim->status, "reservedFor")) {
        if (!claim_consumer_is_pod(it.value)) continue;
        buf_auto struct buf owner = BUF_INIT;
        char uid[UID_TEXT];
        struct hold hold = of_claim;
        hold.pod = mp_str(mp_get(it.value, "name"));
        hold.uid = mp_str(mp_get(it.value, "uid"));
        const struct object *pod = holds_object(h, kind_pod, hold.ns, hold.pod);
        if (pod && str_eq(hold.uid, uid_str(&pod->id->uid, uid)))
            hold_describe_pod(&hold, pod, &owner);
        see_allocation(h, holder, allocation, hold);
        has_pods = true;
    }
    if (!has_pods) see_allocation(h, holder, allocation, of_claim);
}

/* --- versions --- */

void holds_apply(struct holds *h, const struct ident *id, struct object *after,
                 struct hold_moment at)
{
    const struct hold hold = {.ns = istr_str(id->ns), .from = at};
    struct holder *holder = holder_find(h, id->kind, hold.ns, (struct str){id->name, id->name_len});
    if (!holder) {
        holder = mem_zalloc(sizeof *holder);
        buf_append(&holder->key, h->key.data, h->key.len);
        map_put(&h->holders, holder->key.data, holder->key.len, holder);
    }
    struct object *before = holder->object;
    holder->object = object_ref(after);
    h->round++;
    if (after) (id->kind == kind_pod ? see_pod : see_claim)(h, holder, hold);
    struct open_hold *o;
    for (size_t i = 0; (o = map_next(&holder->open, &i));) {
        if (o->seen == h->round && o->hold.count) continue;
        o->hold.to = at;
        map_del(&holder->open, o->key.p, o->key.n);
    }
    if (!after) holder_free(map_del(&h->holders, holder->key.data, holder->key.len));
    object_unref(before);
}

bool holds_is_listed(const struct holds *h, const struct hold *hold)
{
    return hold->count && (!h->filter.node.n || str_eq(h->filter.node, hold->node));
}

const struct hold *holds_newest(const struct holds *h)
{
    return h->newest;
}

size_t holds_count(const struct holds *h)
{
    return h->count;
}

const struct object *holds_next_object(const struct holds *h, size_t *cursor)
{
    const struct holder *holder = map_next(&h->holders, cursor);
    return holder ? holder->object : NULL;
}

/* Maintains the index from owners to the objects that reference them. It is updated with every change. */
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"

#include "base/digest.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"
#include "proto/object/owners.h"

#include <assert.h>

struct owner *owners_find(const struct collector *c, const struct uid *uid)
{
    return map_get(&c->owners, uid, sizeof *uid);
}

static struct owner *owners_make(struct collector *c, const struct uid *uid)
{
    struct owner *o = owners_find(c, uid);
    if (o) return o;
    o = mem_new(struct owner);
    o->uid = *uid;
    o->check_from = IDENT_SET_END;
    delay_queue_item_init(&o->queue_item);
    map_put(&c->owners, &o->uid, sizeof o->uid, o);
    return o;
}

static void owner_free(struct owner *o)
{
    delay_queue_remove(&o->queue_item);
    ident_set_clear(&o->dependents);
    ident_set_clear(&o->unchecked);
    mem_free(o);
}

bool owner_waits(const struct owner *o)
{
    return o->state == OWNER_ORPHANS || o->state == OWNER_FOREGROUND;
}

/* Frees the index entry if the owner has no dependents and is not waiting for the collector. Returns whether it did. */
static bool owners_release(struct collector *c, struct owner *o)
{
    if (ident_set_count(&o->dependents) || owner_waits(o)) return false;
    map_del(&c->owners, &o->uid, sizeof o->uid);
    owner_free(o);
    return true;
}

bool owner_is_in_foreground(const struct object *o)
{
    return o->deleted_s && body_has_finalizer(o->body, "foregroundDeletion");
}

static enum owner_state state_of(const struct object *o)
{
    if (!o) return OWNER_ABSENT;
    if (o->deleted_s && body_has_finalizer(o->body, "orphan")) return OWNER_ORPHANS;
    return owner_is_in_foreground(o) ? OWNER_FOREGROUND : OWNER_STAYS;
}

bool owner_refresh(struct collector *c, struct owner *o, const struct object *object)
{
    enum owner_state state = state_of(object);
    if (state != o->state) o->check_from = 0;
    o->state = state;
    return !owners_release(c, o);
}

struct object *owners_object(const struct collector *c, const struct uid *uid, istr dependent_ns)
{
    struct actor *a = world_by_uid(c->world, uid);
    if (!a || !a->object) return NULL;
    return !a->ns || a->ns == dependent_ns ? a->object : NULL;
}

static void owner_enqueue(struct collector *c, struct owner *o, uint64_t revision)
{
    o->cause = revision;
    delay_queue_add(&c->queue, &o->queue_item);
}

static struct mp owners_of(const struct object *o)
{
    return o ? doc_path(o->body, "metadata.ownerReferences") : (struct mp){0};
}

/* Stores the key of the reference's owner in the index. Returns false if its UID is made up. */
static bool owner_key(struct mp reference, struct uid *out)
{
    if (owner_reference_uid(reference, out)) return true;
    struct mp text = mp_get(reference, "uid");
    struct digest digest = digest_of(text.raw.p, text.raw.n);
    memcpy(out->bytes, &digest, sizeof out->bytes);
    return false;
}

static struct owner *owner_of(const struct collector *c, struct mp reference)
{
    struct uid uid;
    owner_key(reference, &uid);
    return owners_find(c, &uid);
}

static void count_reference(struct owner *o, const struct object *dependent, struct mp reference,
                            int sign)
{
    ident_set_update(&o->dependents, dependent->id, sign);
    if (mp_bool(mp_get(reference, "blockOwnerDeletion"), false)) o->blocking += (uint32_t)sign;
    if (owner_is_in_foreground(dependent)) o->in_foreground += (uint32_t)sign;
}

/* Makes sure that the dependent will be checked, unless the owner keeps it. Returns whether it will. */
static bool mark_unchecked(const struct collector *c, struct owner *o, const struct ident *id)
{
    if (o->state == OWNER_STAYS && owners_object(c, &o->uid, id->ns)) return false;
    if (ident_key(id) < o->check_from) ident_set_update(&o->unchecked, id, 1);
    return true;
}

void owners_recheck(struct collector *c, const struct object *dependent)
{
    mp_each(it, owners_of(dependent)) {
        struct owner *o = owner_of(c, it.value);
        if (o && ident_set_has(&o->dependents, dependent->id) &&
            mark_unchecked(c, o, dependent->id))
            delay_queue_add_at(&c->queue, &o->queue_item, o->next_ms);
    }
}

static void unlink_dependent(struct collector *c, const struct object *before, uint64_t revision)
{
    mp_each(it, owners_of(before)) {
        struct owner *o = owner_of(c, it.value);
        if (!o) continue;
        count_reference(o, before, it.value, -1);
        ident_set_update(&o->unchecked, before->id, -1);
        if (owner_waits(o)) owner_enqueue(c, o, revision);
        owners_release(c, o);
    }
}

/* Returns whether the owner could be removed without the collector being notified. */
static bool is_undelivered(const struct collector *c, const struct owner *o)
{
    const struct actor *a = c->subscriber.behind ? world_by_uid(c->world, &o->uid) : NULL;
    return a && !world_has_delivered(&c->subscriber, a);
}

static void link_dependent(struct collector *c, const struct object *after, uint64_t revision)
{
    mp_each(it, owners_of(after)) {
        struct uid uid;
        bool is_uuid = owner_key(it.value, &uid);
        struct owner *o = owners_make(c, &uid);
        o->is_made_up = !is_uuid;
        count_reference(o, after, it.value, 1);
        if (mark_unchecked(c, o, after->id) || is_undelivered(c, o)) owner_enqueue(c, o, revision);
    }
}

/* Handles the change of an object in its possible role as an owner. */
static void owner_changed(struct collector *c, const struct uid *uid, const struct object *after,
                          uint64_t revision)
{
    bool stays = state_of(after) == OWNER_STAYS;
    struct owner *o = after && !stays ? owners_make(c, uid) : owners_find(c, uid);
    if (!o) return;
    o->gone = !after;
    if (!stays) owner_enqueue(c, o, revision);
    owner_refresh(c, o, after);
}

void owners_changed(struct collector *c, const struct object *before, const struct object *after,
                    uint64_t revision)
{
    assert(before || after);
    const struct ident *id = (after ? after : before)->id;
    bool same = before && after && before->body == after->body &&
                owner_is_in_foreground(before) == owner_is_in_foreground(after);
    if (!same && before) {
        unlink_dependent(c, before, revision);
        if (id->kind == kind_crd) owner_kinds_update(c, before, -1);
    }
    if (!same && after) {
        link_dependent(c, after, revision);
        if (id->kind == kind_crd) owner_kinds_update(c, after, 1);
    }
    if (!before || !after || after->deleted_s) owner_changed(c, &id->uid, after, revision);
}

void owners_clear(struct collector *c)
{
    struct owner *o;
    for (size_t i = 0; (o = map_next(&c->owners, &i));) owner_free(o);
    map_free(&c->owners);
    tally_clear(&c->crd_scopes);
}

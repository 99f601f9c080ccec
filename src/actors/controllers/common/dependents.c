#include "actors/controllers/common/dependents.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pods.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"
#include "proto/object/owners.h"

#include <assert.h>

struct dependents_owner {
    struct uid uid;
    struct adopter adopter;
    uint64_t cause;
    max_align_t state[];
};

static void owner_enqueue(struct dependents *d, const struct object *owner, uint64_t revision)
{
    work_queue_add(&d->controller->queue, d->owner_kind, owner->id->ns, object_name(owner),
                   revision);
}

static void on_offer(struct adoption *a, struct adopter *owner, uint64_t revision)
{
    owner_enqueue(container_of(a, struct dependents, adoption), owner->object, revision);
}

void dependents_init(struct dependents *d, struct reconciler *controller,
                     const struct kind *owner_kind, const struct kind *kind)
{
    *d = (struct dependents){.controller = controller,
                             .owner_kind = owner_kind,
                             .kind = kind,
                             .adoption = {.world = controller->world, .offered = on_offer}};
}

static void forget_last(struct dependents *d)
{
    doc_unref(d->last_body);
    d->last_body = NULL;
}

static void owner_free(struct dependents *d, struct dependents_owner *o)
{
    if (d->state_clear) d->state_clear(o->state);
    adopter_clear(&d->adoption, &o->adopter);
    mem_free(o);
}

void dependents_free(struct dependents *d)
{
    struct dependents_owner *o;
    for (size_t i = 0; (o = map_next(&d->owners, &i));) owner_free(d, o);
    map_free(&d->owners);
    orphans_clear(&d->adoption.orphans);
    forget_last(d);
}

/* --- dependents --- */

/* Returns the owner of the object, or NULL if the object is settled or has no owner of the indexed kind. Sets *orphan
 * if the object has no controller at all and is not being deleted. */
static struct dependents_owner *owner_of(struct dependents *d, const struct object *o, bool *orphan)
{
    *orphan = false;
    if (!o) return NULL;
    if (d->last_body != o->body) {
        struct uid uid;
        struct mp reference = body_controller(o->body);
        forget_last(d);
        d->last_body = doc_ref(o->body);
        d->last_orphan = reference.type == MP_END;
        d->last_owner =
            owner_reference_uid(reference, &uid) ? map_get(&d->owners, &uid, sizeof uid) : NULL;
    }
    *orphan = d->last_orphan && !o->deleted_s;
    /* An owner reference is valid only within the object's own namespace. */
    bool mine = d->last_owner && d->last_owner->adopter.object->id->ns == o->id->ns;
    return mine && !(d->is_settled && d->is_settled(o)) ? d->last_owner : NULL;
}

/* Returns whether the object no longer counts for its owner because it was removed, is being deleted, or is a finished
 * pod. */
static bool is_lost(const struct object *o)
{
    return !o || o->deleted_s || (o->id->kind == kind_pod && pod_is_finished(o));
}

static void dependent_changed(struct dependents *d, const struct object *before,
                              struct object *after, uint64_t revision)
{
    bool was_orphan, is_orphan;
    struct dependents_owner *was = owner_of(d, before, &was_orphan);
    struct dependents_owner *is = owner_of(d, after, &is_orphan);
    /* An object that named its owner before the owner existed has not joined it yet. */
    if (before && was && before->revision < was->adopter.object->id->created_revision &&
        !ident_set_has(&was->adopter.members, before->id))
        was = NULL;
    if (before && was && was != is) {
        adopter_member_changed(&d->adoption, &was->adopter, before, NULL);
        if (d->moved) d->moved(d, was->adopter.object, before, NULL);
        was->cause = revision;
        owner_enqueue(d, was->adopter.object, revision);
    }
    if (after && is) {
        bool stays = was == is;
        adopter_member_changed(&d->adoption, &is->adopter, stays ? before : NULL, after);
        if (d->moved) d->moved(d, is->adopter.object, stays ? before : NULL, after);
        if (stays && is_lost(after) && !is_lost(before)) is->cause = revision;
        owner_enqueue(d, is->adopter.object, revision);
    }
    adoption_orphan_changed(&d->adoption, was_orphan ? before : NULL, is_orphan ? after : NULL,
                            revision);
}

/* --- owners --- */

static struct selector *selector_of(const struct object *owner)
{
    struct mp given = doc_path(owner->body, "spec.selector");
    struct selector *selector = NULL;
    return given.type != MP_MAP || selector_from_doc(given, &selector, NULL) ? NULL : selector;
}

static bool has_same_selector(const struct object *before, const struct object *after)
{
    static const char path[] = "spec.selector";
    return before->body == after->body ||
           mp_same(doc_path(before->body, path), doc_path(after->body, path));
}

static void owner_changed(struct dependents *d, const struct object *before, struct object *after,
                          uint64_t revision)
{
    assert(before || after);
    const struct uid *uid = &(after ? after : before)->id->uid;
    struct dependents_owner *o = map_get(&d->owners, uid, sizeof *uid);
    if (!after) {
        if (!o) return;
        map_del(&d->owners, uid, sizeof *uid);
        forget_last(d);
        owner_free(d, o);
        return;
    }
    if (!o) {
        o = mem_zalloc(sizeof *o + d->state_size);
        o->uid = *uid;
        map_put(&d->owners, &o->uid, sizeof o->uid, o);
        forget_last(d);
    }
    bool same = o->adopter.object && before && has_same_selector(before, after);
    /* The last revision of an owner that a new leader receives need not be the one that set its spec. */
    if (!before && d->controller->subscriber.behind) revision = 0;
    o->adopter.object = after;
    if (!same) adopter_set_selector(&d->adoption, &o->adopter, selector_of(after), revision);
    /* Only a new generation counts as a cause. The controller's own updates of the metadata are not user requests. */
    if (!before || before->generation != after->generation) o->cause = revision;
    owner_enqueue(d, after, revision);
}

void dependents_changed(struct dependents *d, const struct change *change)
{
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == d->owner_kind)
        owner_changed(d, change->before, change->after, change->revision);
    else if (kind == d->kind)
        dependent_changed(d, change->before, change->after, change->revision);
    if (change_gives_up(change, d->last_body)) forget_last(d);
}

void dependents_restored(struct dependents *d)
{
    dependents_free(d);
    d->adoption.accepts = d->accepts;
}

static struct dependents_owner *find_owner(const struct dependents *d, const struct object *owner)
{
    return map_get(&d->owners, &owner->id->uid, sizeof owner->id->uid);
}

uint64_t dependents_cause(const struct dependents *d, const struct object *owner)
{
    const struct dependents_owner *o = find_owner(d, owner);
    return o && o->cause ? o->cause : owner->revision;
}

void *dependents_state(const struct dependents *d, const struct object *owner)
{
    return find_owner(d, owner)->state;
}

/* --- lists --- */

void object_list_free(struct object_list *list)
{
    mem_free(list->at);
    *list = (struct object_list){0};
}

const struct ident_set *dependents_set(const struct dependents *d, const struct object *owner)
{
    return &find_owner(d, owner)->adopter.members;
}

struct object_list dependents_list(const struct dependents *d, const struct object *owner)
{
    const struct dependents_owner *o = find_owner(d, owner);
    struct object_list list = {0};
    if (!o) return list;
    list.at = mem_alloc((ident_set_count(&o->adopter.members) + 1) * sizeof(struct object *));
    ident_set_each(e, &o->adopter.members) {
        struct object *dependent = ident_object(d->controller->world, e->id);
        if (dependent) list.at[list.count++] = dependent;
    }
    return list;
}

/* Returns the body that the object has after the owner adopts it (`adopt` is true) or releases it. */
static struct doc *claimed_body(const struct dependents *d, const struct object *o,
                                const struct object *owner, bool adopt)
{
    struct doc *body =
        adopt ? body_with_controller(o->body, owner) : body_without_owner(o->body, owner);
    if (!d->finalizer) return body;
    struct doc *held = adopt ? body_with_finalizer(body, d->finalizer)
                             : body_without_finalizer(body, d->finalizer);
    doc_unref(body);
    return held;
}

unsigned dependents_claim(struct dependents *d, struct work_item *item, const struct object *owner)
{
    struct dependents_owner *o = find_owner(d, owner);
    unsigned sent = 0;
    while (o && adopter_has_work(&o->adopter)) {
        struct adoption_step step;
        /* The next pass waits for the results of this one. */
        if (!adopter_step(&d->adoption, &o->adopter, &step) && sent) break;
        if (step.object) {
            struct command *c =
                command_claim(step.object, item->queue->user, o->adopter.selector_revision);
            c->body = claimed_body(d, step.object, owner, step.adopts);
            work_item_send(item, c);
            sent++;
        }
        if (work_item_yields(item)) return sent ? sent : 1;
    }
    return sent;
}

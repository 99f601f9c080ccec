#include "actors/controllers/common/dependents.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pods.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"

#include <assert.h>

struct dependents_owner {
    struct uid uid;
    struct object *object; /* The current version of the owner, borrowed from the world. */
    /* Maps the UID of each dependent to its current struct object, which is borrowed from the world. */
    struct map objects;
    struct selector *selector;
    struct selector_index_entry entry;
    uint64_t cause;
    /* The revision at which the selector was set, or 0 if that was before the index was rebuilt. */
    uint64_t selector_revision;
    bool may_adopt;  /* An orphan may match the selector. */
    bool unselected; /* A dependent may no longer match the selector. */
};

struct orphan_namespace {
    istr name;
    /* Maps a UID to its struct object. Orphans that are being deleted are left out. */
    struct map objects;
};

void dependents_init(struct dependents *d, struct reconciler *controller,
                     const struct kind *owner_kind, const struct kind *kind)
{
    *d = (struct dependents){.controller = controller, .owner_kind = owner_kind, .kind = kind};
}

static void forget_last(struct dependents *d)
{
    doc_unref(d->last_body);
    d->last_body = NULL;
}

static void owner_free(struct dependents *d, struct dependents_owner *o)
{
    selector_index_remove(&d->selectors, &o->entry);
    selector_free(o->selector);
    map_free(&o->objects);
    mem_free(o);
}

void dependents_free(struct dependents *d)
{
    struct dependents_owner *o;
    for (size_t i = 0; (o = map_next(&d->owners, &i));) owner_free(d, o);
    map_free(&d->owners);
    struct orphan_namespace *ns;
    for (size_t i = 0; (ns = map_next(&d->orphans, &i));) {
        map_free(&ns->objects);
        mem_free(ns);
    }
    map_free(&d->orphans);
    forget_last(d);
}

static void owner_enqueue(struct dependents *d, const struct dependents_owner *o, uint64_t revision)
{
    work_queue_add(&d->controller->queue, d->owner_kind, o->object->id->ns, object_name(o->object),
                   revision);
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
    bool mine = d->last_owner && d->last_owner->object->id->ns == o->id->ns;
    return mine && !(d->is_settled && d->is_settled(o)) ? d->last_owner : NULL;
}

/* Returns whether the owner would adopt or keep the object. The owner must have a selector. */
static bool is_claimed(const struct dependents *d, const struct dependents_owner *o,
                       const struct object *dependent)
{
    return selector_matches(o->selector, object_labels(dependent)) &&
           (!d->accepts || d->accepts(o->object, dependent));
}

struct offer {
    struct dependents *dependents;
    const struct object *orphan;
    uint64_t revision;
};

static void on_selector(void *ctx, struct selector_index_entry *entry)
{
    const struct offer *offer = ctx;
    struct dependents_owner *o = container_of(entry, struct dependents_owner, entry);
    if (!is_claimed(offer->dependents, o, offer->orphan)) return;
    o->may_adopt = true;
    owner_enqueue(offer->dependents, o, offer->revision);
}

static void orphan_put(struct dependents *d, struct object *o)
{
    istr name = o->id->ns;
    struct orphan_namespace *ns = map_get(&d->orphans, &name, sizeof name);
    if (!ns) {
        ns = mem_new(struct orphan_namespace);
        ns->name = name;
        map_put(&d->orphans, &ns->name, sizeof ns->name, ns);
    }
    map_put(&ns->objects, &o->id->uid, sizeof o->id->uid, o);
}

static void orphan_remove(struct dependents *d, const struct object *o)
{
    istr name = o->id->ns;
    struct orphan_namespace *ns = map_get(&d->orphans, &name, sizeof name);
    if (!ns || !map_del(&ns->objects, &o->id->uid, sizeof o->id->uid) || ns->objects.count) return;
    map_del(&d->orphans, &name, sizeof name);
    map_free(&ns->objects);
    mem_free(ns);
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
    if (before && was && was != is) {
        map_del(&was->objects, &before->id->uid, sizeof before->id->uid);
        if (d->moved) d->moved(d, was->object, before, NULL);
        was->cause = revision;
        owner_enqueue(d, was, revision);
    }
    if (after && is) {
        map_put(&is->objects, &after->id->uid, sizeof after->id->uid, after);
        if (d->moved) d->moved(d, is->object, was == is ? before : NULL, after);
        if (was == is && is_lost(after) && !is_lost(before)) is->cause = revision;
        bool is_new = !before || was != is || before->body != after->body;
        is->unselected |= is_new && is->selector && !is_claimed(d, is, after);
        owner_enqueue(d, is, revision);
    }
    if (before && was_orphan && !is_orphan) orphan_remove(d, before);
    if (!after || !is_orphan) return;
    orphan_put(d, after);
    if (before && was_orphan && before->body == after->body) return;
    struct offer offer = {d, after, revision};
    selector_index_each(&d->selectors, after->id->ns, object_labels(after), on_selector, &offer);
}

/* --- owners --- */

static void owner_read_selector(struct dependents *d, struct dependents_owner *o, uint64_t revision)
{
    struct mp selector = doc_path(o->object->body, "spec.selector");
    selector_index_remove(&d->selectors, &o->entry);
    selector_free(o->selector);
    o->selector = NULL;
    if (selector.type != MP_MAP || selector_from_doc(selector, &o->selector, NULL))
        o->selector = NULL;
    selector_index_put(&d->selectors, o->object->id->ns, o->selector, &o->entry);
    o->selector_revision = revision;
    o->may_adopt = o->unselected = true;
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
        o = mem_new(struct dependents_owner);
        o->uid = *uid;
        map_put(&d->owners, &o->uid, sizeof o->uid, o);
        forget_last(d);
    }
    bool same = o->object && before && has_same_selector(before, after);
    o->object = after;
    if (!same) owner_read_selector(d, o, revision);
    /* Only a new generation counts as a cause. The controller's own updates of the metadata are not user requests. */
    if (!before || before->generation != after->generation) o->cause = revision;
    owner_enqueue(d, o, revision);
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
    struct world *w = d->controller->world;
    const struct dependents settings = {.controller = d->controller,
                                        .owner_kind = d->owner_kind,
                                        .kind = d->kind,
                                        .accepts = d->accepts,
                                        .moved = d->moved,
                                        .is_settled = d->is_settled,
                                        .finalizer = d->finalizer};
    dependents_free(d);
    *d = settings;
    for (struct actor *a = world_first(w, d->owner_kind, NULL); a; a = world_next(a, NULL))
        owner_changed(d, NULL, a->object, 0);
    /* Each orphan finds its possible owners through the selector index, so the owners need not scan all orphans. */
    struct dependents_owner *o;
    for (size_t i = 0; (o = map_next(&d->owners, &i));) o->may_adopt = false;
    if (d->kind == kind_pod) return; /* Pods are delivered later, as changes. */
    for (struct actor *a = world_first(w, d->kind, NULL); a; a = world_next(a, NULL))
        dependent_changed(d, NULL, a->object, 0);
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

/* --- lists --- */

void object_list_free(struct object_list *list)
{
    mem_free(list->at);
    *list = (struct object_list){0};
}

/* Returns all objects in the map, oldest first. If `owner` is not NULL, returns only the objects that are not being
 * deleted and for which is_claimed equals `claimed`. */
static struct object_list list_objects(const struct dependents *d, const struct map *objects,
                                       const struct dependents_owner *owner, bool claimed)
{
    struct object_list list = {.at = mem_alloc((objects->count + 1) * sizeof(struct object *))};
    struct object *o;
    for (size_t i = 0; (o = map_next(objects, &i));)
        if (!owner || (!o->deleted_s && is_claimed(d, owner, o) == claimed))
            list.at[list.count++] = o;
    pods_sort_by_age(list.at, list.count);
    return list;
}

struct object_list dependents_list(const struct dependents *d, const struct object *owner)
{
    const struct dependents_owner *o = find_owner(d, owner);
    return o ? list_objects(d, &o->objects, NULL, true) : (struct object_list){0};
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

static unsigned claim_each(const struct dependents *d, struct work_item *item,
                           const struct dependents_owner *owner, const struct object_list *list,
                           bool adopt)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct object *o = list->at[i];
        struct command *c = command_claim(o, item->queue->user, owner->selector_revision);
        c->body = claimed_body(d, o, owner->object, adopt);
        work_item_send(item, c);
    }
    return (unsigned)list->count;
}

unsigned dependents_claim(struct dependents *d, struct work_item *item, const struct object *owner)
{
    struct dependents_owner *o = find_owner(d, owner);
    if (!o || !o->selector || owner->deleted_s) return 0;
    unsigned sent = 0;
    istr name = owner->id->ns;
    const struct orphan_namespace *ns = map_get(&d->orphans, &name, sizeof name);
    if (o->may_adopt && ns) {
        object_list_auto orphans = list_objects(d, &ns->objects, o, true);
        sent += claim_each(d, item, o, &orphans, true);
    }
    if (o->unselected) {
        object_list_auto others = list_objects(d, &o->objects, o, false);
        sent += claim_each(d, item, o, &others, false);
    }
    /* If a command is rejected, the owner is reconciled again and has to repeat the search. */
    o->may_adopt = o->unselected = sent > 0;
    return sent;
}

/* Breaks ownership cycles, in which each object is deleted in the foreground and waits for the next one. As in
 * Kubernetes, an object that waits for another waiting object is assumed to be part of a cycle and stops blocking its
 * owners. This heuristic can also affect an object that is not in a cycle. */
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

static bool waits_in_foreground(const struct object *o)
{
    return o->deleted_s && body_has_finalizer(o->body, "foregroundDeletion");
}

static bool blocks_an_owner(const struct object *o)
{
    struct mp list = doc_path(o->body, "metadata.ownerReferences");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
        if (mp_bool(mp_get(it.value, "blockOwnerDeletion"), false)) return true;
    return false;
}

bool ownership_cycle_suspected(const struct collector *c, const struct object *o)
{
    struct owner *as_owner = owners_find(c, &o->id->uid);
    if (!as_owner || !waits_in_foreground(o) || !blocks_an_owner(o)) return false;
    struct ident *id;
    for (size_t i = 0; (id = map_next(&as_owner->dependents, &i));) {
        struct actor *a = world_by_uid(c->world, &id->uid);
        if (a && a->object && waits_in_foreground(a->object)) return true;
    }
    return false;
}

struct doc *ownership_cycle_broken(const struct object *o)
{
    record_list_auto struct record_list list = {0};
    struct mp references = doc_path(o->body, "metadata.ownerReferences");
    for (struct mp_iter it = mp_items(references); mp_iter_next(&it);)
        record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_BOOL("blockOwnerDeletion", false)));
    return edit_field(o->body, FIELD_LIST("metadata.ownerReferences", &list));
}

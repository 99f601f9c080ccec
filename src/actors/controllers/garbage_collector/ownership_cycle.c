/* Breaks ownership cycles, in which each object is deleted in the foreground and waits for the next one. As in
 * Kubernetes, an object that waits for another waiting object is assumed to be part of a cycle and stops blocking its
 * owners. This heuristic can also affect an object that is not in a cycle. */
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"
#include "proto/object/object_fields.h"

static bool blocks_an_owner(const struct object *o)
{
    struct mp list = doc_path(o->body, "metadata.ownerReferences");
    mp_each(it, list)
        if (mp_bool(mp_get(it.value, "blockOwnerDeletion"), false)) return true;
    return false;
}

bool ownership_cycle_suspected(const struct collector *c, const struct object *o)
{
    struct owner *as_owner = owners_find(c, &o->id->uid);
    return as_owner && as_owner->in_foreground && owner_is_in_foreground(o) && blocks_an_owner(o);
}

struct doc *ownership_cycle_broken(const struct object *o)
{
    record_list_auto struct record_list list = {0};
    struct mp references = doc_path(o->body, "metadata.ownerReferences");
    mp_each(it, references)
        record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_BOOL("blockOwnerDeletion", false)));
    return edit_field(o->body, FIELD_LIST("metadata.ownerReferences", &list));
}

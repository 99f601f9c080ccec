#include "proto/object/unschedulable.h"

#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

struct mp unschedulable_condition(struct object_status status)
{
    struct mp c = status_condition(status, "PodScheduled");
    bool is_unschedulable =
        mp_is(mp_get(c, "status"), "False") && mp_is(mp_get(c, "reason"), "Unschedulable");
    return is_unschedulable ? c : (struct mp){0};
}

bool unschedulable_is_current(const struct object *pod)
{
    struct mp c = unschedulable_condition(pod->status);
    return c.type != MP_END && mp_i64(mp_get(c, "observedGeneration"), 1) >= object_generation(pod);
}

struct doc *status_observe_condition(struct doc *status, const char *type, uint32_t generation)
{
    record_list_auto struct record_list conditions = {0};
    mp_each(it, doc_path(status, "conditions"))
        record_list_add(&conditions, mp_is(mp_get(it.value, "type"), type)
                                         ? FIELD_EDIT(NULL, it.value,
                                                      FIELD_INT("observedGeneration", generation))
                                         : FIELD_VALUE(NULL, it.value));
    return replace_field(status, FIELD_LIST("conditions", &conditions));
}

struct doc *unschedulable_with_generation(struct object_status status, uint32_t generation)
{
    return status_observe_condition(status_whole(status), "PodScheduled", generation);
}

struct doc *unschedulable_shown_status(const struct object *o)
{
    if (o->node || o->source_version || o->id->kind != kind_pod) return NULL;
    struct mp c = unschedulable_condition(o->status);
    if (c.type == MP_END || mp_get(c, "observedGeneration").type != MP_END) return NULL;
    return unschedulable_with_generation(o->status, 1);
}

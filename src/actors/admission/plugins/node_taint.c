#include "actors/admission/plugins/node_taint.h"

#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

struct doc *node_taint_new(struct doc *body, const struct doc *status)
{
    static const char not_ready[] = "node.kubernetes.io/not-ready";
    struct mp old = doc_path(body, "spec.taints");
    if (doc_condition_is_true(status, "Ready")) return doc_ref(body);
    mp_each(it, old)
        if (mp_is(mp_get(it.value, "key"), not_ready)) return doc_ref(body);
    return edit_field(body, FIELD_ARRAY("spec.taints", FIELD_ITEMS_OF(old),
                                        RECORD(FIELD_TEXT("key", not_ready),
                                               FIELD_TEXT("effect", "NoSchedule"))));
}

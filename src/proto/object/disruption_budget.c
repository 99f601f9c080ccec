#include "proto/object/disruption_budget.h"

#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

struct doc *budget_with_condition(struct doc *status, const char *failure, int64_t now_s)
{
    record_list_auto struct record_list conditions = {0};
    conditions_list_others(doc_path(status, "conditions"), BUDGET_CONDITION, &conditions);
    bool allowed = mp_i64(doc_path(status, "disruptionsAllowed"), 0) > 0;
    const char *value = allowed ? "True" : "False";
    const char *reason = allowed ? "SufficientPods" : "InsufficientPods";
    struct mp old = doc_condition(status, BUDGET_CONDITION);
    /* A metav1.Condition always has a message field, even if it is empty. */
    record_list_add(&conditions,
                    RECORD(FIELD_TEXT("type", BUDGET_CONDITION), FIELD_TEXT("status", value),
                           FIELD_COPY("observedGeneration", doc_root(status)),
                           mp_is(mp_get(old, "status"), value)
                               ? FIELD_COPY("lastTransitionTime", old)
                               : FIELD_TIME("lastTransitionTime", now_s),
                           FIELD_TEXT("reason", failure ? BUDGET_SYNC_FAILED : reason),
                           FIELD_TEXT("message", failure)));
    return replace_field(status, FIELD_LIST("conditions", &conditions));
}

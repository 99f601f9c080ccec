/* Converts the selector of a PodDisruptionBudget. An empty selector selects no pods in policy/v1beta1, but all pods in
 * the stable version. Each version expresses the other meaning with a requirement on a label that no pod has: Exists
 * selects no pods, and DoesNotExist selects all pods. */
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

static const char label[] = "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";

static bool is_empty(struct mp selector)
{
    return selector.type == MP_MAP && !mp_get(selector, "matchLabels").count &&
           !mp_get(selector, "matchExpressions").count;
}

/* Returns whether the selector consists of a single requirement that applies `operator` to the special label. */
static bool is_label_expression(struct mp selector, const char *operator)
{
    struct mp list = mp_get(selector, "matchExpressions"), first = mp_at(list, 0);
    return !mp_get(selector, "matchLabels").count && list.count == 1 &&
           mp_is(mp_get(first, "key"), label) && mp_is(mp_get(first, "operator"), operator);
}

convert_fn convert_budget_spec;
void convert_budget_spec(enum conversion how, struct mp object, struct buf *out)
{
    const char *of_empty = how == TO_STORED ? "Exists" : "DoesNotExist";
    const char *to_empty = how == TO_STORED ? "DoesNotExist" : "Exists";
    struct mp selector = mp_get(object, "selector");
    struct record_field expression =
        RECORD(FIELD_TEXT("key", label), FIELD_TEXT("operator", of_empty));
    bool was_empty = selector.type != MP_END && is_empty(selector);
    bool changes =
        was_empty || (selector.type != MP_END && is_label_expression(selector, to_empty));
    record_write(
        out,
        FIELD_EDIT(NULL, object,
                   FIELD_IF(changes, FIELD_MAP("selector",
                                               FIELD_IF(was_empty, FIELD_ARRAY("matchExpressions",
                                                                               expression))))));
}

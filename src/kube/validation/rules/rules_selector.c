/* Validation rules for label selectors, and for the matchExpressions that node selectors share with them. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

static bool selector_is_either(struct mp v, const char *a, const char *b)
{
    return mp_is(v, a) || mp_is(v, b);
}

void check_requirements(struct checker *c, struct mp requirements, bool of_nodes)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(requirements); mp_iter_next(&it); i++) {
        struct mp op = mp_get(it.value, "operator"), key = mp_get(it.value, "key");
        uint32_t values = mp_get(it.value, "values").count;
        size_t mark = path_field(&c->path, STR("matchExpressions"));
        path_index(&c->path, i);
        if (selector_is_either(op, "In", "NotIn")) {
            if (!values)
                check_required(c, "values", "must be specified when `operator` is 'In' or 'NotIn'");
        } else if (selector_is_either(op, "Exists", "DoesNotExist")) {
            if (values)
                check_forbidden(c, "values",
                                "may not be specified when `operator` is 'Exists' or "
                                "'DoesNotExist'");
        } else if (of_nodes && selector_is_either(op, "Gt", "Lt")) {
            if (values != 1)
                check_required(c, "values",
                               "must be specified single value when `operator` is 'Lt' or 'Gt'");
        } else {
            check_invalid(c, "operator", op, "not a valid selector operator");
        }
        const char *wrong = name_check_qualified(mp_str(key));
        if (wrong) check_invalid(c, "key", key, wrong);
        path_cut(&c->path, mark);
    }
}

check_fn check_label_selector;
void check_label_selector(struct checker *c, const struct check_scope *at)
{
    check_labels(c, "matchLabels", check_get(at, "matchLabels"));
    check_requirements(c, check_get(at, "matchExpressions"), false);
}

/* The values in matchExpressions must be valid label values. Kubernetes does not require this in a preferred node
 * affinity. */
check_fn check_selector_values;
void check_selector_values(struct checker *c, const struct check_scope *at)
{
    unsigned i = 0;
    if (!at->value.count || check_is_in(at, "core.v1.PreferredSchedulingTerm")) return;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        unsigned k = 0;
        for (struct mp_iter v = mp_items(mp_get(it.value, "values")); mp_iter_next(&v); k++) {
            const char *wrong = name_check_label_value(mp_str(v.value));
            if (!wrong) continue;
            mem_auto char *sub = mem_printf("matchExpressions[%u].values[%u]", i, k);
            check_invalid(c, sub, v.value, wrong);
        }
    }
}

/* Checks the label selector of a topology spread constraint. It is a separate rule so that rules.tsv can mark it as
 * newer than the rules for other selectors. */
check_fn check_spread_selector;
void check_spread_selector(struct checker *c, const struct check_scope *at)
{
    check_as_type(c, at, "labelSelector", "apis.meta.v1.LabelSelector", at->value);
}

#include "kube/selector/affinity.h"

bool affinity_matches_node_selector(struct mp node_selector, const struct object *node)
{
    struct mp labels = object_labels(node);
    mp_each(it, node_selector) {
        struct mp label = mp_get_str(labels, it.key);
        if (label.type != MP_STR || !str_eq(label.s, mp_str(it.value))) return false;
    }
    return true;
}

/* Gt and Lt compare the label's value with the single item of `values`, both as integers. */
static bool compares(struct mp values, struct str label, bool greater)
{
    int64_t have, bound;
    if (values.count != 1 || !str_to_i64(label, &have) ||
        !str_to_i64(mp_str(mp_at(values, 0)), &bound))
        return false;
    return greater ? have > bound : have < bound;
}

/* Evaluates one expression against a label or field, which may be missing. An unknown operator matches nothing. */
static bool expression_holds(struct mp expression, bool present, struct str text)
{
    struct mp op = mp_get(expression, "operator"), values = mp_get(expression, "values");
    if (mp_is(op, "In")) return present && mp_list_has(values, text);
    if (mp_is(op, "NotIn")) return !present || !mp_list_has(values, text);
    if (mp_is(op, "Exists")) return present;
    if (mp_is(op, "DoesNotExist")) return !present;
    if (mp_is(op, "Gt")) return present && compares(values, text, true);
    if (mp_is(op, "Lt")) return present && compares(values, text, false);
    return false;
}

/* The only node field that can be matched is the name, and only with In and NotIn. */
static bool field_holds(struct mp expression, const struct object *node)
{
    struct mp op = mp_get(expression, "operator");
    if (!mp_is(mp_get(expression, "key"), "metadata.name")) return false;
    if (!mp_is(op, "In") && !mp_is(op, "NotIn")) return false;
    return expression_holds(expression, true, object_name(node));
}

/* A term matches if all of its requirements hold. An empty term matches nothing. */
static bool term_matches(struct mp term, const struct object *node)
{
    struct mp expressions = mp_get(term, "matchExpressions"), fields = mp_get(term, "matchFields");
    struct mp labels = object_labels(node);
    uint32_t requirements = 0;
    for (struct mp_iter it = mp_items(expressions); mp_iter_next(&it); requirements++) {
        struct mp label = mp_get_str(labels, mp_str(mp_get(it.value, "key")));
        if (!expression_holds(it.value, label.type == MP_STR, mp_str(label))) return false;
    }
    for (struct mp_iter it = mp_items(fields); mp_iter_next(&it); requirements++)
        if (!field_holds(it.value, node)) return false;
    return requirements > 0;
}

bool affinity_matches_any_term(struct mp node_selector, const struct object *node)
{
    struct mp terms = mp_get(node_selector, "nodeSelectorTerms");
    mp_each(it, terms)
        if (term_matches(it.value, node)) return true;
    return false;
}

bool affinity_allows(struct mp node_affinity, const struct object *node)
{
    struct mp required = mp_get(node_affinity, "requiredDuringSchedulingIgnoredDuringExecution");
    return required.type != MP_MAP || affinity_matches_any_term(required, node);
}

static struct str term_only_node(struct mp term)
{
    mp_each(it, mp_get(term, "matchFields")) {
        struct mp values = mp_get(it.value, "values");
        if (mp_is(mp_get(it.value, "key"), "metadata.name") &&
            mp_is(mp_get(it.value, "operator"), "In") && values.count == 1)
            return mp_str(mp_at(values, 0));
    }
    return (struct str){0};
}

struct str affinity_only_node(struct mp node_affinity)
{
    struct mp terms = mp_path(node_affinity, "requiredDuringSchedulingIgnoredDuringExecution."
                                             "nodeSelectorTerms");
    struct str only = {0};
    mp_each(it, terms) {
        struct str name = term_only_node(it.value);
        if (!name.n || (only.n && !str_eq(only, name))) return (struct str){0};
        only = name;
    }
    return only;
}

int64_t affinity_weight(struct mp node_affinity, const struct object *node)
{
    struct mp preferred = mp_get(node_affinity, "preferredDuringSchedulingIgnoredDuringExecution");
    int64_t sum = 0;
    mp_each(it, preferred) {
        int64_t weight = mp_i64(mp_get(it.value, "weight"), 0);
        if (weight > 0 && weight <= 100 && term_matches(mp_get(it.value, "preference"), node))
            sum += weight;
    }
    return sum;
}

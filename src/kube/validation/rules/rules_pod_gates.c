/* Validation rules for scheduling gates. A pod is not scheduled until clients have removed all its gates. While it is
 * gated, its node selector and required node affinity may change, but only to become stricter. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod.h"

#define NODE_TERMS                                                                                 \
    "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"

check_fn check_scheduling_gates;
void check_scheduling_gates(struct checker *c, const struct check_scope *at)
{
    struct map seen = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        const char *wrong = name_check_qualified(name);
        mem_auto char *sub = mem_printf("schedulingGates[%u]", i);
        if (wrong) check_invalid_str(c, sub, name, wrong);
        if (name.n && map_put(&seen, name.p, name.n, &seen)) check_duplicate(c, sub, name);
    }
    map_free(&seen);
}

check_fn check_gated_node;
void check_gated_node(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec");
    if (!check_is_update(c) && !c->known_valid && pod_is_gated(spec) &&
        !check_empty(mp_get(spec, "nodeName")))
        check_forbidden(c, "spec.nodeName",
                        "cannot be set until all schedulingGates have been cleared");
}

static void gates_only_deleted(struct checker *c, struct mp now, struct mp old)
{
    struct map before = {0};
    unsigned i = 0;
    mp_each(it, old) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(&before, name.p, name.n, &before);
    }
    for (struct mp_iter it = mp_items(now); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!name.n || map_get(&before, name.p, name.n)) continue;
        mem_auto char *sub = mem_printf("spec.schedulingGates[%u].name", i);
        mem_auto char *why = mem_printf(
            "only deletion is allowed, but found new scheduling gate '%.*s'", STR_ARGS(name));
        check_forbidden(c, sub, why);
    }
    map_free(&before);
}

/* Returns whether the list `old` is a prefix of the list `now`. */
static bool gate_extends(struct mp now, struct mp old)
{
    struct mp_iter a = mp_items(now), b = mp_items(old);
    while (mp_iter_next(&b))
        if (!mp_iter_next(&a) || !mp_same(a.value, b.value)) return false;
    return true;
}

static bool gate_extends_term(struct mp now, struct mp old)
{
    struct mp expressions = mp_get(old, "matchExpressions"), fields = mp_get(old, "matchFields");
    struct mp new_expressions = mp_get(now, "matchExpressions"),
              new_fields = mp_get(now, "matchFields");
    /* An empty term matches no node, so adding a requirement to it would make it less strict. */
    if (!expressions.count && !fields.count) return !new_expressions.count && !new_fields.count;
    return gate_extends(new_expressions, expressions) && gate_extends(new_fields, fields);
}

static void gate_node_affinity(struct checker *c, struct mp now, struct mp old)
{
    static const char terms[] =
        "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
    struct mp before = mp_path(old, terms), after = mp_path(now, terms);
    unsigned i = 0;
    if (!before.count) return;
    if (after.count != before.count) {
        check_invalid(c, NODE_TERMS, after,
                      "no additions/deletions to non-empty NodeSelectorTerms list are allowed");
        return;
    }
    struct mp_iter b = mp_items(before);
    for (struct mp_iter a = mp_items(after); mp_iter_next(&a) && mp_iter_next(&b); i++) {
        if (gate_extends_term(a.value, b.value)) continue;
        mem_auto char *sub = mem_printf(NODE_TERMS "[%u]", i);
        check_invalid(c, sub, a.value, "only additions are allowed (no mutations or deletions)");
    }
}

void check_gates_update(struct checker *c, struct mp now, struct mp old)
{
    struct mp selector = mp_get(now, "nodeSelector");
    gates_only_deleted(c, mp_get(now, "schedulingGates"), mp_get(old, "schedulingGates"));
    if (!pod_is_gated(old)) return;
    bool kept = true;
    mp_each(it, mp_get(old, "nodeSelector"))
        kept &= mp_same(mp_get_str(selector, it.key), it.value);
    if (!kept)
        check_invalid(c, "spec.nodeSelector", selector,
                      "only additions to spec.nodeSelector are allowed (no mutations or "
                      "deletions)");
    gate_node_affinity(c, now, old);
}

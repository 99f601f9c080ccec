/* Validation rules for node affinity, pod affinity and topology spread constraints. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"

/* matchFields can only select a node by its name. */
static void affinity_fields(struct checker *c, struct mp requirements)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(requirements); mp_iter_next(&it); i++) {
        struct mp op = mp_get(it.value, "operator"), key = mp_get(it.value, "key");
        struct mp values = mp_get(it.value, "values");
        size_t mark = path_field(&c->path, STR("matchFields"));
        path_index(&c->path, i);
        if (!mp_is(op, "In") && !mp_is(op, "NotIn"))
            check_invalid(c, "operator", op, "not a valid selector operator");
        else if (values.count != 1)
            check_required(c, "values",
                           "must be only one value when `operator` is 'In' or 'NotIn' for node "
                           "field selector");
        if (!mp_is(key, "metadata.name")) {
            check_invalid(c, "key", key, "not a valid field selector key");
            values = (struct mp){0};
        }
        unsigned k = 0;
        for (struct mp_iter name = mp_items(values); mp_iter_next(&name); k++) {
            const char *wrong = name_check_dns_subdomain(mp_str(name.value));
            mem_auto char *at = mem_printf("values[%u]", k);
            if (wrong) check_invalid(c, at, name.value, wrong);
        }
        path_cut(&c->path, mark);
    }
}

check_fn check_node_selector_term;
void check_node_selector_term(struct checker *c, const struct check_scope *at)
{
    check_requirements(c, check_get(at, "matchExpressions"), true);
    affinity_fields(c, check_get(at, "matchFields"));
}

static void affinity_label_keys(struct checker *c, const char *field, struct mp keys, bool selects)
{
    unsigned i = 0;
    if (!keys.count) return;
    if (!selects) check_forbidden(c, field, "must not be specified when labelSelector is not set");
    for (struct mp_iter it = mp_items(keys); selects && mp_iter_next(&it); i++) {
        const char *wrong = name_check_qualified(mp_str(it.value));
        mem_auto char *sub = mem_printf("%s[%u]", field, i);
        if (wrong) check_invalid(c, sub, it.value, wrong);
    }
}

static void affinity_add(struct map *set, struct str key)
{
    if (key.n) map_put(set, key.p, key.n, set);
}

static bool affinity_is_pod_label(struct checker *c, struct str key)
{
    if (c->kind != kind_pod || check_is_update(c)) return false;
    if (!c->labels.count)
        mp_each(it, mp_get(check_root_metadata(c), "labels")) affinity_add(&c->labels, it.key);
    return map_get(&c->labels, key.p, key.n) != NULL;
}

/* Checks matchLabelKeys and mismatchLabelKeys, which narrow the label selector by labels of the pod itself. Kubernetes
 * adds those labels to the selector of a new pod, and then rejects any key in matchLabelKeys that occurs twice in the
 * selector. */
static void affinity_keys(struct checker *c, const struct check_scope *at, struct mp mismatch)
{
    struct mp match = check_get(at, "matchLabelKeys"), selector = check_get(at, "labelSelector");
    bool selects = selector.type == MP_MAP;
    affinity_label_keys(c, "matchLabelKeys", match, selects);
    affinity_label_keys(c, "mismatchLabelKeys", mismatch, selects);
    if (!match.count) return;
    struct map once = {0}, twice = {0}, mismatched = {0};
    unsigned i = 0;
    mp_each(it, mp_get(selector, "matchLabels")) affinity_add(&once, it.key);
    mp_each(it, mp_get(selector, "matchExpressions")) {
        struct str key = mp_str(mp_get(it.value, "key"));
        affinity_add(key.n && map_get(&once, key.p, key.n) ? &twice : &once, key);
    }
    mp_each(it, mismatch) affinity_add(&mismatched, mp_str(it.value));
    for (struct mp_iter it = mp_items(match); mp_iter_next(&it); i++) {
        struct str key = mp_str(it.value);
        mem_auto char *sub = mem_printf("matchLabelKeys[%u]", i);
        if (!key.n) continue;
        if (map_get(&twice, key.p, key.n) ||
            (map_get(&once, key.p, key.n) && affinity_is_pod_label(c, key)))
            check_invalid(c, strchr(sub, '['), it.value,
                          "exists in both matchLabelKeys and labelSelector");
        if (map_get(&mismatched, key.p, key.n))
            check_invalid(c, sub, it.value, "exists in both matchLabelKeys and mismatchLabelKeys");
    }
    map_free(&once);
    map_free(&twice);
    map_free(&mismatched);
}

check_fn check_pod_affinity_term;
void check_pod_affinity_term(struct checker *c, const struct check_scope *at)
{
    mp_each(it, check_get(at, "namespaces")) {
        const char *wrong = name_check_dns_label(mp_str(it.value));
        if (wrong) check_invalid(c, "namespace", it.value, wrong);
    }
    affinity_keys(c, at, check_get(at, "mismatchLabelKeys"));
}

check_fn check_spread_constraint;
void check_spread_constraint(struct checker *c, const struct check_scope *at)
{
    struct mp domains = check_get(at, "minDomains"), how = check_get(at, "whenUnsatisfiable");
    affinity_keys(c, at, (struct mp){0});
    if (domains.type == MP_END || mp_is(how, "DoNotSchedule")) return;
    mem_auto char *why =
        mem_printf("can only use minDomains if whenUnsatisfiable=DoNotSchedule, not %.*s",
                   (int)mp_str(how).n, mp_str(how).n ? mp_str(how).p : "");
    check_invalid(c, "minDomains", domains, why);
}

/* Checks that each pair of topologyKey and whenUnsatisfiable is unique. If several constraints have the same pair, all
 * but the last are reported. */
check_fn check_topology_spread;
void check_topology_spread(struct checker *c, const struct check_scope *at)
{
    /* The last constraint for each topologyKey. Index 0 is for DoNotSchedule, and index 1 for ScheduleAnyway. */
    struct map last[2] = {0};
    mp_each(it, at->value) {
        struct str key = mp_str(mp_get(it.value, "topologyKey"));
        bool prefers = mp_is(mp_get(it.value, "whenUnsatisfiable"), "ScheduleAnyway");
        if (key.n) map_put(&last[prefers], key.p, key.n, (void *)it.value.raw.p);
    }
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct str key = mp_str(mp_get(it.value, "topologyKey"));
        struct str how = mp_str(mp_get(it.value, "whenUnsatisfiable"));
        struct map *identical = &last[str_is(how, "ScheduleAnyway")];
        if (!key.n || map_get(identical, key.p, key.n) == it.value.raw.p) continue;
        mem_auto char *sub =
            mem_printf("topologySpreadConstraints[%u].{topologyKey, whenUnsatisfiable}", i);
        mem_auto char *pair = mem_printf("{%.*s, %.*s}", STR_ARGS(key), STR_ARGS(how));
        check_duplicate(c, sub, str_of(pair));
    }
    map_free(&last[0]);
    map_free(&last[1]);
}

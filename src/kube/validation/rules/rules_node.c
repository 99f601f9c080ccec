/* Validation rules for Nodes. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/scalar/address.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>

#define ANNOTATIONS "metadata.annotations"
#define TAINTS      "scheduler.alpha.kubernetes.io/taints"
#define AVOID_PODS  "scheduler.alpha.kubernetes.io/preferAvoidPods"

static void check_taint(struct checker *c, const char *sub, struct mp taint)
{
    static const char *const effects[] = {"NoSchedule", "PreferNoSchedule", "NoExecute", NULL};
    struct mp key = mp_get(taint, "key"), value = mp_get(taint, "value");
    struct str effect = mp_str(mp_get(taint, "effect"));
    size_t mark = path_field(&c->path, str_of(sub));
    const char *wrong = name_check_qualified(mp_str(key));
    if (wrong) check_invalid(c, "key", key, wrong);
    wrong = name_check_label_value(mp_str(value));
    if (wrong) check_invalid(c, "value", value, wrong);
    if (!effect.n)
        check_required(c, "effect", NULL);
    else if (!check_among(effect, effects))
        check_unsupported(c, "effect", effect, effects);
    path_cut(&c->path, mark);
}

static void check_taints(struct checker *c, const char *field, struct mp taints)
{
    struct map seen = {0};
    unsigned i = 0;
    char *pair;
    for (struct mp_iter it = mp_items(taints); mp_iter_next(&it); i++) {
        struct str key = mp_str(mp_get(it.value, "key"));
        struct str effect = mp_str(mp_get(it.value, "effect"));
        mem_auto char *sub = mem_printf("%s[%u]", field, i);
        check_taint(c, sub, it.value);
        pair = mem_printf("%.*s:%.*s", STR_ARGS(key), STR_ARGS(effect));
        if (!map_get(&seen, pair, strlen(pair))) {
            map_put(&seen, pair, strlen(pair), pair);
            continue;
        }

        struct str value = mp_str(mp_get(it.value, "value"));
        check_add(c, "FieldValueDuplicate", sub,
                  "Duplicate value: {\"Key\":\"%.*s\",\"Value\":\"%.*s\",\"Effect\":\"%.*s\","
                  "\"TimeAdded\":null}: taints must be unique by key and effect pair",
                  STR_ARGS(key), STR_ARGS(value), STR_ARGS(effect));
        mem_free(pair);
    }
    for (size_t k = 0; (pair = map_next(&seen, &k));) mem_free(pair);
    map_free(&seen);
}

check_fn check_node_ranges;
void check_node_ranges(struct checker *c, const struct check_scope *at)
{
    struct ip_range first, second;
    bool same_family = ip_range_parse(mp_str(mp_at(at->value, 0)), &first) &&
                       ip_range_parse(mp_str(mp_at(at->value, 1)), &second) &&
                       first.first.size == second.first.size;
    if (same_family || at->value.count > 2)
        check_invalid(c, "podCIDRs", at->value,
                      "may specify no more than one CIDR for each IP family");
}

static void node_whole_amounts(struct checker *c, const struct check_scope *at, const char *field)
{
    mp_each(it, check_get(at, field)) {
        int64_t milli = 0;
        if (!resource_is_counted(it.key) || !quantity_milli(mp_str(it.value), &milli) ||
            milli % 1000 == 0)
            continue;
        mem_auto char *sub = mem_printf("%s.%.*s", field, STR_ARGS(it.key));
        check_invalid(c, sub, it.value, "must be an integer");
    }
}

check_fn check_node_status;
void check_node_status(struct checker *c, const struct check_scope *at)
{
    node_whole_amounts(c, at, "capacity");
    node_whole_amounts(c, at, "allocatable");
    if (check_is_update(c)) check_set(c, "addresses", check_get(at, "addresses"));
}

/* A Node's podCIDRs and providerID cannot change once they are set, and its externalID can never change. */
check_fn check_node;
void check_node(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec"), old = mp_get(at->old, "spec");
    struct mp id = mp_get(old, "providerID"), ranges = mp_get(old, "podCIDRs");
    struct mp given = mp_get(spec, "podCIDRs"), first = mp_get(spec, "podCIDR");
    /* Kubernetes reports the taints under the metadata, where they once were. */
    check_taints(c, "metadata.taints", mp_get(spec, "taints"));
    /* Prefer podCIDR, because old clients send only that field. */
    if (check_empty(first)) first = mp_at(given, 0);
    bool moved = !mp_same(first, mp_at(ranges, 0)) || (given.count && given.count != ranges.count);
    if (!check_empty(ranges) && moved)
        check_forbidden(c, "spec.podCIDRs",
                        "node updates may not change podCIDR except from \"\" to valid");
    if (!check_empty(id) && !mp_same(id, mp_get(spec, "providerID")))
        check_forbidden(c, "spec.providerID",
                        "node updates may not change providerID except from \"\" to valid");
    if (check_is_update(c) &&
        !str_eq(mp_str(mp_get(spec, "externalID")), mp_str(mp_get(old, "externalID"))))
        check_forbidden(c, "spec.externalID", "may not be updated");
}

/* A feature has a name such as "Feature" or "Feature/part". */
const char *name_check_declared_feature(struct str s)
{
    enum { FEATURE_MAX = 253 };
    bool good = s.n && s.n <= FEATURE_MAX && isupper((unsigned char)s.p[0]);
    for (struct str part; good && str_split(&s, '/', &part);) {
        good = part.n && isalpha((unsigned char)part.p[0]);
        for (size_t i = 0; good && i < part.n; i++) good = isalnum((unsigned char)part.p[i]);
    }
    return good ? NULL
                : "must have at most 253 characters, in alphanumeric segments that '/' separates "
                  "and of which the first is UpperCamelCase";
}

check_fn check_feature_order;
void check_feature_order(struct checker *c, const struct check_scope *at)
{
    struct str previous = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        int order = i ? str_cmp(previous, mp_str(it.value)) : -1;
        previous = mp_str(it.value);
        if (order < 0) continue;
        mem_auto char *sub = mem_printf("declaredFeatures[%u]", i);
        if (order)
            check_invalid(c, sub, it.value, "list must be sorted alphabetically");
        else
            check_duplicate(c, sub, previous);
    }
}

check_fn check_node_swap;
void check_node_swap(struct checker *c, const struct check_scope *at)
{
    struct mp capacity = mp_path(check_get(at, "status"), "nodeInfo.swap.capacity");
    if (!check_is_update(c) && mp_i64(capacity, 1) <= 0)
        check_invalid(c, "metadata.nodeSwapStatus.capacity", capacity, "must be greater than zero");
}

/* Returns the JSON value of an annotation, which points into `parsed`. If it is malformed, the error is reported at
 * `sub` and the result is MP_END. */
static struct mp annotation_value(struct checker *c, const char *sub, struct mp metadata,
                                  const char *key, enum mp_type wanted, struct buf *parsed)
{
    struct str text = mp_str(mp_get(mp_get(metadata, "annotations"), key));
    struct error err = {0};
    if (!text.n) return (struct mp){0};
    bool is_json = !json_parse(text.p, text.n, parsed, &err);
    struct mp value = is_json ? mp_read_buf(parsed) : (struct mp){0};
    if (value.type == wanted || value.type == MP_NIL) return value;
    check_invalid_str(c, sub, str_of(key),
                      !is_json           ? err.text
                      : wanted == MP_MAP ? "must be a JSON object"
                                         : "must be a JSON list");
    return (struct mp){0};
}

check_fn check_node_annotations;
void check_node_annotations(struct checker *c, const struct check_scope *at)
{
    buf_auto struct buf taints = BUF_INIT, avoided = BUF_INIT;
    check_taints(c, ANNOTATIONS "." TAINTS,
                 annotation_value(c, ANNOTATIONS, at->value, TAINTS, MP_ARRAY, &taints));
    struct mp pods =
        annotation_value(c, ANNOTATIONS ".AvoidPods", at->value, AVOID_PODS, MP_MAP, &avoided);
    unsigned i = 0;
    for (struct mp_iter it = mp_items(mp_get(pods, "preferAvoidPods")); mp_iter_next(&it); i++) {
        struct mp owner = mp_path(it.value, "podSignature.podController"),
                  is_controller = mp_get(owner, "controller");
        mem_auto char *sub = mem_printf(ANNOTATIONS "." AVOID_PODS "[%u].PodSignature%s", i,
                                        owner.type == MP_MAP ? ".PodController.Controller" : "");
        if (owner.type != MP_MAP)
            check_required(c, sub, NULL);
        else if (!mp_bool(is_controller, false))
            check_invalid(c, sub, is_controller, "must point to a controller");
    }
}

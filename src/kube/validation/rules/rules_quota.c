/* Validation rules for ResourceQuotas and LimitRanges. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/scalar/quantity.h"
#include "proto/schema/kind_info.h"

static const char *const quota_compute[] = {
    "cpu", "memory", "limits.cpu", "limits.memory", "requests.cpu", "requests.memory", NULL};
static const char *const quota_storage[] = {"ephemeral-storage", "requests.ephemeral-storage",
                                            "limits.ephemeral-storage", "requests.storage", NULL};
static const char *const quota_scopes[] = {"Terminating",
                                           "NotTerminating",
                                           "BestEffort",
                                           "NotBestEffort",
                                           "PriorityClass",
                                           "CrossNamespacePodAffinity",
                                           "VolumeAttributesClass",
                                           NULL};

static bool quota_is_count(struct str name)
{
    return kind_info_by_key(name)->traits & KIND_COUNTED || str_is(name, "services.nodeports") ||
           str_is(name, "services.loadbalancers");
}

static bool quota_is_standard(struct str name)
{
    return check_among(name, quota_compute) || check_among(name, quota_storage) ||
           quota_is_count(name) || str_starts(name, "requests.hugepages-") ||
           str_starts(name, "hugepages-");
}

void check_resource_name(struct checker *c, const char *sub, struct str name)
{
    const char *wrong = name_check_qualified(name);
    bool plain = !name.n || !memchr(name.p, '/', name.n);
    if (wrong)
        check_invalid_str(c, sub, name, wrong);
    else if (plain && !quota_is_standard(name) && !str_is(name, "storage"))
        check_invalid_str(c, sub, name, "must be a standard resource type or fully qualified");
}

bool resource_is_counted(struct str name)
{
    return (resource_is_extended(name) && !str_starts(name, "requests.")) || quota_is_count(name);
}

static void quota_check_amounts(struct checker *c, const char *field, struct mp hard)
{
    mp_each(it, hard) {
        mem_auto char *sub = mem_printf("%s[%.*s]", field, STR_ARGS(it.key));
        check_resource_name(c, sub, it.key);
        if (it.key.n && !memchr(it.key.p, '/', it.key.n) && !quota_is_standard(it.key))
            check_invalid_str(c, sub, it.key, "must be a standard resource for quota");
        int64_t milli = 0;
        if (resource_is_counted(it.key) && quantity_milli(mp_str(it.value), &milli) && milli % 1000)
            check_invalid(c, sub, it.value, "must be an integer");
    }
}

/* Returns whether a scope that selects pods can limit all the resources in `hard`. The BestEffort scope can limit only
 * the number of pods. */
static bool quota_scope_fits(bool best_effort, struct mp hard)
{
    mp_each(it, hard) {
        bool counts = str_is(it.key, "pods");
        bool computes = check_among(it.key, quota_compute) && !best_effort;
        if (quota_is_standard(it.key) && !counts && !computes) return false;
    }
    return true;
}

/* Returns whether VolumeAttributesClass, the only scope that selects PersistentVolumeClaims, can limit all the
 * resources in `hard`. */
static bool quota_claim_scope_fits(struct mp hard)
{
    mp_each(it, hard)
        if (quota_is_standard(it.key) && !str_is(it.key, "persistentvolumeclaims") &&
            !str_is(it.key, "requests.storage"))
            return false;
    return true;
}

static bool quota_has(struct mp scopes, const char *scope)
{
    mp_each(it, scopes)
        if (mp_is(it.value, scope)) return true;
    return false;
}

/* Records, for each type of scope, whether it can limit all the resources of a quota. */
struct quota_fit {
    bool pods, best_effort, claims;
};

static bool quota_fits(const struct quota_fit *fit, struct str scope)
{
    if (str_is(scope, "VolumeAttributesClass")) return fit->claims;
    return str_is(scope, "BestEffort") ? fit->best_effort : fit->pods;
}

static void quota_check_requirement(struct checker *c, struct mp requirement)
{
    static const char *const operators[] = {"In", "NotIn", "Exists", "DoesNotExist", NULL};
    struct mp scope = mp_get(requirement, "scopeName"), how = mp_get(requirement, "operator");
    struct mp values = mp_get(requirement, "values");
    bool lists = mp_is(how, "In") || mp_is(how, "NotIn");
    bool has_values = mp_is(scope, "PriorityClass") || mp_is(scope, "VolumeAttributesClass");
    if (!check_among(mp_str(scope), quota_scopes))
        check_invalid(c, "scopeName", scope, "unsupported scope");
    else if (!has_values && !mp_is(how, "Exists"))
        check_invalid(c, "operator", how,
                      "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, "
                      "ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, "
                      "ResourceQuotaScopeNotBestEffort or "
                      "ResourceQuotaScopeCrossNamespacePodAffinity");
    if (!check_among(mp_str(how), operators))
        check_invalid(c, "operator", how, "not a valid selector operator");
    else if (lists && !values.count)
        check_required(c, "values",
                       "must be at least one value when `operator` is 'In' or 'NotIn' for scope "
                       "selector");
    else if (!lists && values.count)
        check_invalid(c, "values", values,
                      "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope "
                      "selector");
}

static bool quota_selects(struct mp expressions, const char *scope)
{
    mp_each(it, expressions)
        if (mp_is(mp_get(it.value, "scopeName"), scope)) return true;
    return false;
}

static void quota_check_selector(struct checker *c, struct mp expressions,
                                 const struct quota_fit *fit)
{
    size_t mark = path_field(&c->path, STR("scopeSelector.matchExpressions"));
    mp_each(it, expressions) {
        struct str scope = mp_str(mp_get(it.value, "scopeName"));
        if (check_among(scope, quota_scopes) && !quota_fits(fit, scope))
            check_invalid(c, "", it.value, "unsupported scope applied to resource");
        quota_check_requirement(c, it.value);
    }
    if ((quota_selects(expressions, "BestEffort") && quota_selects(expressions, "NotBestEffort")) ||
        (quota_selects(expressions, "Terminating") && quota_selects(expressions, "NotTerminating")))
        check_invalid(c, "", expressions, "conflicting scopes");
    path_cut(&c->path, mark);
}

check_fn check_quota_status;
void check_quota_status(struct checker *c, const struct check_scope *at)
{
    if (!check_writes_status(c)) return;
    quota_check_amounts(c, "hard", check_get(at, "hard"));
    quota_check_amounts(c, "used", check_get(at, "used"));
}

/* Compares two lists of scopes as sets, ignoring order and duplicates. */
static bool quota_same_scopes(struct mp a, struct mp b)
{
    for (size_t i = 0; quota_scopes[i]; i++)
        if (quota_has(a, quota_scopes[i]) != quota_has(b, quota_scopes[i])) return false;
    return true;
}

check_fn check_quota_spec;
void check_quota_spec(struct checker *c, const struct check_scope *at)
{
    struct mp hard = check_get(at, "hard"), scopes = check_get(at, "scopes");
    const struct quota_fit fit = {quota_scope_fits(false, hard), quota_scope_fits(true, hard),
                                  quota_claim_scope_fits(hard)};
    quota_check_amounts(c, "hard", hard);
    mp_each(it, scopes) {
        struct str scope = mp_str(it.value);
        if (!check_among(scope, quota_scopes))
            check_invalid(c, "scopes", scopes, "unsupported scope");
        else if (!quota_fits(&fit, scope))
            check_invalid(c, "scopes", scopes, "unsupported scope applied to resource");
    }
    if ((quota_has(scopes, "BestEffort") && quota_has(scopes, "NotBestEffort")) ||
        (quota_has(scopes, "Terminating") && quota_has(scopes, "NotTerminating")))
        check_invalid(c, "scopes", scopes, "conflicting scopes");
    if (at->old.type == MP_MAP && !quota_same_scopes(mp_get(at->old, "scopes"), scopes))
        check_invalid(c, "scopes", scopes, "field is immutable");
    quota_check_selector(c, mp_get(check_get(at, "scopeSelector"), "matchExpressions"), &fit);
}

/* The pairs of LimitRange fields in which `low` must not exceed `high`. The error is reported on `high` if
 * `reports_high` is set, and on `low` otherwise. */
static const struct range_order {
    const char *low, *low_name, *high, *high_name;
    bool reports_high;
} range_orders[] = {
    {.low = "min", .low_name = "min", .high = "max", .high_name = "max"},
    {.low = "min",
     .low_name = "min",
     .high = "defaultRequest",
     .high_name = "default request",
     .reports_high = true},
    {.low = "defaultRequest", .low_name = "default request", .high = "max", .high_name = "max"},
    {.low = "defaultRequest",
     .low_name = "default request",
     .high = "default",
     .high_name = "default limit"},
    {.low = "min",
     .low_name = "min",
     .high = "default",
     .high_name = "default",
     .reports_high = true},
    {.low = "default", .low_name = "default", .high = "max", .high_name = "max"},
};

static void range_check(struct checker *c, const struct check_scope *at,
                        const struct range_order *order)
{
    struct mp tops = check_get(at, order->high);
    mp_each(it, check_get(at, order->low)) {
        struct str low_text = mp_str(it.value), high_text = mp_str(mp_get_str(tops, it.key));
        int64_t a, b;
        if (!quantity_milli(low_text, &a) || !quantity_milli(high_text, &b) || a <= b) continue;
        mem_auto char *sub = mem_printf("%s[%.*s]", order->reports_high ? order->high : order->low,
                                        (int)it.key.n, it.key.p);
        check_add(c, "FieldValueInvalid", sub,
                  "Invalid value: %s: %s value %.*s is greater than %s value %.*s",
                  check_quote(c, order->reports_high ? high_text : low_text), order->low_name,
                  (int)low_text.n, low_text.p, order->high_name, (int)high_text.n, high_text.p);
    }
}

/* maxLimitRequestRatio must be at least 1 and at most max/min. */
static void range_check_ratio(struct checker *c, const struct check_scope *at)
{
    struct mp lows = check_get(at, "min"), highs = check_get(at, "max");
    mp_each(it, check_get(at, "maxLimitRequestRatio")) {
        struct str text = mp_str(it.value);
        int64_t ratio, low, high;
        mem_auto char *sub = mem_printf("maxLimitRequestRatio[%.*s]", STR_ARGS(it.key));
        if (!quantity_milli(text, &ratio)) continue;
        if (ratio < 1000)
            check_add(c, "FieldValueInvalid", sub, "Invalid value: %s: ratio %.*s is less than 1",
                      check_quote(c, text), (int)text.n, text.p);
        if (!quantity_milli(mp_str(mp_get_str(lows, it.key)), &low) || low == 0 ||
            !quantity_milli(mp_str(mp_get_str(highs, it.key)), &high))
            continue;
        double most = (double)high / (double)low;
        if ((double)ratio / 1000 > most)
            check_add(c, "FieldValueInvalid", sub,
                      "Invalid value: %s: ratio %.*s is greater than max/min = %f",
                      check_quote(c, text), (int)text.n, text.p, most);
    }
}

static void range_check_exclusive(struct checker *c, const struct check_scope *at)
{
    mp_each(it, check_get(at, "defaultRequest")) {
        if (!resource_is_exclusive(it.key)) continue;
        struct str request = mp_str(it.value);
        struct str limit = mp_str(mp_get_str(check_get(at, "default"), it.key));
        int64_t a, b;
        if (!quantity_milli(request, &a) || !quantity_milli(limit, &b) || a == b) continue;
        mem_auto char *sub = mem_printf("defaultRequest[%.*s]", STR_ARGS(it.key));
        mem_auto char *why =
            mem_printf("default value %.*s must equal to defaultRequest value %.*s in %.*s",
                       STR_ARGS(limit), STR_ARGS(request), STR_ARGS(it.key));
        check_invalid(c, sub, it.value, why);
    }
}

/* Checks the resource names in a LimitRange item. Without this check, a misspelled resource would silently have no
 * limit. */
static void range_check_names(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"max", "min", "default", "defaultRequest",
                                         "maxLimitRequestRatio"};
    struct mp type = check_get(at, "type");
    bool pod = mp_is(type, "Pod"), runs = pod || mp_is(type, "Container");
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        /* Defaults are forbidden for the type Pod, which check_limit_range_item reports. */
        if (pod && str_starts(str_of(fields[i]), "default")) continue;
        mp_each(it, check_get(at, fields[i])) {
            mem_auto char *sub = mem_printf("%s[%.*s]", fields[i], STR_ARGS(it.key));
            (runs ? check_container_resource : check_resource_name)(c, sub, it.key);
        }
    }
}

check_fn check_limit_range_item;
void check_limit_range_item(struct checker *c, const struct check_scope *at)
{
    static const char *const presets[] = {"default", "defaultRequest"};
    struct mp type = check_get(at, "type");
    range_check_names(c, at);
    for (size_t i = 0; i < 2; i++)
        if (mp_is(type, "Pod") && check_get(at, presets[i]).count)
            check_forbidden(c, presets[i], "may not be specified when `type` is 'Pod'");
    if (mp_is(type, "PersistentVolumeClaim") &&
        mp_get(check_get(at, "min"), "storage").type == MP_END &&
        mp_get(check_get(at, "max"), "storage").type == MP_END)
        check_required(c, "limits",
                       "either minimum or maximum storage value is required, but neither was "
                       "provided");
    for (size_t i = 0; i < COUNT_OF(range_orders); i++) range_check(c, at, &range_orders[i]);
    range_check_ratio(c, at);
    range_check_exclusive(c, at);
}

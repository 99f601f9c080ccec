/* The stricter validation rules for Events that are written through events.k8s.io/v1. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

/* Returns whether a field is unset. An object without values counts as unset, because `source` defaults to an empty
 * object. */
static bool event_lacks(struct mp value)
{
    mp_each(it, value)
        if (!check_empty(it.value)) return false;
    return value.type == MP_MAP || check_empty(value);
}

static void event_series(struct checker *c, struct mp series)
{
    if (series.type != MP_MAP) return;
    if (mp_i64(mp_get(series, "count"), 0) < 2)
        check_invalid_str(c, "series.count", STR(""), "should be at least 2");
    if (check_empty(mp_get(series, "lastObservedTime")))
        check_required(c, "series.lastObservedTime", NULL);
}

static void event_created(struct checker *c, const struct check_scope *at)
{
    static const char *const deprecated[] = {"firstTimestamp", "lastTimestamp", "count", "source"};
    struct str name = check_object_name(at), type = mp_str(check_get(at, "type"));
    const char *wrong = name.n ? name_check_dns_subdomain(name) : NULL;
    if (wrong) check_invalid_str(c, "metadata.name", name, wrong);
    if (check_empty(check_get(at, "eventTime"))) check_required(c, "eventTime", NULL);
    if (!str_is(type, "Normal") && !str_is(type, "Warning")) {
        mem_auto char *why = mem_printf("has invalid value: %s", check_quote(c, type));
        check_invalid_str(c, "type", STR(""), why);
    }
    for (size_t i = 0; i < COUNT_OF(deprecated); i++)
        if (!event_lacks(check_get(at, deprecated[i])))
            check_invalid_str(c, deprecated[i], STR(""), "needs to be unset");
}

/* An update may change only the series and the metadata. With legacy behavior the other fields may change too, as in
 * Kubernetes 1.20. */
static void event_updated(struct checker *c, const struct check_scope *at)
{
    static const char *const fixed[] = {
        "involvedObject",   "reason",        "message", "source",
        "firstTimestamp",   "lastTimestamp", "count",   "type",
        "eventTime",        "action",        "related", "reportingComponent",
        "reportingInstance"};
    for (size_t i = 0; !c->is_legacy && i < COUNT_OF(fixed); i++) {
        struct mp now = check_get(at, fixed[i]), before = mp_get(at->old, fixed[i]);
        if (!(event_lacks(now) && event_lacks(before)) && !mp_same(now, before))
            check_invalid(c, fixed[i], now, "field is immutable");
    }
}

check_fn check_event_v1;
void check_event_v1(struct checker *c, const struct check_scope *at)
{
    if (!mp_is(check_get(at, "apiVersion"), "events.k8s.io/v1")) return;
    event_series(c, check_get(at, "series"));
    (check_is_update(c) ? event_updated : event_created)(c, at);
}

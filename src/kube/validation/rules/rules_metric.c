/* Validation rules for the metrics of a HorizontalPodAutoscaler. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/scalar/quantity.h"

/* The sources of a metric, in the order in which Kubernetes checks them. One of the two `targets` fields is required.
 * `both` is the error message for setting both, or NULL if that is allowed. */
static const struct metric_source {
    const char *type, *field, *targets[2], *missing, *both;
} metric_sources[] = {
    {.type = "ContainerResource",
     .field = "containerResource",
     .targets = {"averageUtilization", "averageValue"},
     .missing = "must set either a target raw value or a target utilization",
     .both = "may not set both a target raw value and a target utilization"},
    {.type = "External",
     .field = "external",
     .targets = {"averageValue", "value"},
     .missing = "must set either a target value for metric or a per-pod target",
     .both = "may not set both a target value for metric and a per-pod target"},
    {.type = "Object",
     .field = "object",
     .targets = {"averageValue", "value"},
     .missing = "must set either a target value or averageValue"},
    {.type = "Pods",
     .field = "pods",
     .targets = {"averageValue", "averageValue"},
     .missing = "must specify a positive target averageValue"},
    {.type = "Resource",
     .field = "resource",
     .targets = {"averageUtilization", "averageValue"},
     .missing = "must set either a target raw value or a target utilization",
     .both = "may not set both a target raw value and a target utilization"},
};

static void metric_targets(struct checker *c, const struct metric_source *s, struct mp source)
{
    struct mp target = mp_get(source, "target");
    bool first = mp_get(target, s->targets[0]).type != MP_END;
    bool second = mp_get(target, s->targets[1]).type != MP_END;
    size_t mark = path_field(&c->path, str_of(s->field));
    path_field(&c->path, STR("target"));
    if (!first && !second) check_required(c, s->targets[0], s->missing);
    if (first && second && s->both) check_forbidden(c, s->targets[1], s->both);
    path_cut(&c->path, mark);
}

check_fn check_metric_spec;
void check_metric_spec(struct checker *c, const struct check_scope *at)
{
    struct mp type = check_get(at, "type");
    bool known = false;
    for (size_t i = 0; i < COUNT_OF(metric_sources); i++)
        known |= mp_is(type, metric_sources[i].type);
    for (size_t i = 0; i < COUNT_OF(metric_sources); i++) {
        const struct metric_source *s = &metric_sources[i];
        struct mp source = check_get(at, s->field);
        bool wanted = mp_is(type, s->type), present = source.type != MP_END;
        if (wanted && !present)
            check_required(c, s->field, "must populate information for the given metric source");
        else if (!wanted && present && known)
            check_forbidden(c, s->field, "must populate the given metric source only");
        if (present) metric_targets(c, s, source);
    }
}

/* Without pods, only a metric of something else can say when to scale up again. */
check_fn check_scale_to_zero;
void check_scale_to_zero(struct checker *c, const struct check_scope *at)
{
    if (mp_i64(at->value, 1) != 0) return;
    mp_each(it, check_get(at, "metrics"))
        if (mp_is(mp_get(it.value, "type"), "Object") ||
            mp_is(mp_get(it.value, "type"), "External"))
            return;
    check_forbidden(c, "metrics",
                    "must specify at least one Object or External metric to support scaling to "
                    "zero replicas");
}

check_fn check_metric_target;
void check_metric_target(struct checker *c, const struct check_scope *at)
{
    static const char *const types[] = {"AverageValue", "Utilization", "Value", NULL};
    static const char *const amounts[] = {"value", "averageValue"};
    struct mp type = check_get(at, "type");
    if (!check_among(mp_str(type), types))
        check_invalid(c, "type", type, "must be either Utilization, Value, or AverageValue");
    for (int i = 0; i < 2; i++) {
        struct mp amount = check_get(at, amounts[i]);
        int64_t milli = 1;
        if (amount.type != MP_END && quantity_milli(mp_str(amount), &milli) && milli <= 0)
            check_invalid(c, amounts[i], amount, "must be positive");
    }
}

check_fn check_tolerance;
void check_tolerance(struct checker *c, const struct check_scope *at)
{
    int64_t milli = 0;
    if (at->value.type == MP_END) return;
    if (!quantity_milli(mp_str(at->value), &milli))
        check_invalid(c, "tolerance", at->value, "must be a quantity");
    else if (milli < 0)
        check_invalid(c, "tolerance", at->value, "must be greater than or equal to 0");
}

check_fn check_metric_resource;
void check_metric_resource(struct checker *c, const struct check_scope *at)
{
    if (!check_empty(at->value)) check_container_resource(c, "name", mp_str(at->value));
}

/* A scale target must name its API group unless it is a ReplicationController, the only scalable kind in the core
 * group. The v2beta versions are exempt, because Kubernetes removed them before it added this rule. */
check_fn check_reference_version;
void check_reference_version(struct checker *c, const struct check_scope *at)
{
    struct str version = mp_str(at->value), group = {0};
    bool is_target = !check_is_in(at, "autoscaling.v2.MetricSpec");
    if (str_starts(mp_str(mp_get(c->root, "apiVersion")), "autoscaling/v2beta")) return;
    if (version.n && memchr(version.p, '/', version.n)) str_split(&version, '/', &group);
    if (version.n && memchr(version.p, '/', version.n))
        check_invalid(c, "apiVersion", at->value, "unexpected GroupVersion string");
    else if (is_target && !group.n && !mp_is(check_get(at, "kind"), "ReplicationController"))
        check_invalid(c, "apiVersion", at->value, "apiVersion must specify API group");
}

/* Computes the replica count that each metric of an HPA recommends. Each type of metric has a row in `sources`.
 *
 * The values of Resource and ContainerResource metrics come from the nodes. The values of Pods, Object and External
 * metrics come from aggregated APIs, which have already been queried when this code runs (metric_calls.c). */
#include "actors/controllers/autoscaler/autoscaler_internal.h"
#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <stdckdint.h>
#include <stdio.h>

enum { TOLERANCE_PERCENT = 10 };

struct metric {
    const struct scaler *scaler;
    const struct metric_answer *answer;
    /* The HPA's spec.behavior, and the field of the metric that is named after its type, such as `resource`. */
    struct mp behavior, source;
    int32_t current;
    const char *type;
    /* The entries of status.currentMetrics, to which this metric's entry is appended. */
    struct record_list *statuses;
    char reason[sizeof(((struct metrics_result *)0)->reason)];
};

/* Evaluates one metric. Returns 0 and sets *replicas, or returns an error that says why the replica count is
 * unknown. */
typedef int metric_fn(struct metric *m, int32_t *replicas, struct error *err);

/* --- resources --- */

static double tolerance(const struct metric *m, const char *direction)
{
    int64_t milli;
    struct mp given = mp_get(mp_get(m->behavior, direction), "tolerance");
    if (!quantity_milli(mp_str(given), &milli)) return TOLERANCE_PERCENT / 100.0;
    return (double)milli / 1000;
}

static struct record_field quantity_field(const char *key, int64_t milli, bool bytes,
                                          struct buf *text)
{
    quantity_format_like(milli, bytes ? STR("1Ki") : STR("1"), text);
    return FIELD_TEXT(key, text);
}

static void put_resource(const struct metric *m, const struct replica_target *target,
                         const struct replica_count *count)
{
    struct str container = mp_str(mp_get(m->source, "container"));
    struct str resource = mp_str(mp_get(m->source, "name"));
    buf_auto struct buf text = BUF_INIT;
    struct record_field current = FIELD_MAP(
        "current", FIELD_IF(target->in_percent, FIELD_INT("averageUtilization", count->percent)),
        quantity_field("averageValue", count->average, str_is(resource, "memory"), &text));
    record_list_add(m->statuses,
                    RECORD(FIELD_TEXT("type", m->type),
                           FIELD_MAP(container.n ? "containerResource" : "resource",
                                     FIELD_TEXT("name", resource),
                                     OMIT_EMPTY(FIELD_TEXT("container", container)), current)));
}

static int resource_metric(struct metric *m, int32_t *replicas, struct error *err)
{
    struct mp wanted = mp_get(m->source, "target"), percent = mp_get(wanted, "averageUtilization");
    struct str resource = mp_str(mp_get(m->source, "name")),
               container = mp_str(mp_get(m->source, "container"));
    struct replica_target target = {.value = mp_i64(percent, 0),
                                    .tolerance_up = tolerance(m, "scaleUp"),
                                    .tolerance_down = tolerance(m, "scaleDown")};
    struct replica_count count = {0};
    const struct replica *pods;
    size_t pod_count;
    target.in_percent = !quantity_milli(mp_str(mp_get(wanted, "averageValue")), &target.value);
    int rc = scaler_usage(m->answer, &pods, &pod_count, err);
    const char *why = rc ? NULL : replica_count(&target, pods, pod_count, m->current, &count);
    if (why) rc = error_set(err, E_NOTFOUND, "%s", why);
    if (rc)
        return error_wrap(err, rc, "failed to get %.*s %s", STR_ARGS(resource),
                          target.in_percent ? "utilization" : "usage");
    put_resource(m, &target, &count);
    snprintf(m->reason, sizeof m->reason, "%.*s %sresource%s", STR_ARGS(resource),
             target.in_percent && container.n ? "container " : "",
             target.in_percent ? " utilization (percentage of request)" : "");
    *replicas = count.replicas;
    return 0;
}

/* --- metrics from aggregated APIs --- */

/* Reads the metric's target. Returns true if it is an average per pod (averageValue), and false if it is a total
 * (value). */
static bool read_target(const struct metric *m, struct replica_target *out)
{
    struct mp wanted = mp_get(m->source, "target");
    *out = (struct replica_target){.tolerance_up = tolerance(m, "scaleUp"),
                                   .tolerance_down = tolerance(m, "scaleDown")};
    bool each = !mp_is(mp_get(wanted, "type"), "Value") &&
                quantity_milli(mp_str(mp_get(wanted, "averageValue")), &out->value);
    if (!each) quantity_milli(mp_str(mp_get(wanted, "value")), &out->value);
    return each;
}

static void put_served(const struct metric *m, const char *field, bool each, int64_t value)
{
    buf_auto struct buf text = BUF_INIT;
    struct record_field current =
        quantity_field(each ? "averageValue" : "value", value, false, &text);
    record_list_add(m->statuses, RECORD(FIELD_TEXT("type", m->type),
                                        FIELD_MAP(field, FIELD_COPY("metric", m->source),
                                                  FIELD_MAP("current", current),
                                                  FIELD_COPY("describedObject", m->source))));
}

static int pods_metric(struct metric *m, int32_t *replicas, struct error *err)
{
    struct str name = mp_str(mp_path(m->source, "metric.name"));
    struct replica_target target;
    struct replica_count count = {0};
    const struct replica *pods;
    size_t pod_count;
    read_target(m, &target);
    int rc = scaler_usage(m->answer, &pods, &pod_count, err);
    const char *why = rc ? NULL
                      : target.value <= 0
                          ? "its target has no positive averageValue"
                          : replica_count(&target, pods, pod_count, m->current, &count);
    if (why) rc = error_set(err, E_NOTFOUND, "%s", why);
    if (rc) return error_wrap(err, rc, "unable to get metric %.*s", STR_ARGS(name));
    put_served(m, "pods", true, count.average);
    snprintf(m->reason, sizeof m->reason, "pods metric %.*s", STR_ARGS(name));
    *replicas = count.replicas;
    return 0;
}

static int sum_values(const struct metric *m, const char *api, int64_t *sum, struct error *err)
{
    const struct error *why = &m->answer->err;
    struct mp items = doc_path(m->answer->doc, "items");
    if (why->code)
        return error_set(err, why->code, "unable to fetch metrics from %s metrics API: %s", api,
                         why->text);
    if (items.type != MP_ARRAY || !items.count)
        return error_set(err, E_NOTFOUND, "no metrics returned from %s metrics API", api);
    mp_each(it, items) {
        int64_t value;
        if (!metric_value(mp_get(it.value, "value"), &value) || ckd_add(sum, *sum, value))
            return error_set(err, E_INVALID,
                             "a value of the %s metrics API is not a quantity, or is too large",
                             api);
    }
    return 0;
}

/* Evaluates an Object or External metric, which has a single value for all pods together. */
static int total_metric(struct metric *m, const char *api, const char *field, int32_t *replicas,
                        struct error *err)
{
    struct replica_target target;
    int64_t sum = 0;
    bool each = read_target(m, &target);
    int rc = sum_values(m, api, &sum, err);
    if (rc) return rc;
    if (target.value <= 0) return error_set(err, E_INVALID, "its target has no positive value");
    if (!each && m->current && !m->scaler->pods.count)
        return error_set(err, E_NOTFOUND,
                         "no pods returned by selector while calculating replica count");
    *replicas = replica_count_of_total(&target, each, sum, m->current, m->scaler->summary.ready);
    int32_t pods = each && m->current ? m->current : 1;
    put_served(m, field, each, sum / pods + (sum % pods > 0));
    return 0;
}

static int object_metric(struct metric *m, int32_t *replicas, struct error *err)
{
    struct str name = mp_str(mp_path(m->source, "metric.name")),
               kind = mp_str(mp_path(m->source, "describedObject.kind"));
    int rc = total_metric(m, "custom", "object", replicas, err);
    snprintf(m->reason, sizeof m->reason, "%.*s metric %.*s", STR_ARGS(kind), STR_ARGS(name));
    return rc ? error_wrap(err, rc, "unable to get metric %.*s", STR_ARGS(name)) : 0;
}

static int external_metric(struct metric *m, int32_t *replicas, struct error *err)
{
    struct str name = mp_str(mp_path(m->source, "metric.name"));
    int rc = total_metric(m, "external", "external", replicas, err);
    snprintf(m->reason, sizeof m->reason, "external metric %.*s", STR_ARGS(name));
    if (!rc) return 0;
    return error_wrap(err, rc, "unable to get external metric %s/%.*s", m->scaler->id->ns,
                      STR_ARGS(name));
}

/* --- all metrics of an HPA --- */

static const struct source {
    const char *type, *field;
    const char *reason; /* The reason for the ScalingActive condition if the metric fails. */
    metric_fn *evaluate;
} sources[] = {
    {.type = "Resource",
     .field = "resource",
     .reason = "FailedGetResourceMetric",
     .evaluate = resource_metric},
    {.type = "ContainerResource",
     .field = "containerResource",
     .reason = "FailedGetContainerResourceMetric",
     .evaluate = resource_metric},
    {.type = "Pods", .field = "pods", .reason = "FailedGetPodsMetric", .evaluate = pods_metric},
    {.type = "Object",
     .field = "object",
     .reason = "FailedGetObjectMetric",
     .evaluate = object_metric},
    {.type = "External",
     .field = "external",
     .reason = "FailedGetExternalMetric",
     .evaluate = external_metric},
};

static const struct source *source_of(struct mp metric)
{
    size_t i = 0, last = COUNT_OF(sources) - 1;
    while (i < last && !mp_is(mp_get(metric, "type"), sources[i].type)) i++;
    return &sources[i]; /* Validation rejects unknown types. */
}

bool metrics_collect(struct scaler *s, const struct object *hpa, struct work_item *item)
{
    struct metric_answer *answer = s->answers;
    mp_each(it, doc_path(hpa->body, "spec.metrics")) {
        const struct source *source = source_of(it.value);
        struct usage_question question = {.answer = answer++};
        if (source->evaluate == resource_metric) {
            int64_t value;
            struct mp given = mp_get(it.value, source->field);
            question.resource = mp_str(mp_get(given, "name"));
            question.container = mp_str(mp_get(given, "container"));
            question.with_requests =
                !quantity_milli(mp_str(mp_path(given, "target.averageValue")), &value);
        } else if (source->evaluate != pods_metric) {
            continue;
        }
        if (!scaler_collect_usage(s, &question, item)) return false;
    }
    return true;
}

static void metric_evaluate(struct metric *m, struct mp metric, struct metrics_result *out)
{
    const struct source *source = source_of(metric);
    struct error err = {0};
    int32_t replicas = 0;
    m->type = source->type;
    m->source = mp_get(metric, source->field);
    if (source->evaluate(m, &replicas, &err) == 0) {
        if (replicas > out->replicas) memcpy(out->reason, m->reason, sizeof out->reason);
        if (replicas > out->replicas) out->replicas = replicas;
        return;
    }
    /* The entries of the status are in the same order as the spec, so a failed metric gets a placeholder. */
    record_list_add(m->statuses, RECORD(FIELD_TEXT("type", "")));
    if (!out->failed++) {
        out->failure = source->reason;
        out->why = err;
    }
}

void metrics_evaluate(const struct scaler *s, const struct object *hpa, int32_t current,
                      struct metrics_result *out)
{
    struct mp metrics = doc_path(hpa->body, "spec.metrics");
    record_list_auto struct record_list statuses = {0};
    struct metric m = {.scaler = s,
                       .behavior = doc_path(hpa->body, "spec.behavior"),
                       .current = current,
                       .statuses = &statuses};
    out->replicas = -1;
    for (struct mp_iter it = mp_items(metrics); mp_iter_next(&it); out->count++) {
        m.answer = &s->answers[out->count];
        metric_evaluate(&m, it.value, out);
    }
    record_write(&out->statuses, FIELD_LIST(NULL, &statuses));
    /* If some metrics failed, the target may be scaled up but not down. */
    if (out->failed && out->replicas < current) out->replicas = -1;
}

/* --- changes --- */

/* Returns the number in a metric's target or current value, in percent or in thousandths. */
static int64_t value_in(struct mp values)
{
    int64_t milli = 0;
    struct mp percent = mp_get(values, "averageUtilization");
    if (percent.type != MP_END) return mp_i64(percent, 0);
    if (!quantity_milli(mp_str(mp_get(values, "averageValue")), &milli))
        quantity_milli(mp_str(mp_get(values, "value")), &milli);
    return milli;
}

bool metrics_moved(struct mp spec, struct mp before, struct mp after)
{
    uint32_t i = 0;
    for (struct mp_iter it = mp_items(spec); mp_iter_next(&it); i++) {
        const char *field = source_of(it.value)->field;
        struct mp was = mp_get(mp_at(before, i), field), is = mp_get(mp_at(after, i), field);
        __int128 moved =
            (__int128)value_in(mp_get(is, "current")) - value_in(mp_get(was, "current"));
        __int128 target = value_in(mp_get(mp_get(it.value, field), "target"));
        if (was.type != is.type || (moved < 0 ? -moved : moved) * 100 >= target * TOLERANCE_PERCENT)
            return true;
    }
    return false;
}

/* Conversion functions for HorizontalPodAutoscalers. autoscaling/v1 has only one metric, the CPU utilization, and
 * carries the rest of the stored form as JSON in annotations. autoscaling/v2beta1 needs an annotation only for
 * spec.behavior. */
#include "base/mem.h"
#include "kube/conversion/convert.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"
#include "proto/schema/schema_tables.h"

#define ANNOTATION_PREFIX "autoscaling.alpha.kubernetes.io/"

/* A field of the stored form that older API versions carry in an annotation. */
static const struct saved_part {
    /* The key of the annotation, the part of the object ("spec" or "status"), and the field in that part. */
    const char *key, *part, *field;
    /* The names of the value's type in the annotation and in the stored form. */
    const char *type, *stored;
    /* `list` is set if the value is an array. `capitals` is set if the field names in the annotation are
     * capitalized. */
    bool list, capitals;
} saved_parts[] = {
    {.key = ANNOTATION_PREFIX "behavior",
     .part = "spec",
     .field = "behavior",
     .type = "autoscaling.v2.HorizontalPodAutoscalerBehavior",
     .stored = "autoscaling.v2.HorizontalPodAutoscalerBehavior",
     .capitals = true},
    {.key = ANNOTATION_PREFIX "metrics",
     .part = "spec",
     .field = "metrics",
     .type = "autoscaling.v2beta1.MetricSpec",
     .stored = "autoscaling.v2.MetricSpec",
     .list = true},
    {.key = ANNOTATION_PREFIX "current-metrics",
     .part = "status",
     .field = "currentMetrics",
     .type = "autoscaling.v2beta1.MetricStatus",
     .stored = "autoscaling.v2.MetricStatus",
     .list = true},
    {.key = ANNOTATION_PREFIX "conditions",
     .part = "status",
     .field = "conditions",
     .type = "autoscaling.v2.HorizontalPodAutoscalerCondition",
     .stored = "autoscaling.v2.HorizontalPodAutoscalerCondition",
     .list = true},
};
enum { SAVED_BEHAVIOR = 1, SAVED_ALL = COUNT_OF(saved_parts) };

/* The location of the CPU utilization, which is a dedicated field in autoscaling/v1 and a metric in the stored form. */
static const struct cpu_target {
    /* "spec" or "status", and the field in it that holds the utilization in autoscaling/v1. */
    const char *part, *field;
    /* The list of metrics in the stored form, and the field of a metric that holds its values. */
    const char *metrics, *values;
} cpu_targets[] = {
    {.part = "spec",
     .field = "targetCPUUtilizationPercentage",
     .metrics = "metrics",
     .values = "target"},
    {.part = "status",
     .field = "currentCPUUtilizationPercentage",
     .metrics = "currentMetrics",
     .values = "current"},
};

static struct mp cpu_utilization(const struct cpu_target *s, struct mp metric)
{
    struct mp resource = mp_get(metric, "resource");
    bool cpu = mp_is(mp_get(metric, "type"), "Resource") && mp_is(mp_get(resource, "name"), "cpu");
    return cpu ? mp_get(mp_get(resource, s->values), "averageUtilization") : (struct mp){0};
}

static const struct cpu_target *cpu_target_in(struct str part)
{
    return str_is(part, cpu_targets[0].part) ? &cpu_targets[0] : &cpu_targets[1];
}

/* ---- to the stored form */

/* Parses the text of an annotation and appends the value in the stored form. Returns false if the text is invalid, in
 * which case the caller keeps the annotation unchanged. */
static bool saved_part_read(const struct saved_part *n, struct str text, struct buf *out)
{
    const struct type *type = type_by_name(n->type), *stored = type_by_name(n->stored);
    buf_auto struct buf value = BUF_INIT, small = BUF_INIT;
    if (json_parse(text.p, text.n, &value, NULL)) return false;
    struct mp v = mp_read_buf(&value);
    if (n->capitals) {
        convert_key_case(v, false, &small);
        v = mp_read_buf(&small);
    }
    if (v.type != (n->list ? MP_ARRAY : MP_MAP)) return false;
    if (n->list) mp_put_array(out, v.count);
    struct mp_iter it = mp_items(v);
    while (!n->list || mp_iter_next(&it)) {
        buf_auto struct buf admitted = BUF_INIT;
        if (schema_prune(type, n->list ? it.value : v, &admitted, NULL, NULL)) return false;
        convert_value_to(type, stored, mp_read_buf(&admitted), out);
        if (!n->list) break;
    }
    return true;
}

/* Appends the list of metrics with its key: first the metrics from the annotation, then the CPU utilization. Returns
 * the number of pairs appended, which is 0 if there are no metrics. */
static uint32_t cpu_target_put_metrics(const struct cpu_target *s, struct mp utilization,
                                       const struct buf *saved, struct buf *out)
{
    struct mp list = mp_read_buf(saved);
    uint32_t count = list.type == MP_ARRAY ? list.count : 0;
    bool has = utilization.type != MP_END;
    if (!count && !has) return 0;
    mp_put_z(out, s->metrics);
    struct record_field cpu =
        RECORD(FIELD_TEXT("type", "Resource"),
               FIELD_MAP("resource", FIELD_TEXT("name", "cpu"),
                         FIELD_MAP(s->values, FIELD_VALUE("averageUtilization", utilization))));
    record_write(out, FIELD_ARRAY(NULL, FIELD_ITEMS_OF(list), FIELD_IF(has, cpu)));
    return 1;
}

/* Appends the spec or the status in the stored form, including the fields that were read from annotations. */
static void part_put_stored(struct str name, struct mp part, const struct buf *saved,
                            unsigned known, struct buf *out)
{
    const struct cpu_target *s = cpu_target_in(name);
    size_t mark = mp_begin(out);
    uint32_t count = convert_put_except(part, CONVERT_KEYS(s->field), out);
    for (unsigned i = 0; i < known; i++) {
        bool metrics = !strcmp(saved_parts[i].field, s->metrics);
        if (!str_is(name, saved_parts[i].part)) continue;
        if (metrics) {
            count += cpu_target_put_metrics(s, mp_get(part, s->field), &saved[i], out);
        } else if (saved[i].len) {
            mp_put_z(out, saved_parts[i].field);
            mp_put_raw(out, buf_str(&saved[i]));
            count++;
        }
    }
    mp_end_map(out, mark, count);
}

/* ---- from the stored form */

/* Appends a list in the form used by its annotation. The CPU utilization metric is skipped because autoscaling/v1 has a
 * dedicated field for it. */
static void saved_part_put_list(const struct saved_part *n, struct mp list, struct buf *out)
{
    const struct type *type = type_by_name(n->type), *stored = type_by_name(n->stored);
    const struct cpu_target *s = cpu_target_in(str_of(n->part));
    bool metrics = !strcmp(n->field, s->metrics);
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    mp_each(it, list) {
        if (metrics && cpu_utilization(s, it.value).type != MP_END) continue;
        convert_value_from(type, stored, it.value, out);
        count++;
    }
    mp_end_array(out, mark, count);
}

static bool saved_part_write(const struct saved_part *n, struct mp object, struct buf *json)
{
    buf_auto struct buf value = BUF_INIT;
    struct mp v = mp_get(mp_get(object, n->part), n->field);
    if (v.type == MP_END) return false;
    if (n->list)
        saved_part_put_list(n, v, &value);
    else
        convert_key_case(v, n->capitals, &value);
    struct mp kept = mp_read_buf(&value);
    if (!kept.count) return false;
    json_write(kept, json);
    return true;
}

static void part_put_version(struct str name, struct mp part, unsigned known, struct buf *out)
{
    const struct cpu_target *s = cpu_target_in(name);
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    struct mp utilization = {0};
    mp_each(it, part) {
        bool saved = false;
        for (unsigned i = 0; i < known; i++)
            saved |= str_is(name, saved_parts[i].part) && str_is(it.key, saved_parts[i].field);
        if (saved) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    struct mp metrics = mp_get(part, s->metrics);
    for (struct mp_iter it = mp_items(metrics); known == SAVED_ALL && mp_iter_next(&it);)
        if (cpu_utilization(s, it.value).type != MP_END) utilization = cpu_utilization(s, it.value);
    if (utilization.type != MP_END) {
        mp_put_z(out, s->field);
        mp_put(out, utilization);
        count++;
    }
    mp_end_map(out, mark, count);
}

/* ---- both directions */

/* Appends the annotations. The annotations that carry fields of the object are removed when converting to the stored
 * form, and added when converting from it. */
static uint32_t annotations_put(enum conversion how, struct mp object, const struct buf *saved,
                                unsigned known, struct buf *out)
{
    struct mp given = mp_get(mp_get(object, "metadata"), "annotations");
    uint32_t count = 0;
    size_t start = out->len;
    mp_put_z(out, "annotations");
    size_t mark = mp_begin(out);
    mp_each(it, given) {
        bool kept = true;
        for (unsigned i = 0; i < known; i++)
            kept &= !saved[i].len || !str_is(it.key, saved_parts[i].key);
        if (!kept) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    for (unsigned i = 0; how == FROM_STORED && i < known; i++) {
        if (!saved[i].len) continue;
        mp_put_z(out, saved_parts[i].key);
        mp_put_str(out, buf_str(&saved[i]));
        count++;
    }
    mp_end_map(out, mark, count);
    if (!count) out->len = start;
    return count > 0;
}

static void autoscaler_put_metadata(enum conversion how, struct mp object, const struct buf *saved,
                                    unsigned known, struct buf *out)
{
    size_t mark = mp_begin(out);
    uint32_t count =
        convert_put_except(mp_get(object, "metadata"), CONVERT_KEYS("annotations"), out);
    count += annotations_put(how, object, saved, known, out);
    mp_end_map(out, mark, count);
}

static void autoscaler_convert(enum conversion how, struct mp object, unsigned known,
                               struct buf *out)
{
    struct buf saved[SAVED_ALL] = {0};
    struct mp annotations = mp_path(object, "metadata.annotations");
    for (unsigned i = 0; i < known; i++) {
        struct str text = mp_str(mp_get(annotations, saved_parts[i].key));
        bool good = how == FROM_STORED
                        ? saved_part_write(&saved_parts[i], object, &saved[i])
                        : text.n && saved_part_read(&saved_parts[i], text, &saved[i]);
        if (!good) buf_clear(&saved[i]);
    }
    uint32_t count = 0;
    size_t mark = mp_begin(out);
    for (struct mp_iter it = mp_items(object); mp_iter_next(&it); count++) {
        bool part = str_is(it.key, "spec") || str_is(it.key, "status");
        mp_put_str(out, it.key);
        if (str_is(it.key, "metadata"))
            autoscaler_put_metadata(how, object, saved, known, out);
        else if (!part)
            mp_put(out, it.value);
        else if (how == TO_STORED)
            part_put_stored(it.key, it.value, saved, known, out);
        else
            part_put_version(it.key, it.value, known, out);
    }
    mp_end_map(out, mark, count);
    for (unsigned i = 0; i < known; i++) buf_free(&saved[i]);
}

convert_fn convert_autoscaler;
void convert_autoscaler(enum conversion how, struct mp object, struct buf *out)
{
    autoscaler_convert(how, object, SAVED_ALL, out);
}

convert_fn convert_autoscaler_behavior;
void convert_autoscaler_behavior(enum conversion how, struct mp object, struct buf *out)
{
    autoscaler_convert(how, object, SAVED_BEHAVIOR, out);
}

#include "bench/replay/trace.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/csv_arrivals.h"
#include "bench/servers/node_shape.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

static int trace_parse_time_unit(const char *text, double *out_s, struct error *err)
{
    static const struct {
        const char *name;
        double seconds;
    } units[] = {{"d", 86400}, {"h", 3600},  {"m", 60},   {"s", 1},
                 {"ms", 1e-3}, {"us", 1e-6}, {"ns", 1e-9}};
    for (size_t i = 0; text && i < COUNT_OF(units); i++)
        if (strcmp(text, units[i].name) == 0) *out_s = units[i].seconds;
    return !text || *out_s
               ? 0
               : error_set(err, E_INVALID, "--time-unit %s: write d, h, m, s, ms, us or ns", text);
}

/* The defaults are those of `logship simnodes`. */
static int trace_add_shape(struct arrivals *a, const char *text, struct error *err)
{
    struct node_shape s = {0};
    record_list_auto struct record_list labels = {0}, amounts = {0};
    buf_auto struct buf packed = BUF_INIT;
    int rc = node_shape_parse(text, &s, err);
    for (size_t i = 0; i < s.labels.count; i++) {
        struct str value = str_of(s.labels.items[i]), key;
        str_split(&value, '=', &key);
        bool gpu = str_is(key, "gpu");
        record_list_add_pair(gpu ? &amounts : &labels,
                             gpu                        ? STR(ARRIVAL_GPU)
                             : str_is(key, "gpu_model") ? STR(ARRIVAL_GPU_LABEL)
                                                        : key,
                             FIELD_TEXT(NULL, value));
    }
    record_write(&packed, RECORD(FIELD_MAP("labels", FIELD_PAIRS(&labels)),
                                 FIELD_MAP("allocatable", FIELD_TEXT("cpu", s.cpu ? s.cpu : "32"),
                                           FIELD_TEXT("memory", s.memory ? s.memory : "64Gi"),
                                           FIELD_TEXT("pods", s.pods ? s.pods : "110"),
                                           FIELD_PAIRS(&amounts))));
    struct mp node = mp_read_buf(&packed), allocatable = mp_get(node, "allocatable");
    int64_t amount;
    for (struct mp_iter it = mp_items(allocatable); !rc && mp_iter_next(&it);)
        if (!quantity_value(it.value.s, &amount) || amount < 0)
            rc = error_set(err, E_INVALID,
                           "--node-shape %s: '%.*s' is not a quantity such as 64 or 256Gi", text,
                           STR_ARGS(it.value.s));
    if (!rc) rc = arrivals_add_nodes(a, s.count, mp_get(node, "labels"), allocatable, err);
    node_shape_free(&s);
    return rc;
}

static int trace_read_text(const char *path, struct buf *out, struct error *err)
{
    buf_clear(out);
    int rc = text_file_read_bytes(path, CSV_FILE_MAX, out, err);
    if (!rc) text_decode(out);
    return rc;
}

int trace_read_csv(const struct trace_options *o, struct arrivals *a, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    struct csv_options pods = {.columns = o->columns}, nodes = {.columns = o->node_columns};
    int rc = trace_parse_time_unit(o->time_unit, &pods.time_unit_s, err);
    if (!rc && o->node_list) rc = trace_read_text(o->node_list, &text, err);
    if (!rc && o->node_list)
        rc = csv_arrivals_read_nodes(a, o->node_list, buf_str(&text), &nodes, err);
    for (size_t i = 0; !rc && i < o->shapes.count; i++)
        rc = trace_add_shape(a, o->shapes.items[i], err);
    if (!rc && !o->node_list && !o->shapes.count) {
        arrivals_note(
            a, "each node has 32 CPUs, 64Gi of memory and no GPU; --node-shape changes that");
        rc = trace_add_shape(a, o->nodes, err);
    }
    if (!rc) rc = trace_read_text(o->path, &text, err);
    return rc ? rc : csv_arrivals_read_pods(a, o->path, buf_str(&text), &pods, err);
}

int trace_apply_changes(const struct trace_options *o, struct arrivals *a, struct error *err)
{
    for (size_t i = 0; i < o->without.count; i++)
        if (arrivals_skip_nodes(a, o->without.items[i], err))
            return error_wrap(err, E_NOTFOUND, "--without-node");
    if (o->node_count) arrivals_resize(a, o->node_count);
    if (o->reschedule) arrivals_reschedule(a);
    if (o->no_deletions) arrivals_drop_deletions(a);
    size_t nodes = 0, skipped = 0;
    for (size_t i = 0; i < a->node_count; i++) nodes += !a->nodes[i].skipped;
    for (size_t i = 0; i < a->pod_count; i++) skipped += a->pods[i].skipped;
    if (skipped)
        arrivals_note(a, "%zu pods are left out together with the nodes that they belong to",
                      skipped);
    return nodes ? 0 : error_set(err, E_INVALID, "there is no node to place the pods on");
}

#include "bench/arrivals/csv_arrivals.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "bench/arrivals/arrival_objects.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

#include <ctype.h>
#include <stdio.h>

struct csv_reading {
    struct arrivals *arrivals;
    struct csv_sheet table;
    struct map names;   /* The names of the nodes, to find duplicates. */
    size_t shared_gpus; /* The number of pods whose GPU request was rounded up. */
    bool has_dates, has_numbers;
};

static double row_number(const struct csv_sheet *t, enum csv_field field, double otherwise)
{
    return isnan(t->numbers[field]) ? otherwise : t->numbers[field];
}

/* Rounds up, as Kubernetes does, but not because of the error of a binary fraction such as 0.1 * 1000. */
static double row_round_up(double amount)
{
    return fmax(ceil(amount - 1e-6), 0);
}

/* Appends the row's CPU, memory and GPUs as a map of quantities. `pods` is 0 for a pod's requests. */
static void row_put_resources(const struct csv_sheet *t, double gpus, double pods, struct buf *out)
{
    char cpu[32];
    snprintf(cpu, sizeof cpu, "%.0fm", row_round_up(row_number(t, CSV_CPU, 0) * 1000));
    record_write(out, RECORD(FIELD_TEXT("cpu", cpu),
                             FIELD_DIGITS("memory", row_round_up(row_number(t, CSV_MEMORY, 0))),
                             FIELD_IF(gpus > 0, FIELD_DIGITS(ARRIVAL_GPU, gpus)),
                             FIELD_IF(pods > 0, FIELD_DIGITS("pods", pods))));
}

/* Appends a GPU model as a label value, in which a dash replaces each character that is not allowed. */
static int row_put_model(const struct csv_sheet *t, struct str model, struct buf *out,
                         struct error *err)
{
    size_t from = out->len;
    for (size_t i = 0; i < model.n; i++) {
        char c = model.p[i];
        buf_putc(out, isalnum((unsigned char)c) || c == '.' || c == '_' ? c : '-');
    }
    if (model.n && !name_check_label_value((struct str){out->data + from, model.n})) return 0;
    return csv_sheet_refuse(t, CSV_GPU_MODEL,
                            "is not a GPU model; write up to 63 characters that start and end with "
                            "a letter or digit, and separate alternatives with |",
                            err);
}

/* A spreadsheet's row of sums would otherwise become one huge pod or node. */
static int row_check_name(const struct csv_sheet *t, struct error *err)
{
    static const char *const sums[] = {"total", "totals", "sum", "grand total"};
    struct str name = t->texts[CSV_NAME];
    for (size_t i = 0; i < COUNT_OF(sums); i++)
        if (name.n == strlen(sums[i]) && strncasecmp(name.p, sums[i], name.n) == 0)
            return csv_sheet_refuse(t, CSV_NAME, "looks like a row of sums; remove or rename it",
                                    err);
    return 0;
}

/* --- nodes --- */

static int nodes_add(struct arrivals *a, struct str name, size_t count,
                     const struct arrival_node_state *state, struct error *err)
{
    if (count > ARRIVAL_NODES_MAX - a->node_count)
        return error_set(err, E_TOOBIG, "a replay can have at most %d nodes", ARRIVAL_NODES_MAX);
    for (size_t i = 0; i < count; i++) {
        mem_auto char *numbered =
            mem_printf("%.*s-%zu", STR_ARGS(name.n ? name : STR("node")), a->node_count);
        uint32_t index = arrivals_add_node(a, name.n && count == 1 ? name : str_of(numbered));
        arrivals_add_event(a, (struct arrival_event){0, ARRIVAL_NODE, index, state});
    }
    return 0;
}

int arrivals_add_nodes(struct arrivals *a, size_t count, struct mp labels, struct mp allocatable,
                       struct error *err)
{
    return nodes_add(a, STR(""), count,
                     arrival_node_state_of(a, NULL, labels, (struct mp){0}, allocatable), err);
}

static int row_add_nodes(struct csv_reading *r, struct error *err)
{
    const struct csv_sheet *t = &r->table;
    struct arrivals *a = r->arrivals;
    buf_auto struct buf model = BUF_INIT, labels = BUF_INIT, allocatable = BUF_INIT;
    double gpus = row_number(t, CSV_GPU, 0);
    struct str name = t->texts[CSV_NAME];
    if (!t->texts[CSV_CPU].n && !t->texts[CSV_MEMORY].n && !t->texts[CSV_GPU].n)
        return error_set(err, E_INVALID,
                         "line %zu has no CPU, memory or GPU; fill them in, or remove it if it is "
                         "a row of units",
                         t->csv.line);
    if (gpus != floor(gpus)) return csv_sheet_refuse(t, CSV_GPU, "is not a whole number", err);
    if (name.n && map_put(&r->names, name.p, name.n, r))
        return csv_sheet_refuse(t, CSV_NAME, "is also the name of an earlier node; rename one",
                                err);
    if (t->texts[CSV_GPU_MODEL].n && row_put_model(t, t->texts[CSV_GPU_MODEL], &model, err))
        return E_INVALID;
    record_write(&labels, RECORD(OMIT_EMPTY(FIELD_TEXT(ARRIVAL_GPU_LABEL, &model))));
    row_put_resources(t, gpus, row_number(t, CSV_MAX_PODS, ARRIVAL_DEFAULT_MAX_PODS), &allocatable);
    const struct arrival_node_state *state =
        arrival_node_state_of(a, a->node_count ? a->nodes[a->node_count - 1].state : NULL,
                              mp_read_buf(&labels), (struct mp){0}, mp_read_buf(&allocatable));
    return nodes_add(a, name, (size_t)row_number(t, CSV_COUNT, 1), state, err);
}

/* --- pods --- */

/* Kubernetes allocates only whole GPUs, so a pod that shares one gets it for itself. */
static double row_gpus(struct csv_reading *r)
{
    double share = row_number(&r->table, CSV_GPU_SHARE, 0),
           gpus = row_number(&r->table, CSV_GPU, share);
    r->shared_gpus += gpus > 0 && (gpus != floor(gpus) || (share > 0 && share < 1));
    return row_round_up(gpus);
}

static int row_template(struct csv_reading *r, const struct arrival_template **out,
                        struct error *err)
{
    const struct csv_sheet *t = &r->table;
    buf_auto struct buf requests = BUF_INIT, marked = BUF_INIT, pod = BUF_INIT;
    record_list_auto struct record_list models = {0};
    struct str rest = t->texts[CSV_GPU_MODEL], model;
    buf_putc(&marked, '|');
    while (rest.n && str_split(&rest, '|', &model)) {
        size_t from = marked.len;
        if (row_put_model(t, text_trim(model), &marked, err)) return E_INVALID;
        record_list_add(&models,
                        FIELD_TEXT(NULL, ((struct str){marked.data + from, marked.len - from})));
        buf_putc(&marked, '|');
    }
    row_put_resources(t, row_gpus(r), 0, &requests);
    const struct record_field term = RECORD(FIELD_ARRAY(
        "matchExpressions", RECORD(FIELD_TEXT("key", ARRIVAL_GPU_LABEL),
                                   FIELD_TEXT("operator", "In"), FIELD_LIST("values", &models))));
    const struct record_field affinity =
        FIELD_MAP("affinity", FIELD_MAP("nodeAffinity",
                                        FIELD_MAP("requiredDuringSchedulingIgnoredDuringExecution",
                                                  FIELD_ARRAY("nodeSelectorTerms", term))));
    record_write(
        &pod, RECORD(FIELD_MAP(
                  "spec",
                  FIELD_ARRAY("containers",
                              RECORD(FIELD_MAP("resources", FIELD_VALUE("requests", &requests)))),
                  FIELD_INT("priority",
                            row_number(t, CSV_PRIORITY, row_number(t, CSV_PRIORITY_CLASS, 0))),
                  FIELD_IF(models.count, affinity))));
    *out = arrival_template_of(
        r->arrivals, (struct arrival_source){
                         .ns = t->texts[CSV_NAMESPACE].n ? t->texts[CSV_NAMESPACE] : STR("trace"),
                         .pod = mp_read_buf(&pod),
                         .gpu_models = models.count ? marked.data : NULL});
    return 0;
}

/* A trace that records placements leaves both times empty for a pod that was placed before its start. */
static bool row_was_running(const struct csv_sheet *t)
{
    return t->fields[CSV_SCHEDULED].meaning && isnan(t->numbers[CSV_CREATED]) &&
           isnan(t->numbers[CSV_SCHEDULED]);
}

static int row_check_times(struct csv_reading *r, struct error *err)
{
    const struct csv_sheet *t = &r->table;
    if (t->fields[CSV_CREATED].meaning && isnan(t->numbers[CSV_CREATED]) && !row_was_running(t))
        return csv_sheet_refuse(t, CSV_CREATED, "is not a time; every pod needs one", err);
    static const enum csv_field times[] = {CSV_CREATED, CSV_SCHEDULED, CSV_DELETED};
    for (size_t i = 0; i < COUNT_OF(times); i++) {
        struct str text = t->texts[times[i]];
        if (text.n) *(text.n > 4 && text.p[4] == '-' ? &r->has_dates : &r->has_numbers) = true;
        if (r->has_dates && r->has_numbers)
            return csv_sheet_refuse(t, times[i],
                                    "mixes dates and numbers; write all times in one form", err);
        if (t->numbers[times[i]] < t->numbers[CSV_CREATED])
            return csv_sheet_refuse(
                t, times[i], "is before the pod's creation; correct it, or leave it empty", err);
    }
    return 0;
}

/* The start of the trace is not known yet, so a pod that was running then keeps its duration for pods_add_events. */
static void row_set_times(const struct csv_sheet *t, struct arrival_pod *pod)
{
    const double started_s = row_number(t, CSV_SCHEDULED, pod->created_s),
                 duration_s = row_number(t, CSV_DURATION, ARRIVAL_NEVER);
    pod->initial = row_was_running(t);
    pod->duration_s = pod->initial ? duration_s : 0;
    pod->deleted_s =
        row_number(t, CSV_DELETED, pod->initial ? ARRIVAL_NEVER : started_s + duration_s);
    if (!isnan(t->numbers[CSV_SCHEDULED])) pod->recorded.from_s = fmin(started_s, pod->deleted_s);
}

static int row_add_pod(struct csv_reading *r, struct error *err)
{
    const struct csv_sheet *t = &r->table;
    const struct arrival_template *template = NULL;
    int rc = row_check_times(r, err);
    if (!rc) rc = row_template(r, &template, err);
    if (rc) return rc;
    const size_t count = (size_t)row_number(t, CSV_COUNT, 1);
    if (count > 1 && r->arrivals->pod_count + count > ARRIVAL_COPIES_MAX)
        return csv_sheet_refuse(t, CSV_COUNT,
                                "makes more than ten million pods; replay a part of the rows", err);
    buf_auto struct buf name = BUF_INIT;
    for (size_t i = 0; i < count; i++) {
        buf_clear(&name);
        buf_append(&name, t->texts[CSV_NAME].p, t->texts[CSV_NAME].n);
        if (!name.len) buf_printf(&name, "line %zu", t->csv.line);
        if (count > 1) buf_printf(&name, " #%zu", i + 1);
        const uint32_t index =
            arrivals_add_pod(r->arrivals, buf_str(&name), template, row_number(t, CSV_CREATED, 0));
        row_set_times(t, &r->arrivals->pods[index]);
    }
    return 0;
}

/* At equal times, deletions come before creations, except for a pod that is created at that very time. Pods that were
 * already running come before all others. Otherwise the rows keep their order. */
static int event_compare(const void *left, const void *right, void *ctx)
{
    const struct arrival_event *e[2] = {left, right};
    const struct arrivals *a = ctx;
    int rank[2];
    if (e[0]->at_s != e[1]->at_s) return e[0]->at_s < e[1]->at_s ? -1 : 1;
    for (int i = 0; i < 2; i++)
        rank[i] = e[i]->type == ARRIVAL_CREATE ? (a->pods[e[i]->index].initial ? -1 : 1)
                  : a->pods[e[i]->index].created_s == e[i]->at_s ? 2
                                                                 : 0;
    if (rank[0] != rank[1]) return rank[0] - rank[1];
    return e[0]->index < e[1]->index ? -1 : e[0]->index > e[1]->index;
}

static void pods_add_events(struct arrivals *a)
{
    size_t first = a->event_count;
    double start_s = ARRIVAL_NEVER;
    size_t running = 0;
    for (size_t i = 0; i < a->pod_count; i++)
        start_s = fmin(start_s, a->pods[i].initial ? a->pods[i].deleted_s : a->pods[i].created_s);
    if (start_s == ARRIVAL_NEVER) start_s = 0;
    for (uint32_t i = 0; i < a->pod_count; i++) {
        struct arrival_pod *pod = &a->pods[i];
        pod->created_s -= start_s;
        pod->deleted_s -= start_s;
        pod->recorded.from_s -= start_s;
        if (pod->initial) {
            pod->created_s = pod->recorded.from_s = 0;
            pod->deleted_s = fmin(pod->deleted_s, pod->duration_s);
            running++;
        }
        arrivals_add_event(a, (struct arrival_event){pod->created_s, ARRIVAL_CREATE, i, NULL});
        if (pod->deleted_s != ARRIVAL_NEVER)
            arrivals_add_event(a, (struct arrival_event){pod->deleted_s, ARRIVAL_DELETE, i, NULL});
    }
    qsort_r(a->events + first, a->event_count - first, sizeof *a->events, event_compare, a);
    if (running)
        arrivals_note(a,
                      "%zu pods have no creation time, so they were already running; the scheduler "
                      "places them first",
                      running);
}

/* --- files --- */

static int csv_read_rows(struct csv_reading *r, const char *file, struct str text,
                         enum csv_subject subject, const struct csv_options *options,
                         struct error *err)
{
    buf_auto struct buf notes = BUF_INIT;
    const struct csv_sheet *t = &r->table;
    size_t rows = 0;
    int rc = csv_sheet_open(&r->table, text, subject, options, &notes, err);
    if (!rc && !t->fields[CSV_CREATED].meaning &&
        (t->fields[CSV_DELETED].meaning || t->fields[CSV_SCHEDULED].meaning))
        rc = error_set(
            err, E_INVALID,
            "no column says when the pods were created; name it with --column created=HEADER");
    for (; !rc && !(rc = csv_sheet_next(&r->table, err)); rows++) {
        rc = row_check_name(t, err);
        if (!rc) rc = subject == CSV_PODS ? row_add_pod(r, err) : row_add_nodes(r, err);
    }
    if (rc == E_NOTFOUND) rc = rows ? 0 : error_set(err, E_INVALID, "no row follows the header");
    for (struct str rest = buf_str(&notes), line; str_split(&rest, '\n', &line) && line.n;)
        arrivals_note(r->arrivals, "%s: %.*s", file, STR_ARGS(line));
    map_free(&r->names);
    csv_sheet_free(&r->table);
    return rc ? error_wrap(err, rc, "%s", file) : 0;
}

int csv_arrivals_read_nodes(struct arrivals *a, const char *file, struct str text,
                            const struct csv_options *options, struct error *err)
{
    struct csv_reading r = {.arrivals = a};
    return csv_read_rows(&r, file, text, CSV_NODES, options, err);
}

/* Spreadsheets store a date as a number of days since 1899. These bounds are the years 2000 and 2100. */
static bool pods_have_serial_dates(const struct arrivals *a)
{
    for (size_t i = 0; i < a->pod_count; i++)
        if (a->pods[i].created_s < 36526 || a->pods[i].created_s > 73051) return false;
    return true;
}

int csv_arrivals_read_pods(struct arrivals *a, const char *file, struct str text,
                           const struct csv_options *options, struct error *err)
{
    struct csv_reading r = {.arrivals = a};
    int rc = csv_read_rows(&r, file, text, CSV_PODS, options, err);
    if (rc) return rc;
    if (!options->time_unit_s && pods_have_serial_dates(a))
        arrivals_note(a,
                      "%s: the times are read as seconds; if they are a spreadsheet's dates, give "
                      "--time-unit d",
                      file);
    pods_add_events(a);
    a->has_recorded_times = r.table.fields[CSV_SCHEDULED].meaning != NULL;
    if (!r.table.fields[CSV_CREATED].meaning)
        arrivals_note(
            a, "%s has no creation times, so all pods arrive at once, in the order of the rows",
            file);
    if (r.shared_gpus)
        arrivals_note(a, "%zu pods request a share of a GPU, which is rounded up to a whole GPU",
                      r.shared_gpus);
    return 0;
}

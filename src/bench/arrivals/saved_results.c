#include "bench/arrivals/saved_results.h"

#include "base/files.h"
#include "base/mem.h"
#include "terminal/csv_table.h"

static const char *pod_outcome(const struct pod_result *p)
{
    if (p->wait_s == ARRIVAL_NEVER) return p->evictions ? "preempted" : "never placed";
    return pod_result_is_finished(p)   ? "finished"
           : p->end_s == ARRIVAL_NEVER ? "running"
                                       : "preempted";
}

void saved_results_add_pods(struct saved_run run, const struct arrivals *a,
                            const struct pod_result *pods, const struct wrong_placements *wrong,
                            struct record_list *rows)
{
    mem_auto const char **problems = mem_zalloc((a->pod_count + 1) * sizeof *problems);
    for (size_t i = wrong->count; i--;) problems[wrong->items[i].pod] = wrong->items[i].problem;
    for (size_t i = 0; i < a->pod_count; i++) {
        const struct pod_result *p = &pods[i];
        size_t last = i;
        const struct arrival_template *t = a->pods[i].template;
        if (!p->exists || a->pods[i].is_successor) continue;
        while (a->pods[last].successor) last = a->pods[last].successor;
        record_list_add(
            rows,
            RECORD(
                OMIT_EMPTY(FIELD_TEXT("workload", run.workload)),
                FIELD_TEXT("scheduler", run.scheduler), FIELD_UINT("round", run.round + 1),
                FIELD_TEXT("pod", a->pods[i].name), FIELD_TEXT("namespace", t->original_ns),
                FIELD_INT("cpu_milli", t->requests.of[AMOUNT_CPU]),
                FIELD_INT("memory_bytes", t->requests.of[AMOUNT_MEMORY]),
                FIELD_INT("gpus", t->requests.of[AMOUNT_GPU]), FIELD_INT("priority", t->priority),
                FIELD_TEXT("outcome", pod_outcome(&pods[last])),
                FIELD_IF(p->wait_s != ARRIVAL_NEVER,
                         FIELD_TEXT("node", arrivals_node_name(a, p->stay.node))),
                arrival_seconds_field("arrival_s", a->pods[i].created_s),
                arrival_seconds_field("placed_s", p->stay.from_s),
                arrival_seconds_field("end_s", pods[last].end_s),
                arrival_seconds_field("wait_s", p->wait_s), FIELD_UINT("preemptions", p->evictions),
                OMIT_EMPTY(FIELD_TEXT("problem", problems[i]))));
    }
}

static int save_file(const char *dir, const char *name, const struct buf *text, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, name);
    return files_replace(path, text->data, text->len, 0644, false, err);
}

int saved_results_write(const char *dir, const struct buf *json, struct record_list *rows,
                        struct error *err)
{
    static const struct csv_table_column columns[] = {
        {.title = "workload"},     {.title = "scheduler"}, {.title = "round"},
        {.title = "pod"},          {.title = "namespace"}, {.title = "cpu_milli"},
        {.title = "memory_bytes"}, {.title = "gpus"},      {.title = "priority"},
        {.title = "outcome"},      {.title = "node"},      {.title = "arrival_s"},
        {.title = "placed_s"},     {.title = "end_s"},     {.title = "wait_s"},
        {.title = "preemptions"},  {.title = "problem"},   {.title = NULL}};
    buf_auto struct buf packed = BUF_INIT, csv = BUF_INIT;
    record_write(&packed, RECORD(FIELD_LIST("items", rows)));
    const struct mp document = mp_read_buf(&packed);
    const bool has_workloads =
        mp_get(mp_at(mp_get(document, "items"), 0), "workload").type == MP_STR;
    csv_table_write(&(struct csv_table){.columns = columns + !has_workloads}, document, false,
                    &csv);
    int rc = save_file(dir, "results.json", json, err);
    return rc ? rc : save_file(dir, "pods.csv", &csv, err);
}

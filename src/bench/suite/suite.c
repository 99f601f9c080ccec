#include "bench/suite/suite.h"

#include "base/files.h"
#include "base/mem.h"
#include "bench/arrivals/log_arrivals.h"
#include "bench/arrivals/saved_results.h"
#include "bench/servers/children.h"
#include "bench/suite/suite_output.h"
#include "bench/suite/table_caption.h"
#include "history/replay/log_source.h"
#include "terminal/print.h"

static void keep_notes(struct suite_entry *e, const char *side, struct record_list *notes)
{
    mp_each(it, record_list_end(notes)) {
        mem_auto char *text =
            mem_printf("%s%s%.*s", side ? side : "", side ? ": " : "", STR_ARGS(it.value.s));
        const struct buf *known = &e->notes.items;
        if (!known->len || !memmem(known->data, known->len, text, strlen(text)))
            record_list_add(&e->notes, FIELD_TEXT(NULL, text));
    }
}

/* Judges every placement in the cluster's log, which costs the measurement nothing. */
static int suite_check_placements(struct suite *s, struct saved_run run,
                                  const struct test_cluster *c, bool *is_wrong, struct error *err)
{
    const struct check_tolerance second = {.reordering_s = 1, .lag_s = 1};
    struct arrivals *a = arrivals_new();
    struct store *log = NULL;
    struct error why = {0};
    a->is_exact = true;
    int rc = log_source_open(c->logship.path, NULL, &log, &why);
    if (!rc) rc = log_arrivals_read(log, NULL, NULL, a, &why);
    if (log) store_close(log);
    if (rc) {
        arrivals_free(a);
        return error_set(err, rc, "cannot check the placements: %s", why.text);
    }
    timeline_auto struct timeline t = timeline_of(a, NULL);
    struct wrong_placements wrong = placement_check(&t, second);
    buf_auto struct buf first = BUF_INIT;
    *is_wrong = wrong.count;
    if (s->save_dir) saved_results_add_pods(run, a, t.pods, &wrong, &s->pod_rows);
    if (wrong.count) {
        wrong_placement_put(a, wrong.items, &first);
        rc = error_set(err, E_INVALID, "%zu in all; the first is %s", wrong.count, first.data);
    }
    wrong_placements_free(&wrong);
    arrivals_free(a);
    return rc;
}

static void suite_run_side(struct suite *s, struct suite_entry *e, size_t i, unsigned round,
                           const struct run_options *options, struct run_result *result)
{
    const bool compares_schedulers = suite_compares_schedulers(s);
    const char *side = s->side_count > 1 || compares_schedulers ? s->sides[i].title : NULL;
    struct test_cluster cluster;
    unsigned controllers = e->loaded.needs_controllers;
    if (controllers && options->steady_s > 0 && e->loaded.replaceable)
        controllers |= CONTROLLERS_OF_GARBAGE;
    mem_auto char *log_prefix = s->save_dir
                                    ? mem_printf("%s/workload-%zu-scheduler-%zu-round", s->save_dir,
                                                 (size_t)(e - s->entries) + 1, i + 1)
                                    : NULL;
    s->sides[i].scheduler.log_prefix = log_prefix ? istr_of(log_prefix) : NULL;
    s->sides[i].counts_flushes = e->loaded.plan.counts_flushes;
    result->err.code = test_cluster_open(&cluster, &s->sides[i], controllers, &result->err);
    cluster.round = round;
    if (!result->err.code) run_workload(&e->loaded, options, &cluster, side, result);
    if (!result->err.code && compares_schedulers)
        suite_check_placements(s, (struct saved_run){e->workload->name, side, round}, &cluster,
                               &e->places_wrongly[i], &result->err);
    test_cluster_close(&cluster);
    e->ignores_thresholds = compares_schedulers;
    keep_notes(e, side, &result->notes);
    if (compares_schedulers && result->err.code != E_UNSUPPORTED) {
        e->side_errors[i] = result->err;
        return;
    }
    e->err = result->err;
    if (e->err.code) e->failed_side = side;
}

/* Runs one round of an entry on each side in turn, unless the entry has failed. In a table, Kubernetes runs first, and
 * the other sides create as many pods as it has created within the time limit. */
static void suite_run_round(struct suite *s, struct suite_entry *e, unsigned round)
{
    struct run_result results[BENCH_SIDES_MAX] = {0};
    struct run_options options = s->options;
    mem_auto uint64_t *reached = mem_zalloc((e->loaded.plan.step_count + 1) * sizeof *reached);
    size_t first = s->is_table ? TABLE_KUBERNETES_SIDE : 0;
    options.reached = reached;
    for (size_t turn = 0; turn < s->side_count && !e->err.code && !bench_interrupts; turn++) {
        size_t i = (first + turn) % s->side_count;
        if (e->side_errors[i].code) continue;
        if (s->side_count > 1)
            print_line(stderr, "round %u of %u, %s, %s", round + 1, s->rounds, e->workload->name,
                       s->sides[i].title);
        suite_run_side(s, e, i, round, &options, &results[i]);
        if (s->is_table) options.limit_s = 0;
    }
    /* The medians of a table's sides must come from the same rounds. */
    bool is_dropped = s->is_table && round && (e->err.code || bench_interrupts);
    for (size_t i = 0; i < s->side_count; i++) {
        if (results[i].measurements.count && !is_dropped)
            record_list_add(&e->rounds[i], FIELD_LIST(NULL, &results[i].measurements));
        run_result_free(&results[i]);
    }
}

size_t suite_measurements(const struct suite_entry *e, size_t side, uint32_t which, struct mp *out)
{
    const struct buf *items = &e->rounds[side].items;
    struct mp_cursor c = {items->data, items->len ? items->data + items->len : NULL};
    struct mp round;
    size_t count = 0;
    for (uint32_t i = 0; i < e->rounds[side].count && mp_next(&c, &round); i++)
        if (which < round.count) out[count++] = mp_at(round, which);
    return count;
}

const char *suite_side_verdict(const struct suite_entry *e, size_t side)
{
    return e->places_wrongly[side]     ? "wrong placements"
           : e->side_errors[side].code ? "failed"
                                       : "ok";
}

const char *suite_verdict(const struct suite_entry *e)
{
    if (e->err.code) return e->err.code == E_UNSUPPORTED ? "unsupported" : "failed";
    for (size_t i = 0; i < BENCH_SIDES_MAX; i++)
        if (e->side_errors[i].code) return "failed";
    if (!e->rounds[0].count) return "not run";
    if (e->ignores_thresholds) return "ok";
    mem_auto struct mp *rounds = mem_alloc(e->rounds[0].count * sizeof *rounds);
    size_t count;
    for (uint32_t which = 0; (count = suite_measurements(e, 0, which, rounds)); which++) {
        size_t missed = 0;
        for (size_t i = 0; i < count; i++)
            missed += !mp_bool(mp_path(rounds[i], "threshold.met"), true);
        if (2 * missed >= count) return "misses threshold";
    }
    return "ok";
}

void suite_describe(struct suite *s, const char *command)
{
    record_list_auto struct record_list files = {0};
    for (size_t i = 0; i < s->count; i++)
        if (!i || strcmp(s->entries[i].workload->path, s->entries[i - 1].workload->path) != 0)
            bench_add_file_hash(&files, s->entries[i].workload->path);
    cluster_choices_describe(s->sides, s->side_count, command, FIELD_LIST("inputs", &files),
                             &s->setup);
    bench_report_describe(s->options.report, mp_read_buf(&s->setup));
}

void suite_free(struct suite *s)
{
    buf_free(&s->setup);
    record_list_free(&s->pod_rows);
    for (size_t i = 0; i < s->count; i++) {
        record_list_free(&s->entries[i].notes);
        for (size_t k = 0; k < BENCH_SIDES_MAX; k++) record_list_free(&s->entries[i].rounds[k]);
    }
    mem_free(s->entries);
    arena_free(s->arena);
}

static void flush_text(struct buf *text, FILE *to)
{
    if (text->len) fwrite(text->data, 1, text->len, to);
    fflush(to);
    buf_clear(text);
}

/* Names the workloads that cannot run and the settings that have no effect, before any time is spent. */
static void announce_limitations(struct suite *s)
{
    size_t unapplied = 0;
    for (struct suite_entry *e = s->entries; e < s->entries + s->count; e++) {
        if (!e->err.code && s->is_strict && e->loaded.plan.unapplied.count)
            error_set(&e->err, E_UNSUPPORTED, "--strict requires that every setting is applied");
        if (e->err.code) print_line(stderr, "%s cannot run: %s", e->workload->name, e->err.text);
        unapplied += !e->err.code && e->loaded.plan.unapplied.count;
    }
    if (unapplied)
        print_line(
            stderr,
            "%zu of %zu workloads run without some of their settings, such as feature gates; "
            "the results and --list name them, and --strict leaves these workloads out",
            unapplied, s->count);
}

static void run_each_workload(struct suite *s, bool json)
{
    buf_auto struct buf text = BUF_INIT;
    if (!json) suite_put_heading(s, &text);
    flush_text(&text, stdout);
    for (size_t i = 0; i < s->count && !bench_interrupts; i++) {
        for (unsigned round = 0; round < s->rounds; round++)
            suite_run_round(s, &s->entries[i], round);
        if (!json) suite_put_results(s, &s->entries[i], &text);
        flush_text(&text, stdout);
    }
    if (json) suite_put_json(s, "run", NULL, &text);
    flush_text(&text, stdout);
}

static void put_table(const struct suite *s, const struct buf *caption, bool json, struct buf *out)
{
    if (json)
        suite_put_json(s, "table", caption->data, out);
    else
        suite_put_markdown(s, caption->data, out);
}

/* A failure does not end the run, whose results still go to stdout. */
static void save_table(const struct suite *s, unsigned rounds, bool is_complete)
{
    buf_auto struct buf caption = BUF_INIT;
    table_caption(s, rounds, &caption);
    if (!is_complete) buf_puts(&caption, " The last round is incomplete.");
    for (int json = 0; json < 2; json++) {
        mem_auto char *path = mem_printf("%s/table.%s", s->save_dir, json ? "json" : "md");
        buf_auto struct buf text = BUF_INIT;
        struct error err = {0};
        put_table(s, &caption, json, &text);
        if (files_replace(path, text.data, text.len, 0644, true, &err))
            print_line(stderr, "warning: --save: %s", err.text);
    }
}

/* Each round covers all workloads, so that a slow period of the machine does not hit all rounds of one workload. */
static void run_table_rounds(struct suite *s, bool json)
{
    buf_auto struct buf text = BUF_INIT, caption = BUF_INIT;
    unsigned round = 0;
    table_warn_of_old_etcd();
    for (; round < s->rounds && !bench_interrupts; round++) {
        for (size_t i = 0; i < s->count; i++) {
            struct suite_entry *e = &s->entries[i];
            bool failed = e->err.code;
            suite_run_round(s, e, round);
            if (e->err.code && !failed) print_line(stderr, "  %s", e->err.text);
            if (s->save_dir && !bench_interrupts) save_table(s, round + 1, i + 1 == s->count);
        }
    }
    table_caption(s, round, &caption);
    if (bench_interrupts) buf_puts(&caption, " The last round was interrupted.");
    put_table(s, &caption, json, &text);
    flush_text(&text, stdout);
}

void suite_list(struct suite *s, bool json)
{
    buf_auto struct buf text = BUF_INIT;
    s->side_count = 0;
    if (json)
        suite_put_json(s, "run", NULL, &text);
    else
        suite_put_list(s, &text);
    flush_text(&text, stdout);
}

int suite_save(struct suite *s, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    suite_put_json(s, "run", NULL, &json);
    return saved_results_write(s->save_dir, &json, &s->pod_rows, err);
}

bool suite_run(struct suite *s, bool json)
{
    announce_limitations(s);
    bench_catch_interrupts();
    (s->is_table ? run_table_rounds : run_each_workload)(s, json);
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(suite_verdict(&s->entries[i]), "ok") != 0) return false;
    return !bench_interrupts;
}

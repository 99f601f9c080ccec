/* Tests the timeline of a benchmark run and its HTML report. */
#include "base/mem.h"
#include "bench/report/pod_timeline.h"
#include "bench/report/report_page.h"
#include "bench/suite/suite_output.h"
#include "proto/codec/json.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void put_runs(const struct pod_timeline *t, const char *text, struct buf *out)
{
    record_list_auto struct record_list series = {0};
    pod_timeline_series(t, &series);
    record_write(out, FIELD_ARRAY(NULL,
                                  RECORD(FIELD_TEXT("name", text), FIELD_TEXT("side", text),
                                         FIELD_MAP("figures", FIELD_TEXT(text, text),
                                                   FIELD_INT("n", 1234567)),
                                         FIELD_MAP("series", FIELD_PAIRS(&series))),
                                  RECORD(FIELD_TEXT("name", text))));
}

static void the_timeline_keeps_counts_and_latencies_at_any_length(void **state)
{
    (void)state;
    enum { PODS = 5000 };
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    for (int power = -2; power < 7; power++) {
        mem_auto struct pod_timeline *t = mem_new(struct pod_timeline);
        buf_auto struct buf runs = BUF_INIT, page = BUF_INIT;
        double length_s = pow(10, power), waited_s = length_s * (1 + rand_r(&seed) % 100) / 100;
        for (int i = 0; i < PODS; i++)
            pod_timeline_bound(t, length_s * rand_r(&seed) / RAND_MAX, waited_s);
        put_runs(t, "run", &runs);
        struct mp series = mp_get(mp_at(mp_read_buf(&runs), 0), "series"),
                  bound = mp_get(series, "bound");
        double interval_s = 2 * mp_at(bound, 0).d, pods = 0;
        for (uint32_t i = 1; i < bound.count; i += 2) pods += mp_at(bound, i).d * interval_s;
        assert_float_equal(pods, PODS, 1);
        assert_float_equal(mp_at(mp_get(series, "p99"), 1).d / waited_s, 1, 0.05);
        report_page(STR("logship"), (struct mp){0}, mp_read_buf(&runs), &page);
        assert_in_range(page.len, 1, 20000);
        assert_true(strstr(page.data, "<svg") && !strstr(page.data, "nan") &&
                    !strstr(page.data, "inf"));
    }
}

static void text_stays_text_and_the_data_can_be_read_back(void **state)
{
    (void)state;
    static const char text[] = "</script><marquee a=\"b\">&";
    mem_auto struct pod_timeline *t = mem_new(struct pod_timeline);
    buf_auto struct buf runs = BUF_INIT, page = BUF_INIT, back = BUF_INIT;
    pod_timeline_bound(t, 0, 0);
    put_runs(t, text, &runs);
    report_page(str_of(text), mp_at(mp_read_buf(&runs), 0), mp_read_buf(&runs), &page);
    assert_null(strstr(page.data, "<marquee"));
    assert_non_null(strstr(page.data, "<td>1,234,567<td>–"));
    const char *json = strchr(strstr(page.data, "<script type=\"application/json\""), '>') + 1;
    assert_int_equal(json_parse(json, strcspn(json, "<"), &back, NULL), 0);
    assert_true(mp_is(mp_get(mp_at(mp_read_buf(&back), 0), "side"), text));
}

/* Adds a round of 200 latencies from `least_ms` on to both sides, and returns the table. */
static const char *table_after_round(struct suite *s, int least_ms, struct buf *text)
{
    for (int side = 0; side < 2; side++) {
        record_list_auto struct record_list ms = {0};
        for (int i = 200; i--;)
            record_list_add(&ms, FIELD_DOUBLE(NULL, (least_ms + i) * (side + 1)));
        record_list_add(&s->entries->rounds[side],
                        FIELD_ARRAY(NULL, RECORD(FIELD_UINT("samples", 200),
                                                 FIELD_DOUBLE("rate_seconds", 10.2 + side),
                                                 FIELD_LIST("latencies_ms", &ms))));
    }
    buf_clear(text);
    suite_put_markdown(s, "A caption.", text);
    return text->data;
}

static void a_table_pools_rounds_and_omits_percentiles_with_too_few_samples(void **state)
{
    (void)state;
    const struct workload workload = {.name = "w"};
    struct suite_entry entry = {.workload = &workload};
    struct suite s = {.entries = &entry,
                      .count = 1,
                      .sides = {{.title = "A"}, {.title = "B"}},
                      .side_count = 2,
                      .rounds = 5};
    buf_auto struct buf text = BUF_INIT;
    for (int round = 0; round < 4; round++)
        assert_non_null(strstr(table_after_round(&s, 0, &text),
                               "| 100 | 200 | 2.0× | 180 | 360 | 2.0× | too few | too few | - |"));
    assert_non_null(strstr(table_after_round(&s, 200, &text), "| 125 (100–300) | 250 (200–600) |"));
    assert_non_null(strstr(text.data, "| 390 | 780 | 2.0× | 1,000 / 1,000 | 10 / 11 |\n"));
    for (int side = 0; side < 2; side++) record_list_free(&entry.rounds[side]);
}

static void a_workload_without_results_is_in_the_table_that_was_asked_for(void **state)
{
    (void)state;
    const struct workload workload = {.name = "w"};
    struct suite_entry entry = {.workload = &workload};
    struct suite s = {.entries = &entry,
                      .count = 1,
                      .sides = {{.title = "A"}, {.title = "B"}},
                      .side_count = 2,
                      .rounds = 1};
    for (int steady_s = 0; steady_s < 2; steady_s++) {
        buf_auto struct buf text = BUF_INIT;
        s.options.steady_s = steady_s;
        suite_put_markdown(&s, "A caption.", &text);
        assert_int_equal(strstr(text.data, "in a steady state") != NULL, steady_s);
        assert_int_equal(strstr(text.data, "as one batch") != NULL, !steady_s);
    }
}

static void a_figure_that_was_not_measured_is_not_shown_as_zero(void **state)
{
    (void)state;
    const struct workload workload = {.name = "w"};
    struct suite_entry entry = {.workload = &workload};
    struct suite s = {.entries = &entry,
                      .count = 1,
                      .sides = {{.title = "A"}, {.title = "B"}},
                      .side_count = 2,
                      .rounds = 1};
    buf_auto struct buf text = BUF_INIT;
    for (int side = 0; side < 2; side++)
        record_list_add(
            &entry.rounds[side],
            FIELD_ARRAY(NULL, RECORD(FIELD_DOUBLE("sync_delay_ms", 10), FIELD_UINT("samples", 5),
                                     FIELD_MEASURED("flushes_per_sample", side ? NAN : 2.0))));
    suite_put_markdown(&s, "A caption.", &text);
    assert_non_null(strstr(text.data, "| w, 10 ms syncs | 2.0 | not measured | - |"));
    assert_null(strstr(text.data, "at a fixed rate"));
    for (int side = 0; side < 2; side++) record_list_free(&entry.rounds[side]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_timeline_keeps_counts_and_latencies_at_any_length),
        cmocka_unit_test(text_stays_text_and_the_data_can_be_read_back),
        cmocka_unit_test(a_table_pools_rounds_and_omits_percentiles_with_too_few_samples),
        cmocka_unit_test(a_workload_without_results_is_in_the_table_that_was_asked_for),
        cmocka_unit_test(a_figure_that_was_not_measured_is_not_shown_as_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

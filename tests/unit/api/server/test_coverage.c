/* Tests which parts of a recording are reported as missing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "api/server/coverage.h"
#include "proto/codec/json.h"

static struct doc *coverage_doc(const char *json)
{
    buf_auto struct buf packed = BUF_INIT;
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    return doc_new(packed.data, packed.len);
}

static void a_gap_is_found_exactly_if_it_overlaps(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    struct doc *of_all = coverage_doc("{}"),
               *of_nodes = coverage_doc("{\"resources\":[\"nodes\"]}");
    for (int round = 0; round < 2000; round++) {
        struct coverage_gap gaps[6];
        const struct coverage c = {.gaps = gaps, .count = (size_t)rand_r(&seed) % 7};
        int64_t from_ms = rand_r(&seed) % 100, to_ms = from_ms + rand_r(&seed) % 10, end_ms = 0;
        bool lacks_any = false, lacks_pods = false;
        for (size_t i = 0; i < c.count; i++) {
            end_ms += rand_r(&seed) % 30;
            gaps[i].from_ms = end_ms - rand_r(&seed) % 30;
            gaps[i].to_ms = i + 1 == c.count && round % 2 ? INT64_MAX : end_ms;
            gaps[i].body = rand_r(&seed) % 2 ? of_all : of_nodes;
            for (int64_t ms = from_ms; ms <= to_ms; ms++) {
                bool is_inside = gaps[i].from_ms <= ms && ms <= gaps[i].to_ms;
                lacks_any |= is_inside;
                lacks_pods |= is_inside && gaps[i].body == of_all;
            }
        }
        assert_int_equal(coverage_has_gap(&c, NULL, from_ms, to_ms), lacks_any);
        assert_int_equal(coverage_has_gap(&c, kind_node, from_ms, to_ms), lacks_any);
        assert_int_equal(coverage_has_gap(&c, kind_pod, from_ms, to_ms), lacks_pods);
    }
    doc_unref(of_all);
    doc_unref(of_nodes);
}

static void only_what_the_scope_lacks_is_reported(void **state)
{
    (void)state;
    const struct coverage c = {
        .source = coverage_doc("{\"listedMs\":1000,\"namespaces\":[\"shop\"],\"unrecorded\":[{"
                               "\"resource\":\"secrets\",\"reason\":\"forbidden\"}]}")};
    const struct {
        struct coverage_scope scope;
        const char *words;
    } cases[] = {
        {.scope = {.from_ms = 1000, .kind = kind_pod, .ns = STR("shop")}},
        {.scope = {.from_ms = 1000, .kind = kind_node}},
        {.scope = {.from_ms = 999, .kind = kind_node}, .words = "began at 1970-01-01T00:00:01Z"},
        {.scope = {.from_ms = 1000, .ns = STR("shop")}, .words = "not include secrets: forbidden"},
        {.scope = {.from_ms = 1000, .kind = kind_pod}, .words = "only these namespaces: shop"},
        {.scope = {.from_ms = 1000, .kind = kind_pod, .ns = STR("bank")},
         .words = "not include this namespace"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf json = BUF_INIT;
        coverage_put_json(NULL, &cases[i].scope, &json);
        assert_int_equal(json.len, 0);
        coverage_put_json(&c, &cases[i].scope, &json);
        assert_true(cases[i].words ? json.len && strstr(json.data, cases[i].words) : !json.len);
    }
    doc_unref(c.source);
}

static bool is_not_nodes(struct str key)
{
    return !str_is(key, "nodes");
}

static void similar_gaps_share_a_sentence(void **state)
{
    (void)state;
    buf_auto struct buf lines = BUF_INIT;
    struct coverage_gap gaps[] = {
        {1000, 2000, coverage_doc("{\"resources\":[\"nodes\"]}")},
        {3000, 4000, coverage_doc("{\"resources\":[\"nodes\",\"pods\"],\"reason\":\"a\"}")},
        {5000, 6000, coverage_doc("{\"resources\":[\"pods\",\"secrets\"],\"reason\":\"b\"}")},
        {7000, INT64_MAX, coverage_doc("{\"reason\":\"stopped\"}")},
    };
    const struct coverage c = {
        .source = coverage_doc("{\"listedMs\":1,\"unrecorded\":[{\"resource\":\"nodes\"}]}"),
        .gaps = gaps,
        .count = 4};
    const struct coverage_scope scope = {.from_ms = 1, .to_ms = 8000, .needs_kind = is_not_nodes};
    coverage_put_lines(&c, &scope, &lines);
    assert_string_equal(lines.data,
                        "the recording has a gap from 1970-01-01T00:00:07Z until now: stopped\n"
                        "the recording has 2 gaps for pods, secrets between 1970-01-01T00:00:03Z "
                        "and 1970-01-01T00:00:06Z\n");
    for (size_t i = 0; i < c.count; i++) doc_unref(gaps[i].body);
    doc_unref(c.source);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gap_is_found_exactly_if_it_overlaps),
        cmocka_unit_test(only_what_the_scope_lacks_is_reported),
        cmocka_unit_test(similar_gaps_share_a_sentence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

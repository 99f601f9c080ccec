/* What users can vary in a benchmark: shapes of nodes, templates of pods, and what is compared. */
#include "base/files.h"
#include "bench/builtin/pod_templates.h"
#include "bench/builtin/rollout_pods.h"
#include "bench/measure/comparison.h"
#include "bench/servers/node_shape.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void a_shape_has_sizes_and_labels(void **state)
{
    (void)state;
    struct node_shape s = {0};
    assert_int_equal(node_shape_parse("500:cpu=64,memory=256Gi,disk=ssd,zone=a", &s, NULL), 0);
    assert_int_equal(s.count, 500);
    assert_string_equal(s.cpu, "64");
    assert_string_equal(s.memory, "256Gi");
    assert_null(s.pods);
    assert_int_equal(s.labels.count, 2);
    assert_string_equal(s.labels.items[0], "disk=ssd");
    assert_string_equal(s.labels.items[1], "zone=a");
    node_shape_free(&s);
}

static void wrong_shapes_are_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "x", "0", "-3", "5,cpu=4", "5:cpu", "5:=4", "2000000"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct node_shape s = {0};
        struct error err = {0};
        assert_int_equal(node_shape_parse(wrong[i], &s, &err), E_INVALID);
        assert_non_null(strstr(err.text, "--node-shape"));
        node_shape_free(&s);
    }
}

static struct mp parse(const struct buf *json, struct buf *packed)
{
    buf_clear(packed);
    assert_int_equal(json_parse(json->data, json->len, packed, NULL), 0);
    return mp_read(packed->data, packed->len);
}

static void pods_are_made_like_those_of_a_manifest(void **state)
{
    (void)state;
    static const char manifest[] =
        "{apiVersion: v1, kind: Pod, spec: {containers: [{name: one}]}}\n---\n"
        "{apiVersion: v1, kind: Service, spec: {ports: [{port: 80}]}}\n---\n"
        "{apiVersion: apps/v1, kind: Deployment, spec: {template: {spec: {containers: [{name: "
        "two}]}}}}\n";
    char path[] = "/tmp/logship-test-XXXXXX.yaml";
    close(mkstemps(path, 5));
    assert_int_equal(files_replace(path, manifest, sizeof manifest - 1, 0600, false, NULL), 0);
    const char *items[] = {path};
    struct option_list files = {items, 1};
    struct pod_templates t = {0};
    assert_int_equal(pod_templates_read(&files, &t, NULL), 0);
    unlink(path);
    assert_int_equal(t.count, 2);
    buf_auto struct buf json = BUF_INIT, packed = BUF_INIT;
    pod_templates_pod(&t, 3, "bench-3", NULL, &json);
    struct mp pod = parse(&json, &packed);
    assert_true(mp_is(mp_path(pod, "metadata.name"), "bench-3"));
    assert_true(mp_is(mp_path(pod, "metadata.labels.template"), "1"));
    assert_true(mp_is(mp_get(mp_at(mp_path(pod, "spec.containers"), 0), "name"), "two"));
    pod_templates_free(&t);
}

static void a_comparison_shows_medians_and_ranges(void **state)
{
    (void)state;
    static const char *const results[] = {"{\"bench\":\"x\",\"per_s\":10}",
                                          "{\"per_s\":30}",
                                          "{\"per_s\":20}",
                                          "{\"per_s\":5}",
                                          "{\"per_s\":4}",
                                          "{\"per_s\":6}"};
    struct buf packed[6] = {BUF_INIT};
    struct mp values[6];
    buf_auto struct buf text = BUF_INIT, json = BUF_INIT, again = BUF_INIT;
    for (int i = 0; i < 6; i++) {
        assert_int_equal(json_parse(results[i], strlen(results[i]), &packed[i], NULL), 0);
        values[i] = mp_read(packed[i].data, packed[i].len);
    }
    comparison_table(values, values + 3, 3, false, &text);
    assert_non_null(strstr(text.data, "20 (10 to 30)"));
    assert_non_null(strstr(text.data, "5 (4 to 6)"));
    assert_non_null(strstr(text.data, "4.00")); /* the ratio */
    comparison_table(values, values + 3, 3, true, &json);
    struct mp all = parse(&json, &again);
    assert_int_equal(mp_i64(mp_at(mp_path(all, "per_s.here"), 1), 0), 20);
    assert_int_equal(mp_i64(mp_at(mp_path(all, "per_s.there"), 2), 0), 6);
    for (int i = 0; i < 6; i++) buf_free(&packed[i]);
}

static void a_figure_that_one_side_lacks_is_not_zero(void **state)
{
    (void)state;
    static const char both[] = "[{\"entries\":3},{}]";
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT, json = BUF_INIT;
    assert_int_equal(json_parse(both, sizeof both - 1, &packed, NULL), 0);
    struct mp here = mp_at(mp_read_buf(&packed), 0), there = mp_at(mp_read_buf(&packed), 1);
    comparison_table(&here, &there, 1, false, &text);
    assert_non_null(strstr(text.data, "  -  "));
    comparison_table(&here, &there, 1, true, &json);
    assert_string_equal(json.data, "{\"entries\":{\"here\":[3,3,3],\"there\":null}}\n");
}

static void say(struct rollout_pods *c, const char *type, const char *name, int template,
                const char *ready, const char *deleted)
{
    buf_auto struct buf line = BUF_INIT;
    buf_printf(
        &line,
        "{\"type\":\"%s\",\"object\":{\"metadata\":{\"name\":\"%s\",\"labels\":{\"template\":"
        "\"%d\"}%s},\"status\":{\"conditions\":[{\"status\":\"%s\",\"type\":\"Ready\"}]}}}",
        type, name, template, deleted, ready);
    buf_auto struct buf event = BUF_INIT;
    struct mp pod = mp_get(parse(&line, &event), "object");
    assert_int_equal(rollout_pods_observe(c, pod, !strcmp(type, "DELETED"), NULL), 0);
}

static void pods_of_a_rollout_are_counted(void **state)
{
    (void)state;
    static const char deleted[] = ",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"";
    struct rollout_pods c = {0};
    say(&c, "ADDED", "old", 0, "False", "");
    assert_true(c.active == 1 && !c.available);
    say(&c, "MODIFIED", "old", 0, "True", "");
    say(&c, "ADDED", "new", 1, "True", "");
    assert_true(c.active == 2 && c.available == 2 && c.updated == 1);
    say(&c, "MODIFIED", "old", 0, "True", deleted);
    assert_true(c.active == 1 && c.available == 1 && c.ending == 1);
    say(&c, "DELETED", "old", 0, "True", deleted);
    say(&c, "DELETED", "never seen", 0, "True", "");
    assert_true(c.active == 1 && c.available == 1 && c.updated == 1 && !c.ending);
    struct error err = {0};
    assert_int_equal(rollout_pods_observe(&c, (struct mp){0}, false, &err), E_CORRUPT);
    rollout_pods_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shape_has_sizes_and_labels),
        cmocka_unit_test(wrong_shapes_are_refused),
        cmocka_unit_test(pods_are_made_like_those_of_a_manifest),
        cmocka_unit_test(pods_of_a_rollout_are_counted),
        cmocka_unit_test(a_comparison_shows_medians_and_ranges),
        cmocka_unit_test(a_figure_that_one_side_lacks_is_not_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Usage reports of nodes: encoding, and finding a pod's figures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/node/usage.h"

static struct usage_sample sample(unsigned char pod, uint32_t container, uint32_t cpu)
{
    return (struct usage_sample){
        .pod = {{pod, 1}}, .container = container, .cpu = cpu, .memory = (uint64_t)cpu << 20};
}

static void a_report_is_read_as_it_was_written(void **state)
{
    (void)state;
    struct usage_sample stats[] = {
        sample(7, 1, 71), sample(7, 0, 70), sample(3, 0, 30), {.cpu = 200, .memory = INT64_MAX}};
    buf_auto struct buf b = BUF_INIT;
    usage_write(10000, stats, 4, &b);
    struct usage_report *r = usage_read(mp_read(b.data, b.len));
    assert_non_null(r);
    assert_int_equal(r->window_ms, 10000);
    const struct usage_sample *f;
    assert_int_equal(usage_find(r, &stats[0].pod, &f), 2);
    assert_int_equal(f[0].cpu, 70);
    assert_int_equal(f[1].container, 1);
    assert_true(f[1].memory == 71 << 20);
    static const struct uid node, unknown = {{5}};
    assert_int_equal(usage_find(r, &node, &f), 1);
    assert_true(f->memory == INT64_MAX);
    assert_int_equal(usage_find(r, &unknown, &f), 0);
    usage_report_unref(r);
}

static void damaged_reports_are_refused(void **state)
{
    (void)state;
    struct usage_sample stats[] = {sample(7, 1, 71), sample(7, 0, 70)};
    buf_auto struct buf b = BUF_INIT;
    usage_write(10000, stats, 2, &b);
    assert_null(usage_read((struct mp){0}));
    for (size_t i = 0; i < b.len; i++) { /* any other byte: refused, or read within bounds */
        char was = b.data[i];
        for (int byte = 0; byte < 256; byte += 3) {
            b.data[i] = (char)byte;
            if (mp_valid(b.data, b.len)) usage_report_unref(usage_read(mp_read(b.data, b.len)));
        }
        b.data[i] = was;
    }
    buf_clear(&b);
    mp_put_array(&b, 3); /* not a whole figure */
    for (int i = 0; i < 3; i++) mp_put_int(&b, 1);
    assert_null(usage_read(mp_read(b.data, b.len)));
    buf_clear(&b);
    mp_put_array(&b, 1);
    mp_put_int(&b, -1);
    assert_null(usage_read(mp_read(b.data, b.len)));
}

static void a_container_has_its_name_by_its_place(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 1);
    mp_put_z(&b, "spec");
    mp_put_map(&b, 2);
    static const char *const lists[] = {"containers", "initContainers"};
    for (int i = 0; i < 2; i++) {
        mp_put_z(&b, lists[i]);
        mp_put_array(&b, 1);
        mp_put_map(&b, 1);
        mp_put_z(&b, "name");
        mp_put_z(&b, i ? "proxy" : "web");
    }
    struct doc *body = doc_from_buf(&b);
    for (uint32_t i = 0; i < 3; i++) {
        struct usage_sample f = sample(1, i, 1);
        assert_true(str_is(usage_container_name(&f, body), i == 0 ? "web" : i == 1 ? "proxy" : ""));
    }
    doc_unref(body);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_is_read_as_it_was_written),
        cmocka_unit_test(damaged_reports_are_refused),
        cmocka_unit_test(a_container_has_its_name_by_its_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The default number of API threads follows the cores that a master may use. */
#include "store/scratch.h"

#include "base/files.h"
#include "master/process/usable_cores.h"

static void put(struct scratch *t, const char *dir, const char *name, const char *text)
{
    mem_auto char *path = mem_printf("%s/%s", t->dir, dir), *file = mem_printf("%s/%s", path, name);
    assert_ok(t, files_make_dirs(path, &t->err));
    assert_ok(t, files_replace(file, text, strlen(text), 0600, false, &t->err));
}

static void the_lowest_quota_of_all_ancestors_counts(void **state)
{
    struct scratch *t = *state;
    put(t, "a", "cpu.max", "850000 100000\n");
    put(t, "a/b", "cpu.max", "max 100000\n");
    put(t, "a/c", "cpu.max", "50000 100000\n");
    put(t, "cpu", "cpu.cfs_quota_us", "600000\n");
    put(t, "cpu", "cpu.cfs_period_us", "50000\n");
    put(t, "cpu/d", "cpu.cfs_quota_us", "-1\n");
    put(t, "cpu/d", "cpu.cfs_period_us", "100000\n");
    assert_int_equal(usable_cores_within(64, "0::/a/b\n", t->dir), 8);
    assert_int_equal(usable_cores_within(4, "0::/a/b\n", t->dir), 4);
    assert_int_equal(usable_cores_within(64, "0::/a/c\n", t->dir), 1);
    assert_int_equal(usable_cores_within(64, "3:cpuset:/a\n2:cpu,cpuacct:/d\n0::/\n", t->dir), 12);
}

static void what_cannot_be_read_is_no_limit(void **state)
{
    struct scratch *t = *state;
    const char *const quotas[] = {"", "\n", "100000\n", "100000 0\n", "x y\n"};
    for (size_t i = 0; i < COUNT_OF(quotas); i++) {
        put(t, "a", "cpu.max", quotas[i]);
        assert_int_equal(usable_cores_within(64, "0::/a\n", t->dir), 64);
    }
    assert_int_equal(usable_cores_within(64, "\n:\n0::\nwords\n0::/missing", t->dir), 64);
    assert_true(usable_cores() >= 1);
}

static void four_cores_get_one_edge(void **state)
{
    (void)state;
    const unsigned rows[][2] = {{1, 1}, {7, 1}, {8, 2}, {16, 4}, {64, 4}, {512, 4}};
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(usable_cores_edges(rows[i][0]), rows[i][1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(the_lowest_quota_of_all_ancestors_counts),
        story(what_cannot_be_read_is_no_limit),
        cmocka_unit_test(four_cores_get_one_edge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

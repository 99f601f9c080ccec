/* Which masters a node obeys, from what it has seen of them before. */
#include "node/link/masters_seen.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define OURS  "00000000-0000-4000-8000-000000000001"
#define OTHER "00000000-0000-4000-8000-000000000002"

static bool trusts(struct masters_seen *seen, const char *cluster, uint64_t revision,
                   uint64_t forget)
{
    struct node_message welcome = {
        .cluster = str_of(cluster), .revision = revision, .forget = forget};
    char why[512] = "";
    bool trusted = masters_seen_trust(seen, "n1", &welcome, why, sizeof why);
    assert_true(trusted == (why[0] == '\0'));
    if (!trusted) assert_non_null(strstr(why, "kubectl annotate"));
    return trusted;
}

static void masters_that_know_less_are_not_obeyed(void **state)
{
    (void)state;
    struct masters_seen seen = {0};
    assert_true(trusts(&seen, OURS, 100, 0));
    assert_true(trusts(&seen, OURS, 100, 0));
    assert_false(trusts(&seen, OURS, 99, 0));
    assert_false(trusts(&seen, OTHER, 5000, 0));
    assert_false(trusts(&seen, "none", 2, 0)); /* a cluster that has only begun */
    assert_int_equal(seen.revision, 100);
    assert_true(trusts(&seen, OURS, 101, 0));
}

static void an_operator_may_decide_for_them(void **state)
{
    (void)state;
    struct masters_seen seen = {.cluster = OURS, .revision = 100};
    assert_false(trusts(&seen, OTHER, 7, 99)); /* said before the node saw more */
    assert_true(trusts(&seen, OTHER, 7, 100));
    assert_string_equal(seen.cluster, OTHER);
    assert_int_equal(seen.revision, 7);
    assert_true(trusts(&seen, OTHER, 8, 0));
}

static void a_copy_that_was_restored_beside_the_leading_site_is_not_obeyed(void **state)
{
    (void)state;
    const int64_t now_ms = 1800000000000;
    const uint64_t earlier = (uint64_t)(now_ms - 5000) * 1000, later = (uint64_t)now_ms * 1000;
    const struct masters_seen led = {
        .cluster = OURS, .revision = 100, .branch = {7, 0, 1, {7}}, .led_ms = now_ms};
    struct masters_seen seen = led;
    assert_false(trusts(&seen, OURS, earlier, 0));
    assert_true(trusts(&seen, OURS, earlier, 100));
    seen = led;
    assert_true(trusts(&seen, OURS, later, 0));
    seen = led;
    assert_true(trusts(&seen, OURS, 200, 0)); /* This leader has not read the list of sites yet. */
}

static void masters_of_earlier_releases_are_obeyed(void **state)
{
    (void)state;
    struct masters_seen seen = {.cluster = OURS, .revision = 100};
    assert_true(trusts(&seen, "", 0, 0));
    assert_int_equal(seen.revision, 100);
}

static void the_memory_survives_a_restart_and_damage_is_no_blank_one(void **state)
{
    (void)state;
    char dir[] = "/tmp/logship-seen-XXXXXX";
    assert_non_null(mkdtemp(dir));
    mem_auto char *file = mem_printf("%s/masters", dir);
    struct masters_seen seen = {.cluster = OURS, .revision = 100},
                        back = {.cluster = OTHER, .revision = 1};
    struct error err = {0};
    assert_int_equal(masters_seen_load(&back, file, &err), 0);
    assert_string_equal(back.cluster, "");
    assert_int_equal(masters_seen_save(&seen, file, &err), 0);
    assert_int_equal(masters_seen_load(&back, file, &err), 0);
    assert_string_equal(back.cluster, OURS);
    assert_int_equal(back.revision, 100);
    assert_int_equal(truncate(file, 10), 0);
    assert_int_equal(masters_seen_load(&back, file, &err), E_CORRUPT);
    assert_non_null(strstr(err.text, file));
    (void)unlink(file);
    (void)rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(masters_that_know_less_are_not_obeyed),
        cmocka_unit_test(an_operator_may_decide_for_them),
        cmocka_unit_test(a_copy_that_was_restored_beside_the_leading_site_is_not_obeyed),
        cmocka_unit_test(masters_of_earlier_releases_are_obeyed),
        cmocka_unit_test(the_memory_survives_a_restart_and_damage_is_no_blank_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

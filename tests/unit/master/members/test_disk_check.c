/* How full a master says its disk is (master/members/disk_check.h). */
#include "master/members/disk_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { GIB = 1 << 30 };

static enum disk_level level_at(struct disk_check *c, uint64_t free_mib, uint64_t now_ms)
{
    struct store_usage u = {.disk_free_bytes = free_mib << 20, .disk_bytes = GIB};
    u.low = free_mib < 64;
    u.scarce = free_mib < 16;
    return disk_check_update(c, &u, now_ms);
}

static void a_disk_is_told_to_fill_up_long_before_it_is_full(void **state)
{
    (void)state;
    static const struct {
        uint64_t free_mib;
        enum disk_level level;
    } steps[] = {{900, DISK_AMPLE},      {205, DISK_AMPLE}, {204, DISK_FIFTH_FREE},
                 {102, DISK_TENTH_FREE}, {63, DISK_LOW},    {15, DISK_SCARCE},
                 {0, DISK_SCARCE}};
    struct disk_check c = {0};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        assert_int_equal(level_at(&c, steps[i].free_mib, i), steps[i].level);
}

static void a_level_stays_for_a_minute_so_that_the_log_is_not_full_of_it(void **state)
{
    (void)state;
    struct disk_check c = {0};
    for (uint64_t ms = 0; ms < 10 * 60000; ms += 1000)
        assert_int_equal(level_at(&c, ms / 1000 % 2 ? 210 : 200, ms), DISK_FIFTH_FREE);
    uint64_t last = 598000; /* when it was that full */
    assert_int_equal(level_at(&c, 210, last + DISK_LEVEL_STAYS_MS - 1), DISK_FIFTH_FREE);
    assert_int_equal(level_at(&c, 210, last + DISK_LEVEL_STAYS_MS), DISK_AMPLE);
}

static void a_level_clears_soon_after_plenty_of_room_was_made(void **state)
{
    (void)state;
    struct disk_check c = {0};
    assert_int_equal(level_at(&c, 10, 0), DISK_SCARCE);
    assert_int_equal(level_at(&c, 900, DISK_LEVEL_CLEARS_MS - 1), DISK_SCARCE);
    assert_int_equal(level_at(&c, 900, DISK_LEVEL_CLEARS_MS), DISK_AMPLE);
}

static void only_a_majority_of_voters_with_room_can_take_over(void **state)
{
    (void)state;
    static struct members m;
    const uint32_t voters = 0x7; /* The fourth master is a learner. */
    members_init(&m, 1, 4);
    m.voters = 3;
    for (unsigned i = 1; i < 4; i++)
        m.slots[i] =
            (struct member){.up = true,
                            .known = true,
                            .heard_ms = 100,
                            .peer_status = {.disk_free_bytes = GIB / 2, .disk_bytes = GIB}};
    struct member *third = &m.slots[2];
    assert_true(disk_check_others_have_room(&m, voters, 99));
    assert_false(disk_check_others_have_room(&m, voters, 100));
    third->up = false;
    assert_false(disk_check_others_have_room(&m, voters, 0));
    third->up = third->peer_status.not_serving = true;
    assert_false(disk_check_others_have_room(&m, voters, 0));
    third->peer_status = (struct peer_status){.disk_free_bytes = 63 << 20, .disk_bytes = GIB};
    assert_false(disk_check_others_have_room(&m, voters, 0));
}

static void an_unknown_size_is_no_concern(void **state)
{
    (void)state;
    struct disk_check c = {0};
    assert_int_equal(disk_check_update(&c, &(struct store_usage){0}, 1), DISK_AMPLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_is_told_to_fill_up_long_before_it_is_full),
        cmocka_unit_test(a_level_stays_for_a_minute_so_that_the_log_is_not_full_of_it),
        cmocka_unit_test(a_level_clears_soon_after_plenty_of_room_was_made),
        cmocka_unit_test(only_a_majority_of_voters_with_room_can_take_over),
        cmocka_unit_test(an_unknown_size_is_no_concern),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

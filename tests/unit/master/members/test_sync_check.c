/* When a disk counts as slow, and when its master leaves the leadership to others. */
#include "master/members/sync_check.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct members members;
static struct sync_check check;
static struct sync_check_input in;

/* Makes this master the leader of three, whose followers report these figures. */
static void begin(uint64_t second_ms, uint64_t third_ms)
{
    members_init(&members, 1, 3);
    members.slots[1] = (struct member){.up = true, .known = true, .peer_status.sync_ms = second_ms};
    members.slots[2] = (struct member){.up = true, .known = true, .peer_status.sync_ms = third_ms};
    check = (struct sync_check){0};
    in = (struct sync_check_input){.members = &members, .voters = 7, .leader_slot = 1, .now_ms = 1};
}

/* Lets time pass without writes, and returns the number of measurements that the check has asked for. */
static unsigned pass(uint64_t ms, uint32_t sync_ms)
{
    unsigned measurements = 0;
    in.times.latest_ms = in.times.median_ms = sync_ms;
    for (uint64_t end_ms = in.now_ms + ms; in.now_ms < end_ms; in.now_ms += 100) {
        members.slots[1].heard_ms = members.slots[2].heard_ms = in.now_ms;
        sync_check_update(&check, &in);
        measurements += check.wants_measurement;
    }
    return measurements;
}

static void a_disk_must_be_slow_or_fast_for_a_while(void **state)
{
    (void)state;
    begin(1, 1);
    for (int i = 0; i < 10; i++) {
        pass(SYNC_LASTING_MS - 200, 900);
        assert_int_equal(check.slow_ms, 0);
        pass(200, 99);
    }
    pass(SYNC_LASTING_MS, 200);
    pass(60000, 300);
    assert_int_equal(check.slow_ms, 200);
    pass(100, 500);
    assert_int_equal(check.slow_ms, 500);
    pass(60000, 60);
    pass(SYNC_LASTING_MS - 200, 1);
    assert_int_equal(check.slow_ms, 60);
    pass(300, 1);
    assert_int_equal(check.slow_ms, 0);
}

static void a_leader_hands_over_only_to_a_faster_majority(void **state)
{
    (void)state;
    static const struct {
        uint64_t second_ms, third_ms;
        uint32_t voters;
        bool hands_over;
    } rows[] = {{1, 50, 7, true},
                {1, 51, 7, false},
                {200, 200, 7, false},
                {1, 0, 7, false},
                {1, 1, 3, false}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        begin(rows[i].second_ms, rows[i].third_ms);
        in.voters = rows[i].voters;
        pass(SYNC_LASTING_MS + SYNC_HANDOVER_MS - 200, 200);
        assert_false(check.stands_back);
        pass(400, 200);
        assert_int_equal(check.stands_back, rows[i].hands_over);
        members.slots[2].up = false;
        pass(100, 200);
        assert_false(check.stands_back);
    }
}

static void each_handover_makes_the_next_one_wait_longer(void **state)
{
    (void)state;
    static const uint64_t factors[] = {1, 2, 4, 1};
    begin(1, 1);
    for (size_t i = 0; i < COUNT_OF(factors); i++) {
        pass(i == 3 ? SYNC_FORGET_MS + 10000 : 10000, 1);
        pass(SYNC_LASTING_MS + factors[i] * SYNC_HANDOVER_MS - 200, 200);
        assert_false(check.stands_back);
        pass(400, 200);
        assert_true(check.stands_back);
    }
}

static void an_idle_disk_is_measured_only_in_doubt(void **state)
{
    (void)state;
    begin(500, 1);
    assert_int_equal(pass(60000, 99), 0);
    in.leader_slot = 2;
    assert_int_equal(pass(10000, 1), 10);
    in.leader_slot = 3;
    assert_int_equal(pass(4000, 100), 4);
    pass(10000, 100);
    assert_int_equal(pass(60000, 100), 12);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_must_be_slow_or_fast_for_a_while),
        cmocka_unit_test(a_leader_hands_over_only_to_a_faster_majority),
        cmocka_unit_test(each_handover_makes_the_next_one_wait_longer),
        cmocka_unit_test(an_idle_disk_is_measured_only_in_doubt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a pod's network carries (node/runtime/pod_stats.h). */
#include "node/runtime/pod_stats.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define HEAD                                                                                       \
    "Inter-|   Receive                                                |  Transmit\n"               \
    " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs "     \
    "drop fifo colls carrier compressed\n"

static void the_first_interface_but_loopback_counts(void **state)
{
    (void)state;
    struct pod_traffic t;
    assert_true(traffic_read(
        STR(HEAD
            "    lo:     100       1    0    0    0     0          0         0      100       "
            "1    0    0    0     0       0          0\n"
            "  eth0: 5000      40    1    2    0     0          0         0     7000      50    "
            "3    4    0     0       0          0\n"),
        &t));
    assert_string_equal(t.interface, "eth0");
    assert_true(t.received[TRAFFIC_BYTES] == 5000 && t.received[TRAFFIC_PACKETS] == 40 &&
                t.received[TRAFFIC_ERRORS] == 1 && t.received[TRAFFIC_DROPPED] == 2);
    assert_true(t.sent[TRAFFIC_BYTES] == 7000 && t.sent[TRAFFIC_PACKETS] == 50 &&
                t.sent[TRAFFIC_ERRORS] == 3 && t.sent[TRAFFIC_DROPPED] == 4);
}

static void other_texts_are_none(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "", HEAD, "eth0", "eth0:", "eth0: 1 2 3 4 5 6 7 8 9", "eth0: 1 2 3 4 5 6 7 8 9 10 11 x"};
    struct pod_traffic t;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_false(traffic_read(str_of(texts[i]), &t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_interface_but_loopback_counts),
        cmocka_unit_test(other_texts_are_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Addresses to which masters and nodes pass nothing on. Only texts are compared: nothing is sent anywhere. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/node/reach.h"

static void addresses_of_the_machine_itself_are_not_for_others(void **state)
{
    (void)state;
    static const char *const good[] = {"10.88.0.5", "192.168.1.1", "172.16.0.1", "fd00::5"};
    static const char *const bad[] = {
        "",   "x",   "127.0.0.1", "0.0.0.0", "224.0.0.1",      "169.254.0.1",
        "::", "::1", "fe80::1",   "ff02::1", "::ffff:10.0.0.1"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) assert_true(reach_allows(good[i]));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) assert_false(reach_allows(bad[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_of_the_machine_itself_are_not_for_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

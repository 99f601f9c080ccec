/* The text in which a node reports and remembers its network providers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/node/network_providers.h"

static void every_mask_survives_its_text(void **state)
{
    (void)state;
    static const char *const obstacles[] = {"", "busy", "a; policies=external"};
    for (unsigned providers = 0; providers <= PROVIDERS_ALL; providers++) {
        if (providers & PROVIDERS_EXTERNAL_PODS && !(providers & PROVIDERS_STANDARD_CNI)) continue;
        for (size_t i = 0; i < sizeof obstacles / sizeof *obstacles; i++) {
            buf_auto struct buf text = BUF_INIT;
            struct str obstacle;
            network_providers_write(providers, obstacles[i], &text);
            assert_int_equal(network_providers_read(buf_str(&text), &obstacle), providers);
            assert_true(str_is(obstacle, obstacles[i]));
        }
    }
}

static void older_and_newer_nodes_are_understood(void **state)
{
    (void)state;
    assert_int_equal(network_providers_read((struct str){0}, NULL), 0);
    assert_int_equal(network_providers_read(STR("dns=external services=external;"), NULL),
                     PROVIDERS_EXTERNAL_SERVICES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_mask_survives_its_text),
        cmocka_unit_test(older_and_newer_nodes_are_understood),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

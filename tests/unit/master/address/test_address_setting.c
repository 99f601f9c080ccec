/* Tests the cluster's address setting (master/address/address_setting.h). */
#include "base/mem.h"
#include "master/address/address_setting.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

static void addresses_are_made_canonical_or_rejected(void **state)
{
    (void)state;
    static const struct {
        const char *given, *stored; /* `stored` is NULL if the address is rejected. */
        bool floating;
    } cases[] = {
        {.given = "192.0.2.10", .floating = true, .stored = "192.0.2.10:7443"},
        {.given = "2001:DB8:0::1", .floating = true, .stored = "[2001:db8::1]:7443"},
        {.given = "[2001:db8::1]:443", .floating = true, .stored = "[2001:db8::1]:443"},
        {.given = "https://API.example.com.:443/", .stored = "api.example.com:443"},
        {.given = "127.0.0.1", .stored = "127.0.0.1:7443"},
        {.given = "127.0.0.1", .floating = true},
        {.given = "api.example.com", .floating = true},
        {.given = "192.0.2.10/24", .floating = true},
        {.given = "fe80::1", .floating = true},
        {.given = "224.0.0.1", .floating = true},
        {.given = "0.0.0.0"},
        {.given = "192.0.2.256"},
        {.given = "192.0.2.1:0"},
        {.given = "*.example.com"},
        {.given = "a\nb"},
        {.given = ""},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct address_setting s = {.address = "before:1"};
        struct error err = {0};
        int rc = address_setting_set(&s, str_of(cases[i].given), cases[i].floating, 7443, &err);
        assert_string_equal(s.address, cases[i].stored ? cases[i].stored : "before:1");
        assert_int_equal(rc, cases[i].stored ? 0 : E_INVALID);
    }
}

static void malformed_settings_change_nothing(void **state)
{
    (void)state;
    static const char *const texts[] = {"",
                                        "[]",
                                        "{\"adress\":\"a\"}",
                                        "{\"floating\":true}",
                                        "{\"names\":\"a\"}",
                                        "{\"names\":[\"a\",1]}",
                                        "{\"names\":[\"a,b\"]}",
                                        "{\"names\":[\"192.0.2.1\\u0000a\"]}"};
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        struct address_setting s = {.address = "before:1"};
        struct error err = {0};
        assert_int_equal(address_setting_parse(str_of(texts[i]), &s, &err), E_INVALID);
        assert_string_equal(s.address, "before:1");
    }
}

static void names_behave_as_a_bounded_set_and_survive_json(void **state)
{
    (void)state;
    enum { KNOWN = 2 * SETTING_NAMES_MAX };
    struct address_setting s = {0}, again = {0};
    struct error err = {0};
    bool has[KNOWN] = {0};
    unsigned seed = 1, count = 0;
    for (unsigned step = 0; step < 2000; step++) {
        buf_auto struct buf json = BUF_INIT;
        unsigned k = (unsigned)rand_r(&seed) % KNOWN;
        mem_auto char *name = mem_printf(step % 2 ? "*.N%u.Example" : "*.n%u.example.", k);
        bool adds = rand_r(&seed) % 3, fits = has[k] || count < SETTING_NAMES_MAX;
        int rc =
            (adds ? address_setting_add_name : address_setting_remove_name)(&s, str_of(name), &err);
        assert_int_equal(rc == 0, adds ? fits : has[k]);
        if (!rc && has[k] != adds) count = adds ? count + 1 : count - 1;
        if (!rc) has[k] = adds;
        assert_int_equal(s.name_count, count);
        address_setting_put_json(&s, &json);
        assert_int_equal(address_setting_parse(buf_str(&json), &again, &err), 0);
        assert_true(address_setting_equal(&s, &again));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_are_made_canonical_or_rejected),
        cmocka_unit_test(malformed_settings_change_nothing),
        cmocka_unit_test(names_behave_as_a_bounded_set_and_survive_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The text that `logship join` is given. */
#include "base/mem.h"
#include "proto/node/join_token.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SECRET "00112233445566778899aabbccddeeff"
#define TOKEN  "0123abcd." SECRET "." SECRET SECRET

static void addresses_come_as_people_write_them(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"192.0.2.1", "192.0.2.1:6443"},
                                           {"192.0.2.1:443\r\n", "192.0.2.1:443"},
                                           {"https://m1.example:8443/", "m1.example:8443"},
                                           {"fd00::1", "[fd00::1]:6443"},
                                           {"[fd00::1]", "[fd00::1]:6443"},
                                           {"[fd00::1]:7", "[fd00::1]:7"},
                                           {"", NULL},
                                           {"a:0", NULL},
                                           {"a:65536", NULL},
                                           {"a:b:1", NULL},
                                           {"a b", NULL},
                                           {":1", NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *text = mem_printf(" master." TOKEN "@%s", cases[i][0]);
        struct join_token t = {0};
        assert_int_equal(join_token_parse(str_of(text), &t, NULL), cases[i][1] ? 0 : E_INVALID);
        assert_string_equal(t.address, cases[i][1] ? cases[i][1] : "");
        assert_int_equal(t.master, cases[i][1] != NULL);
    }
}

static void no_part_of_a_token_is_one_and_errors_do_not_show_it(void **state)
{
    (void)state;
    static const char whole[] = "node." TOKEN;
    struct join_token t;
    struct error err = {0};
    for (size_t n = 0; n < sizeof whole - 1; n++) {
        assert_int_equal(join_token_parse((struct str){whole, n}, &t, &err), E_INVALID);
        assert_null(strstr(err.text, SECRET));
    }
    assert_int_equal(join_token_parse(STR("admin." TOKEN), &t, &err), E_INVALID);
    assert_int_equal(join_token_parse(STR("node." TOKEN ".0"), &t, &err), E_INVALID);
    assert_int_equal(join_token_parse(str_of(whole), &t, &err), 0);
    assert_string_equal(t.secret, SECRET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_come_as_people_write_them),
        cmocka_unit_test(no_part_of_a_token_is_one_and_errors_do_not_show_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

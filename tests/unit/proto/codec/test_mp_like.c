/* Validating by comparison agrees with validating by a walk. */
#include "base/mem.h"
#include "proto/codec/mp.h"
#include "proto/codec/mp_like.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void any_change_of_any_byte_has_the_result_of_a_walk(void **state)
{
    /* The value has every form of header, each with a short content. */
    const struct str valid = STR(
        "\xdc\x00\x11\xaftext\xc3\xa9 and "
        "more\x01\x81\xa1k\x02\xd9\x0cstring-eight\xda\x00\x0dstring-sixtee"
        "\xdb\x00\x00\x00\x09string-32\xc4\x09some-"
        "bits\xc5\x00\x01x\xc6\x00\x00\x00\x01x\xde\x00\x01\xa1k\xc0"
        "\xdf\x00\x00\x00\x01\xa1k\xc3\xdd\x00\x00\x00\x01\xff\xcb\x3f\xf0\x00\x00\x00\x00\x00\x00"
        "\xcf\x01\x02\x03\x04\x05\x06\x07\x08\xcd\x01\x00\x92\x01\x02\xa0");
    mem_auto char *changed = mem_copy(valid.p, valid.n);
    (void)state;
    assert_true(mp_valid(valid.p, valid.n));
    assert_false(mp_valid_like((struct str){changed, valid.n - 1}, valid));
    for (size_t at = 0; at < valid.n; changed[at] = valid.p[at], at++)
        for (int byte = 0; byte < 256; byte++) {
            changed[at] = (char)byte;
            assert_int_equal(mp_valid_like((struct str){changed, valid.n}, valid),
                             mp_valid(changed, valid.n));
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_change_of_any_byte_has_the_result_of_a_walk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

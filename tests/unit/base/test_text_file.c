/* Texts as people and their programs save them. */
#include "base/text_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void check(const char *bytes, size_t n, const char *wanted)
{
    buf_auto struct buf text = BUF_INIT;
    buf_append(&text, bytes, n);
    text_decode(&text);
    assert_int_equal(text.len, strlen(wanted));
    assert_string_equal(text.data, wanted);
}
#define CHECK(bytes, wanted) check(bytes, sizeof(bytes) - 1, wanted)

static void marks_and_utf16_are_decoded(void **state)
{
    (void)state;
    CHECK("abc", "abc");
    CHECK("\xe4", "\xe4"); /* without a mark nobody knows */
    CHECK("\xef\xbb\xbf"
          "abc",
          "abc");
    CHECK("\xef\xbb\xbf", "");
    CHECK("\xff\xfe"
          "a\0\xe4\0\xac\x20",
          "a\xc3\xa4\xe2\x82\xac");
    CHECK("\xfe\xff"
          "\0a\0\xe4\x20\xac\xd8\x3d\xde\0",
          "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80");
}

static void broken_utf16_is_no_utf8(void **state)
{
    static const struct str broken[] = {STR("\xff\xfe\x3d\xd8"),
                                        STR("\xff\xfe\x3d\xd8"
                                            "a\0"),
                                        STR("\xff\xfe"
                                            "a\0b")};
    (void)state;
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        buf_auto struct buf text = BUF_INIT;
        struct error err = {0};
        buf_append(&text, broken[i].p, broken[i].n);
        text_decode(&text);
        assert_int_equal(text_line_check((struct str){text.data, text.len}, 7, &err), E_INVALID);
        assert_string_equal(err.text, "line 7 is not UTF-8: save the file as UTF-8");
    }
}

static void lines_end_in_any_way_and_have_no_blanks(void **state)
{
    static const char *const wanted[] = {"a", "b b", "", "c", "d"};
    (void)state;
    struct str rest = STR(" a\t\r\n\xc2\xa0"
                          "b b \n\rc\r\xe2\x80\x8b"
                          "d"),
               line;
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
        assert_true(text_line(&rest, &line));
        assert_true(str_is(line, wanted[i]));
    }
    assert_false(text_line(&rest, &line));
    rest = (struct str){0};
    assert_false(text_line(&rest, &line));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_and_utf16_are_decoded),
        cmocka_unit_test(broken_utf16_is_no_utf8),
        cmocka_unit_test(lines_end_in_any_way_and_have_no_blanks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

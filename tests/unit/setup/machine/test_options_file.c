/* The files from which the units take their options. */
#include "setup/machine/options_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_change_keeps_the_rest_of_the_file(void **state)
{
    (void)state;
    struct options_file f = {.variable = "OPTIONS"};
    buf_auto struct buf text = BUF_INIT;
    const char *more[] = {"--label=b=2", "--label", "c=3", NULL};
    assert_int_equal(options_file_parse(&f,
                                        STR("# OPTIONS=no\nOPTIONS='--id=1 --peer a --join \\\r\n"
                                            "   --peer b --label a=1'\nTZ=UTC\n"),
                                        NULL),
                     0);
    assert_string_equal(options_file_get(&f, "--id"), "1");
    assert_string_equal(options_file_get(&f, "--join"), "");
    assert_null(options_file_get(&f, "--dir"));
    options_file_set(&f, "--id", "1");
    options_file_set(&f, "--peer", "b");
    options_file_merge(&f, &(struct option_list){more, 3});
    assert_int_equal(options_file_put(&f, &text, NULL), 0);
    assert_string_equal(text.data, "# OPTIONS=no\nOPTIONS=\"--id 1 \\\n  --join \\\n  --peer b \\\n"
                                   "  --label b=2 \\\n  --label c=3\"\nTZ=UTC\n");
    options_file_set(&f, "--dir", "/my files");
    assert_int_equal(options_file_put(&f, &text, NULL), E_INVALID);
    options_file_free(&f);
}

static bool is_label(const void *ctx, const char *name)
{
    (void)ctx;
    return strcmp(name, "--label") == 0;
}

static void an_option_that_was_set_aside_returns_from_the_saved_file(void **state)
{
    (void)state;
    struct options_file f = {.variable = "OPTIONS"}, again = f;
    buf_auto struct buf saved = BUF_INIT, text = BUF_INIT;
    assert_int_equal(
        options_file_parse(&f, STR("TZ=UTC\nOPTIONS='--label a=1 --id 1 --pods 7 --label b=2'\n"),
                           NULL),
        0);
    options_file_set_aside(&f, "--label");
    options_file_set_aside(&f, "--pods");
    assert_int_equal(options_file_put(&f, &saved, NULL), 0);
    assert_int_equal(options_file_parse(&again, buf_str(&saved), NULL), 0);
    assert_null(options_file_get(&again, "--label"));
    options_file_take_back(&again, is_label, NULL);
    assert_int_equal(options_file_put(&again, &text, NULL), 0);
    assert_string_equal(text.data, "TZ=UTC\nLOGSHIP_REPLACED=\"--pods 7\"\n"
                                   "OPTIONS=\"--id 1 \\\n  --label a=1 \\\n  --label b=2\"\n");
    options_file_free(&f);
    options_file_free(&again);
}

static void what_cannot_be_understood_is_refused(void **state)
{
    (void)state;
    static const char *const texts[] = {"", "OTHER=1\n", "OPTIONS=\"--id 1\n",
                                        "OPTIONS=\"--dir '/a b'\"\n"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct options_file f = {.variable = "OPTIONS"};
        assert_int_equal(options_file_parse(&f, str_of(texts[i]), NULL), E_INVALID);
        options_file_free(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_keeps_the_rest_of_the_file),
        cmocka_unit_test(an_option_that_was_set_aside_returns_from_the_saved_file),
        cmocka_unit_test(what_cannot_be_understood_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

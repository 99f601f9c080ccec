/* Clients refuse long headers, so the length of all Warning headers of an answer is limited. */
#include "api/local_http.h"

#include "api/server/reply.h"

static void long_warnings_are_cut_between_characters(void **state)
{
    (void)state;
    struct request r = {0};
    buf_auto struct buf text = BUF_INIT;
    buf_putc(&text, 'a');
    for (unsigned i = 0; i < 100000; i++) buf_puts(&text, "é");
    reply_warn(&r, (struct str){text.data, text.len});
    assert_true(r.headers.len > 1000 && r.headers.len < 1100);
    assert_true(str_is_utf8((struct str){r.headers.data, r.headers.len}));
    assert_non_null(strstr(r.headers.data, "é...\"\r\n"));
    buf_free(&r.headers);
}

static void many_warnings_end_after_the_first_ones(void **state)
{
    (void)state;
    struct request r = {0};
    for (unsigned i = 0; i < 10000; i++) {
        char text[32];
        snprintf(text, sizeof text, "fault %u", i);
        reply_warn(&r, str_of(text));
    }
    assert_non_null(strstr(r.headers.data, "\"fault 99\"\r\n"));
    assert_true(r.headers.len < 8192);
    buf_free(&r.headers);
}

static void a_warning_is_a_quoted_string_of_http(void **state)
{
    (void)state;
    struct request r = {0};
    reply_warn(&r, STR("é <= 5 && \"a\\b\"\r\nSet-Cookie: x"));
    assert_string_equal(r.headers.data,
                        "Warning: 299 - \"é <= 5 && \\\"a\\\\b\\\"\\\\x0d\\\\nSet-Cookie: x\"\r\n");
    buf_free(&r.headers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_warnings_are_cut_between_characters),
        cmocka_unit_test(many_warnings_end_after_the_first_ones),
        cmocka_unit_test(a_warning_is_a_quoted_string_of_http),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

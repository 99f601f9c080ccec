/* Tests the selection of the log lines that what-broke shows for a failed container. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/past/pod_logs.h"
#include "proto/record/record.h"

static void the_last_lines_are_kept_and_escaped(void **state)
{
    (void)state;
    record_list_auto struct record_list list = {0};
    pod_logs_last_lines(STR("1\n2\n3\r\n\n  at main\n \n5\n\x1b[2J\xff\r7\n"), &list);
    struct mp lines = record_list_end(&list);
    assert_int_equal(lines.count, POD_LOG_LINES);
    assert_true(mp_is(mp_at(lines, 1), "3"));
    assert_true(mp_is(mp_at(lines, 2), "  at main"));
    assert_true(mp_is(mp_at(lines, 4), "\\x1b[2J\\xff\\x0d7"));
}

static void a_long_line_is_truncated_between_characters(void **state)
{
    (void)state;
    record_list_auto struct record_list list = {0};
    buf_auto struct buf log = BUF_INIT;
    buf_putc(&log, 'a');
    while (log.len < 2 * (size_t)POD_LOG_LINE_BYTES) buf_puts(&log, "\xc3\xbc");
    pod_logs_last_lines(buf_str(&log), &list);
    struct str line = mp_str(mp_at(record_list_end(&list), 0));
    assert_int_equal(line.n, POD_LOG_LINE_BYTES - 1 + 3);
    assert_true(str_ends(line, "\xc3\xbc..."));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_lines_are_kept_and_escaped),
        cmocka_unit_test(a_long_line_is_truncated_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

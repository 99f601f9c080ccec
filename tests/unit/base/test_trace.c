/* Log lines: one for each message, whatever it quotes. */
#include "base/trace.h"

#include "base/buf.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void quoted_text_makes_no_lines_of_its_own(void **state)
{
    (void)state;
    char got[4096];
    int ends[2], before = dup(STDERR_FILENO);
    assert_int_equal(pipe(ends), 0);
    dup2(ends[1], STDERR_FILENO);
    trace_warn("test", "secret %s",
               "a\n2026-01-01T00:00:00.000Z ERROR core: forged\x1b[2J\x7f\xc2\x9b\xe2\x80\xae");
    fflush(stderr);
    dup2(before, STDERR_FILENO);
    close(before), close(ends[1]);
    ssize_t n = read(ends[0], got, sizeof got - 1);
    close(ends[0]);
    assert_true(n > 0);
    got[n] = '\0';
    assert_ptr_equal(strchr(got, '\n'), got + n - 1);
    assert_non_null(strstr(got, "forged\\x1b[2J\\x7f\\x9b\\u202e\n"));
    assert_non_null(strstr(got, " WARN test: secret a 2026-01-01T"));
}

static void the_newest_lines_are_kept_within_a_limit(void **state)
{
    (void)state;
    buf_auto struct buf kept = BUF_INIT;
    int before = dup(STDERR_FILENO), nowhere = open("/dev/null", O_WRONLY);
    dup2(nowhere, STDERR_FILENO);
    trace_keep_recent();
    for (int i = 1; i <= 2000; i++) trace_warn("test", "%200d", i);
    dup2(before, STDERR_FILENO);
    close(before), close(nowhere);
    trace_put_recent(&kept);
    assert_in_range(kept.len, 128 << 10, 256 << 10);
    assert_true(str_starts(buf_str(&kept), "20") && str_ends(buf_str(&kept), " 2000\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quoted_text_makes_no_lines_of_its_own),
        cmocka_unit_test(the_newest_lines_are_kept_within_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

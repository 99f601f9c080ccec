/* Another master cannot choose the files that the file broker opens on this machine. */
#include "base/mem.h"
#include "proto/codec/json.h"
#include "setup/master/master_args.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void check(const char *json, const char *expected)
{
    buf_auto struct buf packed = BUF_INIT, text = BUF_INIT;
    struct option_list words = {0};
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    received_args_add(mp_read_buf(&packed), &words);
    buf_puts(&text, "");
    for (size_t i = 0; i < words.count; i++) buf_printf(&text, "%s ", words.items[i]);
    assert_string_equal(text.data, expected);
    mem_free((void *)words.items);
}

static void test_paths_are_left_out(void **state)
{
    (void)state;
    check("[\"--keep-past\",\"30d\",\"--tokens\",\"/etc/shadow\",\"--peer\",\"a:1\"]",
          "--keep-past 30d --peer a:1 ");
    check("[\"--dir=/etc\",\"--seal-key=/etc/shadow\",\"--join\",\"--ca\"]", "--join ");
    check("[\"--audit-log-path=/etc/cron.d/x\"]", "");
    check("[\"--debug=--audit-log-path\",\"/etc/cron.d/x\"]", "/etc/cron.d/x ");
}

static void test_only_a_harmless_audit_log_is_kept(void **state)
{
    (void)state;
    check("[\"--audit-log-path\",\"/var/log/absent/audit.log\"]",
          "--audit-log-path /var/log/absent/audit.log ");
    check("[\"--audit-log-path\",\"/var/lib/dpkg/info/absent.postrm\"]", "--audit-log-path - ");
    check("[\"--audit-log-path\",\"/etc/absent.log\"]", "--audit-log-path - ");
    check("[\"--audit-log-path\",\"/var/../etc/absent.log\"]", "--audit-log-path - ");
    check("[\"--audit-log-path\",\"//etc/absent.log\"]", "--audit-log-path - ");
    check("[\"--audit-log-path\",\"/var/run/absent/x.log\"]", "--audit-log-path - ");
    check("[\"--audit-log-path\",\"/dev/null\"]", "--audit-log-path - ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_paths_are_left_out),
        cmocka_unit_test(test_only_a_harmless_audit_log_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Tests which conditions and phases of an unknown kind count as a failure. */
#include "base/mem.h"
#include "history/index/vitals.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static bool reports_failure(struct str json)
{
    buf_auto struct buf packed = BUF_INIT;
    struct error err;
    assert_int_equal(json_parse(json.p, json.n, &packed, &err), 0);
    return vitals_failure(mp_read_buf(&packed), STR("")).type != MP_END;
}

static void a_condition_is_judged_by_whole_words(void **state)
{
    static const struct {
        const char *type, *status, *reason;
        bool is_failure;
    } rows[] = {
        {"ReplicaFailure", "True", "", true},
        {"SyncFailed", "True", "", true},
        {"TLSError", "True", "", true},
        {"SyncFailed", "False", "", false},
        {"FailoverReady", "True", "", false},
        {"FailoverReady", "False", "", true},
        {"VolumeNotReady", "True", "", true},
        {"VolumeNotReady", "False", "", false},
        {"Validated", "False", "", true},
        {"Validating", "False", "", false},
        {"Progressing", "False", "SecretNotFound", true},
        {"Progressing", "False", "NodeFailure", true},
        {"Progressing", "False", "FailoverDisabled", false},
        {"Progressing", "False", "NoErrors", false},
        {"Progressing", "False", "NotFailing", false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf json = BUF_INIT;
        buf_printf(&json,
                   "{\"conditions\":[{\"type\":\"%s\",\"status\":\"%s\",\"reason\":\"%s\"}]}",
                   rows[i].type, rows[i].status, rows[i].reason);
        if (reports_failure(buf_str(&json)) != rows[i].is_failure)
            fail_msg("misjudged %.*s", STR_ARGS(buf_str(&json)));
    }
}

static void a_phase_is_judged_by_whole_words(void **state)
{
    (void)state;
    assert_true(reports_failure(STR("{\"phase\":\"Failed\"}")));
    assert_true(reports_failure(STR("{\"health\":{\"status\":\"Degraded\"}}")));
    assert_false(reports_failure(STR("{\"phase\":\"FailoverComplete\"}")));
}

static void only_a_member_holds_nested_conditions(void **state)
{
    (void)state;
    assert_true(reports_failure(
        STR("{\"parents\":[{\"conditions\":[{\"type\":\"Accepted\",\"status\":\"False\"}]}]}")));
    assert_false(reports_failure(STR("{\"parents\":[{\"note\":\"conditions\","
                                     "\"old\":[{\"type\":\"Accepted\",\"status\":\"False\"}]}]}")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_condition_is_judged_by_whole_words),
        cmocka_unit_test(a_phase_is_judged_by_whole_words),
        cmocka_unit_test(only_a_member_holds_nested_conditions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

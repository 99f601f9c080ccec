/* What logship status prints (cli/status/status_text.h). */
#include "base/mem.h"
#include "cli/status/status_text.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* JSON with single quotes, which need no escapes in C. */
static void put(const char *text, struct buf *out, bool *good)
{
    buf_auto struct buf packed = BUF_INIT;
    mem_auto char *json = mem_strdup(text);
    for (char *p = json; *p; p++)
        if (*p == '\'') *p = '"';
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    struct mp status = mp_read(packed.data, packed.len);
    status_put_screen(status, false, NULL, false, out);
    *good = status_is_good(status);
    assert_int_equal(*good, strstr(out->data, "All is well") != NULL);
    buf_auto struct buf detour = BUF_INIT;
    status_put_screen(status, true, NULL, false, &detour);
    assert_null(strstr(detour.data, "All is well"));
}

static void a_healthy_cluster_is_well(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'leader':'m2','time':'2026-01-31T03:12:00Z','masters':["
        "{'name':'m0','host':'alpha','address':'192.0.2.1:7000',"
        "'build':'1.0','answers':true,'serves':true,'revision':42,"
        "'certificateExpires':'2026-02-10T03:12:00Z','authorityExpires':'2036-01-31T03:12:00Z'},"
        "{'name':'m1','build':'1.0','answers':true,'serves':true,'revision':42,"
        "'clockAheadSeconds':0,'disk':{'freeBytes':5368709120,'sizeBytes':10737418240,"
        "'fullInSeconds':1036800}},"
        "{'name':'m2','build':'1.0','answers':true,'serves':true,'revision':41,"
        "'clockAheadSeconds':-0.2}],'nodes':{'count':5,'ready':5},'concerns':[]}",
        &out, &good);
    assert_true(good);
    static const char expected[] = "MASTER   STATUS   ROLE       REVISION   CLOCK   DISK FREE      "
                                   " FULL IN   CERTIFICATE   HOST        ADDRESS          VERSION\n"
                                   "m0       Ready    follower   42         +0.0s   <unknown>      "
                                   " <none>    10d           alpha       192.0.2.1:7000   1.0\n"
                                   "m1       Ready    follower   42         +0.0s   50% of 10.0Gi  "
                                   " 12d       <unknown>     <unknown>   <unknown>        1.0\n"
                                   "m2       Ready    leader     41         -0.2s   <unknown>      "
                                   " <none>    <unknown>     <unknown>   <unknown>        1.0\n"
                                   "\n5 of 5 nodes are ready.\nAll is well.\n";
    assert_string_equal(out.data, expected);
}

static void problems_follow_the_table(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'leader':'','masters':["
        "{'name':'m1','build':'1.0','answers':true,'serves':false,'revision':0},"
        "{'name':'m2','build':'1.0','answers':false,'serves':false,'revision':41}],"
        "'nodes':{'count':5,'ready':4},"
        "'concerns':['m2 is down','node \\u001b[2J since 2026-01-31T03:12:00Z: silent']}",
        &out, &good);
    assert_false(good);
    assert_non_null(strstr(out.data, "m1       NotReady   follower   <none>"));
    assert_non_null(strstr(out.data, "m2       Down       <none>     41         <none>"));
    assert_non_null(
        strstr(out.data, "\nLast known state: 4 of 5 nodes are ready.\n2 problems:\n- m2 is down\n"
                         "- node \\x1b[2J since 2026-01-31T03:12:00Z: silent\n"));
}

/* Masters of earlier builds say less. */
static void missing_fields_are_no_problems(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'leader':'m1','masters':[{'name':'m1','up':true}],'concerns':[]}", &out, &good);
    assert_true(good);
    assert_non_null(strstr(out.data, "m1       Ready    leader"));
    buf_clear(&out);
    put("{}", &out, &good); /* not the answer of a master */
    assert_false(good);
}

static void a_master_that_an_earlier_build_misses_is_a_problem(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'leader':'','masters':[{'name':'m1','up':true},{'name':'m2','up':false}],'concerns':[]}",
        &out, &good);
    assert_false(good);
    assert_non_null(strstr(out.data, "\n2 problems:\n- m2 is down. "));
    assert_null(strstr(out.data, "0 of 0 nodes"));
}

static void a_second_leader_that_an_older_master_accepts_is_a_problem(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'leader':'m1','masters':[{'name':'m2','up':true}],'nodes':{},'concerns':[],"
        "'sites':{'masters':[{'site':'east','apiAddress':'a:1','role':'leader',"
        "'answers':true,'serves':true,'sameBranch':false}]}}",
        &out, &good);
    assert_non_null(strstr(out.data, "1 problem:\n- master a:1 of site east is not ready\n"));
    assert_non_null(strstr(out.data, "m2       Ready    voter"));
}

static void what_was_not_checked_is_named(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    bool good;
    put("{'nodes':{},'concerns':[],'scrub':{'rounds':0},'sites':{'follows':true}}", &out, &good);
    assert_true(good); /* A rolling upgrade must be able to continue. */
    assert_non_null(strstr(out.data, "Not checked: the problems of the leading site"));
    assert_non_null(strstr(out.data, "has not finished a round"));
    buf_clear(&out);
    put("{'nodes':{},'concerns':null}", &out, &good);
    assert_non_null(strstr(out.data, "1 problem:\n- the response has no list of problems"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_cluster_is_well),
        cmocka_unit_test(problems_follow_the_table),
        cmocka_unit_test(missing_fields_are_no_problems),
        cmocka_unit_test(a_master_that_an_earlier_build_misses_is_a_problem),
        cmocka_unit_test(a_second_leader_that_an_older_master_accepts_is_a_problem),
        cmocka_unit_test(what_was_not_checked_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

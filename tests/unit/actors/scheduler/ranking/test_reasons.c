/* The reasons in the message of an unschedulable pod. */
#include "actors/scheduler/ranking/reasons.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void rare_reasons_do_not_crowd_out_the_main_one(void **state)
{
    (void)state;
    mem_auto struct reasons *r = mem_new(struct reasons);
    buf_auto struct buf text = BUF_INIT;
    for (int i = 0; i < 2 * REASONS_MAX; i++) reasons_add(r, "taint %02d", i);
    reasons_add(r, "taint 00");
    reasons_add_nodes(r, 1000, "Insufficient cpu");
    reasons_put(r, 1065, &text);
    assert_int_equal(r->n, REASONS_MAX);
    assert_non_null(strstr(text.data, "1000 Insufficient cpu"));
    assert_non_null(strstr(text.data, "2 taint 00"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rare_reasons_do_not_crowd_out_the_main_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

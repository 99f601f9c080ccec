/* Tests when the queue of audit events hands a batch to its backend. */
#include "master/audit/audit_queue.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_few_large_events_make_a_batch(void **state)
{
    (void)state;
    struct audit_queue q;
    buf_auto struct buf line = BUF_INIT, taken = BUF_INIT;
    audit_queue_init(&q, 64 << 20, 10000);
    buf_printf(&line, "%*s\n", 1 << 20, "");
    for (int i = 0; i < 8; i++) assert_true(audit_queue_put(&q, buf_str(&line)));
    assert_int_equal(audit_queue_take(&q, 400, INT_MAX, &taken), 8);
    buf_free(&q.lines);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_few_large_events_make_a_batch)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

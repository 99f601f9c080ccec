/* The limit on the series of webhook metrics. */
#include "api/webhooks/webhook_metrics.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void unused_series_make_way_for_new_ones(void **state)
{
    (void)state;
    struct webhook_metrics *m = webhook_metrics_new();
    buf_auto struct buf out = BUF_INIT;
    for (unsigned i = 0; i < 5000; i++) {
        mem_auto char *name = mem_printf("w%u", i % 2 ? i : 0);
        webhook_metrics_count(
            m, &(struct webhook_outcome){
                   .name = str_of(name), .type = "admit", .operation = "CREATE", .code = 200});
    }
    webhook_metrics_put(m, &out);
    assert_non_null(strstr(out.data, "\"w4999\""));
    assert_non_null(strstr(out.data, "code=\"200\"} 2500\n"));
    assert_null(strstr(out.data, "\"w1\""));
    webhook_metrics_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unused_series_make_way_for_new_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

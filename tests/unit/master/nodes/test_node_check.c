/* What the masters accept from a node over its link. */
#include "master/nodes/node_check.h"

#include "proto/record/record.h"
#include "proto/schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The leader validates only podIPs, so a report must not get another address past it in podIP. */
static void the_address_of_a_pod_is_also_the_first_of_its_addresses(void **state)
{
    (void)state;
    buf_auto struct buf report = BUF_INIT;
    record_write(&report, RECORD(FIELD_TEXT("podIP", "nonsense"),
                                 FIELD_ARRAY("podIPs", RECORD(FIELD_TEXT("ip", "10.244.0.2")))));
    doc_auto struct doc *status = NULL;
    assert_int_equal(node_check_pod_status(buf_str(&report), &status, NULL), 0);
    assert_true(
        mp_same(doc_path(status, "podIP"), mp_get(mp_at(doc_path(status, "podIPs"), 0), "ip")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_address_of_a_pod_is_also_the_first_of_its_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

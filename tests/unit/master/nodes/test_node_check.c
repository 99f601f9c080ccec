/* What the masters accept from a node over its link. */
#include "master/nodes/node_check.h"

#include "proto/record/record.h"
#include "proto/schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_node_cannot_name_the_claims_of_its_pods(void **state)
{
    (void)state;
    struct record_field claim = FIELD_TEXT("resourceClaimName", "foreign");
    buf_auto struct buf report = BUF_INIT;
    record_write(&report, RECORD(FIELD_TEXT("phase", "Running"),
                                 FIELD_MAP("extendedResourceClaimStatus", claim),
                                 FIELD_ARRAY("resourceClaimStatuses", RECORD(claim))));
    doc_auto struct doc *status = NULL;
    assert_int_equal(node_check_pod_status(buf_str(&report), &status, NULL), 0);
    assert_int_equal(doc_root(status).count, 1);
    assert_true(mp_is(doc_path(status, "phase"), "Running"));
}

int main(void)
{
    schema_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_cannot_name_the_claims_of_its_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

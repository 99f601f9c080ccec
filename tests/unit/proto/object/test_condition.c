/* Conditions of a status: found by type, and changed without losing the moment of the last transition. */
#include "proto/document_helper.h"

#include "proto/object/condition.h"

static struct doc *status_of(const char *quoted)
{
    struct buf bytes buf_auto = doc_of(quoted);
    return doc_from_buf(&bytes);
}

static void a_condition_is_true_only_when_its_status_says_so(void **state)
{
    (void)state;
    struct doc *status = status_of("{'conditions':[{'type':'Ready','status':'True'},"
                                   "{'type':'DiskPressure','status':'False'},"
                                   "{'type':'PIDPressure','status':'Unknown'},{'type':'Bare'}]}");
    assert_true(doc_condition_is_true(status, "Ready"));
    assert_false(doc_condition_is_true(status, "DiskPressure"));
    assert_false(doc_condition_is_true(status, "PIDPressure"));
    assert_false(doc_condition_is_true(status, "Bare"));
    assert_false(doc_condition_is_true(status, "Missing"));
    assert_false(doc_condition_is_true(NULL, "Ready"));
    assert_true(mp_is(mp_get(doc_condition(status, "PIDPressure"), "status"), "Unknown"));
    assert_int_equal(doc_condition(status, "Missing").type, MP_END);
    doc_unref(status);
}

static void the_moment_of_transition_stays_while_the_value_does(void **state)
{
    (void)state;
    struct doc *first =
        status_with_condition(NULL, "Ready", STR("True"), STR("Up"), STR(""), 0, NULL);
    struct doc *same = status_with_condition(first, "Ready", STR("True"), STR("StillUp"),
                                             STR("fine"), 60, "lastHeartbeatTime");
    struct doc *changed =
        status_with_condition(same, "Ready", STR("False"), STR("Down"), STR(""), 120, NULL);
    assert_doc(doc_root(first), "{'conditions':[{'type':'Ready','status':'True',"
                                "'lastTransitionTime':'1970-01-01T00:00:00Z','reason':'Up'}]}");
    assert_doc(doc_root(same), "{'conditions':[{'type':'Ready','status':'True',"
                               "'lastHeartbeatTime':'1970-01-01T00:01:00Z',"
                               "'lastTransitionTime':'1970-01-01T00:00:00Z','reason':'StillUp',"
                               "'message':'fine'}]}");
    assert_doc(doc_root(changed), "{'conditions':[{'type':'Ready','status':'False',"
                                  "'lastHeartbeatTime':'1970-01-01T00:01:00Z',"
                                  "'lastTransitionTime':'1970-01-01T00:02:00Z','reason':'Down'}]}");
    doc_unref(first);
    doc_unref(same);
    doc_unref(changed);
}

static void a_condition_can_be_removed(void **state)
{
    (void)state;
    struct doc *status =
        status_with_condition(NULL, "Ready", STR("True"), STR(""), STR(""), 0, NULL);
    status = status_update_condition(status, "Slow", STR("True"), STR(""), STR(""), 0);
    status = status_without_condition(status, "Ready");
    assert_int_equal(doc_condition(status, "Ready").type, MP_END);
    assert_true(doc_condition_is_true(status, "Slow"));
    status = status_without_condition(status_without_condition(status, "Ready"), "Slow");
    assert_doc(doc_root(status), "{}");
    doc_unref(status);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_condition_is_true_only_when_its_status_says_so),
        cmocka_unit_test(the_moment_of_transition_stays_while_the_value_does),
        cmocka_unit_test(a_condition_can_be_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The controller among an object's owners. */
#include "proto/document_helper.h"

#include "proto/object/owners.h"

static void the_controller_is_the_owner_that_is_marked(void **state)
{
    (void)state;
    struct buf object buf_auto =
        doc_of("{'metadata':{'ownerReferences':[{'name':'a'},{'name':'b','controller':false},"
               "{'name':'c','controller':true}]}}");
    assert_true(mp_is(mp_get(object_controller(mp_read_buf(&object)), "name"), "c"));
    struct doc *body doc_auto = doc_from_buf(&object);
    assert_true(mp_is(mp_get(body_controller(body), "name"), "c"));
    assert_false(body_controller_uid(body, &(struct uid){0}));
}

static void an_object_need_not_have_a_controller(void **state)
{
    (void)state;
    struct buf object buf_auto =
        doc_of("{'metadata':{'ownerReferences':[7,{'name':'a','controller':'true'}]}}");
    assert_int_equal(object_controller(mp_read_buf(&object)).type, MP_END);
    assert_int_equal(object_controller((struct mp){0}).type, MP_END);
    assert_int_equal(body_controller(NULL).type, MP_END);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_controller_is_the_owner_that_is_marked),
        cmocka_unit_test(an_object_need_not_have_a_controller),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

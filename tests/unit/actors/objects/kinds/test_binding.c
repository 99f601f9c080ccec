/* The validation of the Binding objects that external schedulers and webhooks send. */
#include "actors/fixture.h"

#include "proto/object/binding.h"

static bool accepts_target(const char *node)
{
    mem_auto char *text = mem_printf("{'target':{'name':'%s'}}", node);
    doc_auto struct doc *binding = fixture_doc(text);
    struct causes errors = {0};
    binding_validate(doc_root(binding), STR("pod"), &errors);
    bool is_valid = !errors.count;
    causes_free(&errors);
    return is_valid;
}

static void the_target_must_be_a_valid_node_name(void **state)
{
    (void)state;
    mem_auto char *too_long = mem_printf("%0254d", 0);
    assert_true(accepts_target("node-1.example.com"));
    assert_true(accepts_target(too_long + 1));
    assert_false(accepts_target(too_long));
    assert_false(accepts_target("no node"));
    assert_false(accepts_target(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_target_must_be_a_valid_node_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

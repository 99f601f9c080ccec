/* The information about a kind is found by every name that a caller may have. */
#include "proto/schema/kind_info.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void every_row_is_found_by_its_key_and_by_its_names(void **state)
{
    (void)state;
    for (const struct kind_info *f = schema_info; f < schema_info + schema_info_count; f++) {
        assert_ptr_equal(kind_info_by_key(str_of(f->key)), f);
        assert_ptr_equal(kind_info_by_name(str_of(f->group), str_of(f->kind)), f);
    }
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        assert_string_equal(kind_info(kind_at(i))->key, kind_at(i)->key);
}

static void another_group_of_a_kind_has_the_same_traits(void **state)
{
    (void)state;
    assert_int_equal(kind_info_by_key(STR("events.events.k8s.io"))->traits,
                     kind_info(kind_event)->traits);
}

static void a_custom_resource_has_traits_only_if_it_is_well_known(void **state)
{
    (void)state;
    assert_true(kind_has(kind_by_key(STR("ciliumnodes.cilium.io")), KIND_MADE_BY_CLUSTER));
    /* The resource name of a built-in kind means nothing in another group. */
    const struct kind_info *f = kind_info(kind_by_key(STR("events.example.com")));
    assert_int_equal(f->traits, 0);
    assert_int_equal(f->order, ORDER_OTHER);
    assert_ptr_equal(kind_info_by_name(STR("example.com"), STR("Deployment")), f);
}

static void pod_templates_are_found_in_the_types(void **state)
{
    (void)state;
    assert_string_equal(kind_info(kind_cronjob)->pod_template, "spec.jobTemplate.spec.template");
    assert_string_equal(kind_info_by_key(STR("podtemplates"))->pod_template, "template");
    assert_null(kind_info(kind_pod)->pod_template);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_row_is_found_by_its_key_and_by_its_names),
        cmocka_unit_test(another_group_of_a_kind_has_the_same_traits),
        cmocka_unit_test(a_custom_resource_has_traits_only_if_it_is_well_known),
        cmocka_unit_test(pod_templates_are_found_in_the_types),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

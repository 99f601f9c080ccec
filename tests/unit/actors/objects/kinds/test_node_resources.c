/* Extended resources of a node: entered by clients, kept when its agent reports. */
#include "actors/fixture.h"

#define RESOURCES(capacity, allocatable)                                                           \
    "{'capacity':{'cpu':'4'" capacity "},'allocatable':{'cpu':'3'" allocatable "}}"

static void set_status(struct fixture *s, const char *who, const char *status)
{
    struct command *c = command_new(COMMAND_STATUS, kind_node, NULL, STR("n1"), istr_of(who));
    c->status = fixture_doc(status);
    assert_int_equal(fixture_send(s, c).http, 200);
}

static void assert_resources(struct fixture *s, const char *status)
{
    struct doc *wanted = fixture_doc(status);
    struct doc *is = status_doc(fixture_get(s, kind_node, "n1")->status);
    assert_true(mp_same(doc_path(is, "capacity"), doc_path(wanted, "capacity")));
    assert_true(mp_same(doc_path(is, "allocatable"), doc_path(wanted, "allocatable")));
    doc_unref(wanted);
}

static void pods_get_the_extended_resources_of_the_capacity(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    set_status(s, "admin", RESOURCES(",'example.com/gpu':'2'", ""));
    assert_resources(s, RESOURCES(",'example.com/gpu':'2'", ",'example.com/gpu':'2'"));
    set_status(s, "admin", RESOURCES("", ",'example.com/gpu':'2'"));
    assert_resources(s, RESOURCES("", ""));
    fixture_close(s);
}

static void an_agents_report_keeps_extended_resources(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    set_status(s, "admin", RESOURCES(",'example.com/gpu':'2'", ""));
    set_status(s, "system:node:n1", RESOURCES("", ""));
    assert_resources(s, RESOURCES(",'example.com/gpu':'2'", ",'example.com/gpu':'2'"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_get_the_extended_resources_of_the_capacity),
        cmocka_unit_test(an_agents_report_keeps_extended_resources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

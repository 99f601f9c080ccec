/* The indexes of admission rules and of roles, which keep the cost of a write independent of their number. */
#include "actors/review_fixture.h"

#include "actors/admission/admission.h"
#include "actors/admission/rule_index.h"

static void a_review_gets_only_the_policies_that_match(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    for (unsigned i = 0; i < 20; i++) {
        mem_auto char *policy = mem_printf(
            "{'metadata':{'name':'p%u'},'spec':{'matchConstraints':{'resourceRules':[{'operations':"
            "['CREATE'],'apiGroups':[''],'apiVersions':['v1'],'resources':['%s']}]}}}",
            i, i == 7 || i == 8 ? "configmaps" : "secrets");
        mem_auto char *binding =
            mem_printf("{'metadata':{'name':'b%u'},'spec':{'policyName':'p%u'}}", i, i);
        fixture_create(s, kind_by_key(STR("validatingadmissionpolicies." ADMISSION_GROUP)), policy);
        if (i != 8)
            fixture_create(
                s, kind_by_key(STR("validatingadmissionpolicybindings." ADMISSION_GROUP)), binding);
    }
    send_as_client(s, new_map("m"), &o);
    assert_int_equal(a.held[0]->configuration_count, 2);
    assert_string_equal(a.held[0]->configurations[0]->id->name, "p7");
    assert_string_equal(a.held[0]->configurations[1]->id->name, "b7");
    allow_for(s, &a, 50);
    fixture_close(s);
}

static void other_threads_learn_which_requests_no_rule_matches(void **state)
{
    (void)state;
    static struct rule_filter filter;
    struct asked a = {.reviewer.review = ask};
    struct fixture *s = fixture_open_as(
        &fixture_times, &(struct system_options){.reviewer = &a.reviewer, .rule_filter = &filter});
    const struct rule_target eviction = {kind_pod, STR("eviction"), RULE_CREATE};
    const struct rule_target binding = {kind_pod, STR("binding"), RULE_CREATE};
    assert_int_equal(rule_filter_phases(&filter, &eviction), 0);
    register_webhook(s, "validating", "['pods/eviction']", "['*']");
    assert_int_equal(rule_filter_phases(&filter, &binding), REVIEW_BOTH); /* It is not known yet. */
    assert_int_equal(rule_index_phases(admission_rules(s->world->admission), &binding), 0);
    assert_int_equal(rule_filter_phases(&filter, &binding), 0);
    assert_int_equal(rule_filter_phases(&filter, &eviction), REVIEW_VALIDATE);
    fixture_close(s);
}

static void a_table_of_roles_gets_only_what_has_changed(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    struct role_update first = system_role_update(s->system, 0);
    fixture_create(s, kind_role, "{'metadata':{'name':'r'}}");
    fixture_delete(s, kind_role, "r");
    struct role_update next = system_role_update(s->system, first.revision);
    assert_true(first.is_whole && !next.is_whole);
    assert_int_equal(next.count, 2);
    assert_true(!next.changes[0].is_removal && next.changes[1].is_removal);
    for (unsigned i = 0; i <= ROLE_JOURNAL_MAX; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'r%u'}}", i);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_role, text));
    }
    fixture_advance(s, 50);
    struct role_update late = system_role_update(s->system, next.revision);
    assert_true(late.is_whole && late.count > ROLE_JOURNAL_MAX);
    role_update_free(&first);
    role_update_free(&next);
    role_update_free(&late);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_review_gets_only_the_policies_that_match),
        cmocka_unit_test(other_threads_learn_which_requests_no_rule_matches),
        cmocka_unit_test(a_table_of_roles_gets_only_what_has_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

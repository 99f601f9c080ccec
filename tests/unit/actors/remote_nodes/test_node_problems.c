/* Which nodes have a problem (actors/remote_nodes/node_problems.h). */
#include "actors/fixture.h"

#include "actors/remote_nodes/node_problems.h"

static void report(struct fixture *s, const char *node, const char *conditions)
{
    mem_auto char *status = mem_printf("{'conditions':[%s]}", conditions);
    fixture_set_status(s, kind_node, node, status);
}

static struct gate_nodes nodes_of(const struct node_problems *t, struct gate_status *status)
{
    node_problems_report(t, status);
    return status->nodes;
}

#define GOOD "{'type':'Ready','status':'True'},{'type':'DiskPressure','status':'False'}"
#define SILENT                                                                                     \
    "{'type':'Ready','status':'Unknown','lastTransitionTime':'2026-01-31T03:12:00Z','message':"    \
    "'silent'}"

static void nodes_are_listed_while_they_have_a_problem(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_node, "{'metadata':{'name':'n2'}}"); /* has not reported yet */
    struct node_problems *t = node_problems_new(s->world);
    struct gate_status status = {0};
    struct gate_nodes n = nodes_of(t, &status);
    assert_true(n.count == 2 && n.ready == 1 && n.troubled == 1);
    assert_string_equal(n.first[0].name, "n2");
    assert_string_equal(n.first[0].conditions[0].type, "Ready");
    assert_string_equal(n.first[0].conditions[0].since, "");
    report(s, "n2", GOOD);
    report(s, "n1", "{'type':'Ready','status':'True'},{'type':'DiskPressure','status':'True'}");
    n = nodes_of(t, &status);
    assert_true(n.count == 2 && n.ready == 2 && n.troubled == 1);
    assert_string_equal(n.first[0].conditions[0].type, "DiskPressure");
    report(s, "n1",
           "{'type':'DiskPressure','status':'True'},{'type':'Ready','status':'False'},"
           "{'type':'PIDPressure','status':'True'}");
    n = nodes_of(t, &status);
    assert_int_equal(n.first[0].condition_count, 3);
    assert_string_equal(n.first[0].conditions[2].type, "PIDPressure");
    report(s, "n1", SILENT ",{'type':'PodPacketsDropped','status':'True'}");
    n = nodes_of(t, &status);
    assert_true(n.ready == 1 && n.troubled == 1);
    assert_string_equal(n.first[0].conditions[0].since, "2026-01-31T03:12:00Z");
    assert_string_equal(n.first[0].conditions[0].message, "silent");
    assert_true(n.first[0].condition_count == 1 && n.first[0].conditions[0].is_unknown);
    fixture_delete(s, kind_node, "n1");
    n = nodes_of(t, &status);
    assert_true(n.count == 1 && n.ready == 1 && n.troubled == 0);
    gate_status_free(&status);
    node_problems_free(t);
    fixture_close(s);
}

static void the_first_names_are_shown(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    struct node_problems *t = node_problems_new(s->world);
    for (int i = 19; i >= 0; i--) {
        mem_auto char *node = mem_printf("{'metadata':{'name':'n%02d'}}", i * 7 % 20);
        fixture_create(s, kind_node, node);
    }
    struct gate_status status = {0};
    struct gate_nodes n = nodes_of(t, &status);
    assert_true(n.count == 20 && n.ready == 0 && n.troubled == 20);
    for (int i = 0; i < GATE_NODES_MAX; i++) {
        char name[] = {'n', '0', (char)('0' + i), '\0'};
        assert_string_equal(n.first[i].name, name);
    }
    gate_status_free(&status);
    node_problems_free(t);
    fixture_close(s);
}

static void report_version(struct fixture *s, const char *node, const char *version)
{
    mem_auto char *status = mem_printf("{'nodeInfo':{'kubeletVersion':'%s'}}", version);
    if (!fixture_has(s, kind_node, node)) fixture_create_node(s, node);
    fixture_set_status(s, kind_node, node, status);
}

static void only_older_agents_are_named(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    report_version(s, "old", "v1.36.0+logship.0.9.0");
    report_version(s, "upgraded", "v1.36.0+logship.0.9.0");
    struct node_problems *t = node_problems_new(s->world);
    report_version(s, "upgraded", "v1.36.0+logship.0.10.0");
    report_version(s, "newer", "v1.36.0+logship.0.11.0");
    report_version(s, "kubelet", "v0.1.0");
    report_version(s, "deleted", "v1.36.0+logship.0.9.0");
    fixture_delete(s, kind_node, "deleted");
    struct gate_status status = {0};
    node_problems_report_older(t, "0.10.0 (commit 1a2b3c4d)", &status);
    assert_int_equal(status.nodes.older, 1);
    assert_string_equal(status.nodes.first_older[0].name, "old");
    assert_string_equal(status.nodes.first_older[0].version, "0.9.0");
    gate_status_free(&status);
    node_problems_free(t);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_are_listed_while_they_have_a_problem),
        cmocka_unit_test(the_first_names_are_shown),
        cmocka_unit_test(only_older_agents_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

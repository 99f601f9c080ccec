/* The hints of Services with the topology mode Auto. */
#include "actors/fixture.h"

static void set_node(struct fixture *s, char zone, int cpus, bool ready)
{
    mem_auto char *name = mem_printf("%c", zone);
    mem_auto char *labels = mem_printf("{'topology.kubernetes.io/zone':'%c'}", zone);
    mem_auto char *status =
        mem_printf("{'allocatable':{'cpu':'%d'},'conditions':[{'type':'Ready','status':'%s'}]}",
                   cpus, ready ? "True" : "False");
    if (!fixture_has(s, kind_node, name)) fixture_create_node(s, name);
    fixture_edit(s, kind_node, name, "metadata.labels", labels);
    fixture_set_status(s, kind_node, name, status);
}

/* Creates the pod if it is missing. The node has the name of its zone. */
static void set_pod(struct fixture *s, char zone, int n, bool ready)
{
    mem_auto char *name = mem_printf("%c%d", zone, n);
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s','labels':{'app':'web'}},'spec':{"
                                     "'nodeName':'%c','containers':[{'name':'c'}]}}",
                                     name, zone);
    mem_auto char *status = mem_printf(
        "{'phase':'Running','podIP':'10.0.%d.%d','conditions':[{'type':'Ready','status':'%s'}]}",
        zone, n + 1, ready ? "True" : "False");
    if (!fixture_has(s, kind_pod, name)) fixture_create(s, kind_pod, text);
    fixture_set_status(s, kind_pod, name, status);
}

/* `expected` counts the endpoints by their own zone and that of their hint, as in "aa2 ab1 ". */
static void assert_hints(struct fixture *s, const char *expected)
{
    int counts[3][3] = {{0}};
    buf_auto struct buf text = BUF_INIT;
    fixture_advance(s, 500);
    for (struct actor *a = world_first(s->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL))
        for (struct mp_iter it = mp_items(doc_path(a->object->body, "endpoints"));
             mp_iter_next(&it);) {
            struct str to = mp_str(mp_get(mp_at(mp_path(it.value, "hints.forZones"), 0), "name"));
            struct str from = mp_str(mp_get(it.value, "nodeName"));
            if (to.n && from.n) counts[from.p[0] - 'a'][to.p[0] - 'a']++;
        }
    for (int i = 0; i < 3; i++)
        for (int k = 0; k < 3; k++)
            if (counts[i][k]) buf_printf(&text, "%c%c%d ", 'a' + i, 'a' + k, counts[i][k]);
    assert_string_equal(text.len ? text.data : "", expected);
}

static bool has_event(struct fixture *s, const char *reason)
{
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        if (mp_is(doc_path(a->object->body, "reason"), reason)) return true;
    return false;
}

static struct fixture *open_two_zones(void)
{
    struct fixture *s = fixture_open(&fixture_times);
    set_node(s, 'a', 4, true);
    set_node(s, 'b', 4, true);
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web','annotations':{'service.kubernetes.io/topology-mode':"
                   "'Auto'}},'spec':{'selector':{'app':'web'},'ports':[{'port':80}]}}");
    set_pod(s, 'a', 0, true);
    return s;
}

static void hints_follow_the_cpus_of_the_zones(void **state)
{
    (void)state;
    struct fixture *s = open_two_zones();
    assert_hints(s, "");
    assert_true(has_event(s, "TopologyAwareHintsDisabled"));
    set_pod(s, 'b', 0, true);
    assert_hints(s, "aa1 bb1 ");
    assert_true(has_event(s, "TopologyAwareHintsEnabled"));
    /* One of three endpoints would get half of the traffic. */
    set_pod(s, 'a', 1, true);
    assert_hints(s, "");
    set_pod(s, 'a', 2, true);
    assert_hints(s, "aa2 ab1 bb1 ");
    fixture_fail_over(s);
    assert_hints(s, "aa2 ab1 bb1 ");
    set_node(s, 'a', 12, true);
    assert_hints(s, "aa3 bb1 ");
    set_node(s, 'c', 8, true);
    assert_hints(s, "");
    for (int n = 3; n < 5; n++) set_pod(s, 'a', n, true);
    assert_hints(s, "aa3 ac2 bb1 ");
    for (int n = 0; n < 2; n++) set_pod(s, 'a', n, false), set_pod(s, 'c', n, true);
    assert_hints(s, "aa3 bb1 cc2 ");
    fixture_edit(s, kind_service, "web", "metadata.annotations", "{}");
    assert_hints(s, "");
    fixture_close(s);
}

static void every_ready_worker_needs_a_zone(void **state)
{
    (void)state;
    struct fixture *s = open_two_zones();
    set_pod(s, 'b', 0, true);
    set_node(s, 'c', 4, false);
    assert_hints(s, "aa1 bb1 ");
    set_node(s, 'c', 4, true);
    fixture_edit(s, kind_node, "c", "metadata.labels", "{}");
    assert_hints(s, "");
    fixture_edit(s, kind_node, "c", "metadata.labels",
                 "{'node-role.kubernetes.io/control-plane':''}");
    assert_hints(s, "aa1 bb1 ");
    for (int n = 0; n < 2; n++) set_pod(s, 'c', n, true);
    assert_hints(s, "");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hints_follow_the_cpus_of_the_zones),
        cmocka_unit_test(every_ready_worker_needs_a_zone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

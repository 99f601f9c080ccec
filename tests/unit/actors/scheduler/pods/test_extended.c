/* Any number of extended resources can be offered, requested and freed by preemption. */
#include "actors/scheduler_fixture.h"

static void put_resources(struct buf *out, unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++)
        buf_printf(out, "%s'a.io/r%u':'1'", out->len ? "," : "", i);
}

static void create_node(struct sched_fixture *p, const char *name, unsigned first, unsigned count)
{
    buf_auto struct buf offers = BUF_INIT;
    buf_puts(&offers, "'cpu':'4','pods':'1000'");
    put_resources(&offers, first, count);
    sched_create_node(p, name, offers.data, NULL, NULL);
}

static void create_pod(struct sched_fixture *p, const char *name, unsigned first, unsigned count,
                       const char *spec)
{
    buf_auto struct buf requests = BUF_INIT;
    put_resources(&requests, first, count);
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{%s'containers':[{'name':'c'"
                                     ",'image':'i','resources':{'requests':{%s}}}]}}",
                                     name, spec, requests.data);
    fixture_create(p->fixture, kind_pod, text);
    fixture_advance(p->fixture, 30);
}

static void hundreds_of_names_work_and_none_is_interned(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_pod(&p, "tenant", 1000, 500, "");
    create_node(&p, "n1", 0, 150);
    create_node(&p, "n2", 150, 150);
    for (unsigned i = 0; i < 300; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        create_pod(&p, name, i, 1, "");
        assert_string_equal(sched_node_of(&p, name), i < 150 ? "n1" : "n2");
    }
    create_pod(&p, "late", 299, 1, "");
    sched_assert_waits(&p, "late", "0/2 nodes are available: 2 Insufficient a.io/r299.");
    assert_null(istr_find(STR("a.io/r1000")));
    sched_close(&p);
}

static void preemption_evicts_only_the_holders_of_the_requested_resources(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':10}");
    create_node(&p, "n1", 0, 100);
    create_pod(&p, "holder", 0, 40, "");
    create_pod(&p, "other", 40, 40, "");
    create_pod(&p, "equal", 80, 1, "'priorityClassName':'high',");
    create_pod(&p, "hopeless", 79, 2, "'priorityClassName':'high',");
    sched_assert_waits(&p, "hopeless",
                       "0/1 nodes are available: 1 Insufficient a.io/r79, 1 Insufficient a.io/r80. "
                       "preemption: 0/1 nodes are available: 1 Insufficient a.io/r80.");
    create_pod(&p, "urgent", 10, 30, "'priorityClassName':'high',");
    assert_true(fixture_get(p.fixture, kind_pod, "holder")->deleted_s);
    assert_false(fixture_get(p.fixture, kind_pod, "other")->deleted_s);
    fixture_run_pod(p.fixture, fixture_get(p.fixture, kind_pod, "holder"), "n1");
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "urgent"), "n1");
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hundreds_of_names_work_and_none_is_interned),
        cmocka_unit_test(preemption_evicts_only_the_holders_of_the_requested_resources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

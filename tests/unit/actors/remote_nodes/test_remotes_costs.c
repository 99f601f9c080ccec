/* What the messages to nodes cost, and how they are spread over turns. */
#include "actors/remote_nodes/remotes_fixture.h"

#include "actors/remote_nodes/remotes_internal.h"

enum { PODS = 3000 };
static unsigned sent[PODS], sent_pods, redirects, syncs;

static void count_messages(struct remote_edge *e, struct remote_batch *b)
{
    (void)e;
    for (size_t i = 0; i < b->count; i++) {
        const struct remote_message *m = &b->items[i];
        if (m->pod) sent[atoi(m->pod->id->name + 1)]++, sent_pods++;
        redirects += m->type == NODE_MESSAGE_REDIRECT;
        syncs += m->type == NODE_MESSAGE_SYNCED;
    }
    remote_batch_free(b);
}

static void settle(struct remotes_fixture *p)
{
    fixture_settle(p->s);
    inbox_drain(&p->e.home);
}

static void reset_counts(struct remotes_fixture *p)
{
    settle(p);
    memset(sent, 0, sizeof sent);
    sent_pods = redirects = syncs = 0;
    p->s->longest_turn = p->s->longest_fold = 0;
}

static void open_counting(struct remotes_fixture *p)
{
    remotes_fixture_open(p);
    controllers_stop(p->s->controllers);
    p->e.edge.deliver = count_messages;
    fixture_create(p->s, kind_configmap, "{'metadata':{'name':'c0'}}");
    fixture_create(p->s, kind_configmap, "{'metadata':{'name':'c1'}}");
    joins(p, 1, "n");
}

static void create_user(struct remotes_fixture *p, unsigned pod, unsigned map)
{
    mem_auto char *name = mem_printf("p%u", pod);
    mem_auto char *use = mem_printf(",'envFrom':[{'configMapRef':{'name':'c%u'}}]", map);
    makes_pod(p, name, "n", use);
}

static void change_map(struct remotes_fixture *p, unsigned map)
{
    mem_auto char *data = mem_printf("{'k':'%lu'}", p->s->world->revision);
    assert_int_equal(fixture_edit(p->s, kind_configmap, map ? "c1" : "c0", "data", data).http, 200);
}

static void a_changed_configmap_costs_its_users_and_takes_turns(void **state)
{
    (void)state;
    struct remotes_fixture p;
    uint64_t cost[2];
    open_counting(&p);
    for (unsigned size = 0, i = 0; size < 2; size++) {
        for (; i < (size ? PODS : PODS / 10); i++) create_user(&p, i, i > 0);
        reset_counts(&p);
        uint64_t before = work_done();
        change_map(&p, 0);
        settle(&p);
        cost[size] = work_done() - before;
        assert_int_equal(sent_pods, 1);
    }
    print_message("a ConfigMap of one pod: %lu among 300 pods, %lu among 3000\n", cost[0], cost[1]);
    assert_in_range(cost[1], 1, 2 * cost[0]);
    reset_counts(&p);
    p.s->has_short_turns = true;
    change_map(&p, 1);
    joins(&p, 2, "n");
    inbox_drain(&p.e.home);
    assert_in_range(sent_pods, 1, PODS / 5);
    assert_int_equal(syncs, 0);
    settle(&p);
    assert_int_equal(sent_pods, 2 * PODS - 1);
    assert_int_equal(syncs, 1);
    assert_in_range(p.s->longest_turn + p.s->longest_fold, 1, 200 * WORK_PER_US);
    remotes_fixture_close(&p);
}

static void remove_user(struct remotes_fixture *p, unsigned pod)
{
    mem_auto char *name = mem_printf("p%u", pod);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    fixture_send(p->s, c);
}

static void every_user_is_sent_again_while_pods_come_and_go(void **state)
{
    (void)state;
    enum { USERS = 40 };
    struct remotes_fixture p;
    unsigned map_of[USERS] = {0};
    bool exists[USERS] = {0};
    open_counting(&p);
    for (unsigned round = 0; round < 100; round++) {
        unsigned changed = fixture_random64(p.s) % 2;
        reset_counts(&p);
        p.s->has_short_turns = round % 4;
        change_map(&p, changed);
        for (unsigned step = 0; step < 5; step++) {
            unsigned i = fixture_random64(p.s) % USERS;
            if (exists[i])
                remove_user(&p, i);
            else
                create_user(&p, i, map_of[i] = fixture_random64(p.s) % 2);
            exists[i] = !exists[i];
        }
        settle(&p);
        for (unsigned i = 0; i < USERS; i++)
            assert_true(sent[i] || !exists[i] || map_of[i] != changed);
    }
    for (unsigned i = 0; i < USERS; i++) remove_user(&p, i);
    assert_int_equal(p.r->interests.count, 0);
    says(&p, report(REPORT_CLOSED, 1, "n"));
    fixture_delete(p.s, kind_node, "n");
    assert_int_equal(p.r->by_name.count, 0);
    remotes_fixture_close(&p);
}

static void a_former_leader_redirects_its_nodes_in_batches(void **state)
{
    (void)state;
    enum { NODES = 2500 };
    struct remotes_fixture p;
    open_counting(&p);
    for (unsigned i = 2; i <= NODES; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        joins(&p, i, name);
    }
    reset_counts(&p);
    system_lead(p.s->system, false);
    settle(&p);
    assert_in_range(redirects, 1, NODES - 1);
    says(&p, report(REPORT_CLOSED, 1, "n"));
    settle(&p);
    assert_int_equal(redirects, NODES);
    assert_int_equal(remotes_connected(p.r), 0);
    remotes_fixture_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_changed_configmap_costs_its_users_and_takes_turns),
        cmocka_unit_test(every_user_is_sent_again_while_pods_come_and_go),
        cmocka_unit_test(a_former_leader_redirects_its_nodes_in_batches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

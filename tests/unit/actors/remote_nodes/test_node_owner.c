/* Two agents for one node: one runs it, the other is refused and learns where the first is. */
#include "actors/remote_nodes/remotes_fixture.h"

#include "actors/remote_nodes/node_problems.h"

static void joins_from(struct remotes_fixture *p, uint64_t link, const char *id, const char *boot,
                       int host)
{
    struct remote_report hello = report(NODE_MESSAGE_HELLO, link, "n1");
    mem_auto char *status =
        mem_printf("{'conditions':[{'type':'Ready','status':'True'}],'addresses':[{'type':"
                   "'InternalIP','address':'10.0.0.%d'}],'nodeInfo':{'machineID':'m','systemUUID':"
                   "'%s','bootID':'%s'}}",
                   host, id, boot);
    mem_auto char *address = mem_printf("host-%d:%d", host, 40000 + (int)link);
    hello.body = fixture_doc("{'spec':{}}");
    hello.status = fixture_doc(status);
    hello.agent = mem_new(struct node_agent);
    node_agent_set(hello.agent, str_of(id), str_of(boot), str_of(address));
    says(p, hello);
}

static void joins_as(struct remotes_fixture *p, uint64_t link, const char *id, const char *boot)
{
    joins_from(p, link, id, boot, (int)link);
}

static void expect_refused(struct remotes_fixture *p, uint64_t link, const char *address)
{
    expect(&p->e, link, 0, NODE_MESSAGE_REFUSE);
    assert_non_null(strstr(heard(&p->e, link, 0)->text, address));
    assert_true(heard(&p->e, link, 0)->closes);
    assert_true(heard(&p->e, link, 0)->retry_ms > 0);
}

static void a_second_agent_is_refused_and_the_first_goes_on(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    edge_forget(&p.e);
    joins_as(&p, 2, "b", "boot"); /* another directory on the same machine */
    expect_refused(&p, 2, "host-1");
    joins_as(&p, 3, "b", "other"); /* another machine */
    expect_refused(&p, 3, "host-1");
    assert_null(heard(&p.e, 1, 0));
    assert_int_equal(remotes_connected(p.r), 1);
    remotes_fixture_close(&p);
}

static void a_restarted_agent_takes_over_at_once(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    edge_forget(&p.e);
    joins_from(&p, 2, "a", "boot", 1); /* its old connection is half dead */
    expect(&p.e, 1, 0, NODE_MESSAGE_REFUSE);
    expect(&p.e, 2, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

static void a_rebooted_machine_takes_over_when_its_old_connection_is_dead(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "before");
    edge_forget(&p.e);
    joins_as(&p, 2, "a", "after");
    expect_refused(&p, 2, "host-1");
    expect(&p.e, 1, 0, NODE_MESSAGE_RESEND_STATUS); /* the machine's kernel resets the old one */
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    joins_as(&p, 3, "a", "after");
    expect(&p.e, 3, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

static void a_silent_connection_does_not_keep_a_rebooted_machine_out(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "before");
    fixture_advance(p.s, 10 * 1000);
    edge_forget(&p.e);
    joins_as(&p, 2, "a", "after");
    expect(&p.e, 2, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

/* The agent on this link sends its status if it was asked for it, and a heartbeat. */
static void owner_answers(struct remotes_fixture *p, uint64_t link)
{
    const struct remote_message *asked = heard(&p->e, link, 0);
    assert_true(!asked || asked->type == NODE_MESSAGE_RESEND_STATUS);
    edge_forget(&p->e);
    if (asked) {
        struct remote_report status = report(NODE_MESSAGE_NODE_STATUS, link, "n1");
        status.status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
        says(p, status);
    }
    says(p, report(NODE_MESSAGE_HEARTBEAT, link, "n1"));
}

/* What `logship status` is told of the node. */
static bool shows_conflict(struct remotes_fixture *p, const char *address)
{
    struct gate_status *status = mem_new(struct gate_status);
    struct node_problems *problems = node_problems_new(p->s->world);
    node_problems_report(problems, status);
    const struct gate_condition *first = &status->nodes.first[0].conditions[0];
    bool shown = status->nodes.troubled && !strcmp(first->type, "AgentConflict") &&
                 strstr(first->message, address);
    node_problems_free(problems);
    gate_status_free(status);
    mem_free(status);
    return shown;
}

/* The agent on the link `owner` stays, while a copy on this host asks again and again. */
static void copy_is_refused(struct remotes_fixture *p, uint64_t owner, const char *boot, int host)
{
    edge_forget(&p->e);
    for (uint64_t link = 10; link < 50; link++) {
        joins_from(p, link, "a", boot, host);
        expect_refused(p, link, "host-1");
        owner_answers(p, owner);
        fixture_advance(p->s, 2500);
    }
}

static void a_copy_of_a_machine_is_refused_and_shown_until_it_stops(void **state)
{
    (void)state;
    static const char *const boots[] = {"boot", "other"};
    for (size_t i = 0; i < COUNT_OF(boots); i++) {
        struct remotes_fixture p;
        remotes_fixture_open(&p);
        joins_as(&p, 1, "a", "boot");
        copy_is_refused(&p, 1, boots[i], 2);
        assert_true(shows_conflict(&p, "host-2"));
        for (int beat = 0; beat < 5; beat++) {
            fixture_advance(p.s, 5000);
            owner_answers(&p, 1);
        }
        assert_false(shows_conflict(&p, ""));
        remotes_fixture_close(&p);
    }
}

/* Behind one address, the copy looks like a restarted agent at first. */
static void copies_behind_one_address_swap_only_once(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_from(&p, 1, "a", "boot", 1);
    joins_from(&p, 2, "a", "boot", 1);
    copy_is_refused(&p, 2, "boot", 1);
    assert_true(shows_conflict(&p, "host-1"));
    remotes_fixture_close(&p);
}

static void a_known_copy_does_not_get_the_node_while_the_owner_restarts(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    copy_is_refused(&p, 1, "boot", 2);
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    joins_as(&p, 2, "a", "boot");
    expect(&p.e, 2, 0, NODE_MESSAGE_REFUSE);
    joins_from(&p, 3, "a", "boot", 1);
    expect(&p.e, 3, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

static void a_machine_with_a_new_address_is_no_copy(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    for (uint64_t link = 2; link < 5; link++) joins_from(&p, link, "a", "boot", 2);
    fixture_advance(p.s, 10 * 1000);
    joins_from(&p, 5, "a", "boot", 2);
    expect(&p.e, 5, 0, NODE_MESSAGE_WELCOME);
    assert_false(shows_conflict(&p, ""));
    remotes_fixture_close(&p);
}

/* The first agent connects again in a moment: the second must not be quicker. */
static void a_new_leader_and_a_lost_connection_keep_the_owner(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    joins_as(&p, 2, "b", "boot");
    expect_refused(&p, 2, "10.0.0.1");
    system_lead(p.s->system, false);
    system_lead(p.s->system, true);
    joins_as(&p, 3, "b", "boot");
    expect_refused(&p, 3, "10.0.0.1");
    joins_as(&p, 4, "a", "boot");
    expect(&p.e, 4, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

static void a_node_that_fell_silent_may_move_to_another_agent(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'Unknown'}]}");
    fixture_send(p.s, c);
    joins_as(&p, 2, "b", "other");
    expect(&p.e, 2, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

/* Agents of earlier releases name no directory, and repeat the machine's id. */
static void an_upgraded_agent_is_known_by_its_machine(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "m", "boot");
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    joins_as(&p, 2, "a", "boot");
    expect(&p.e, 2, 0, NODE_MESSAGE_WELCOME);
    remotes_fixture_close(&p);
}

static void a_welcome_says_what_the_masters_know(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_as(&p, 1, "a", "boot");
    const struct remote_message *welcome = heard(&p.e, 1, 0);
    struct object *ns = fixture_get(p.s, kind_namespace, "kube-system");
    if (ns) assert_true(uid_equal(&welcome->uid, &ns->id->uid));
    assert_true(welcome->revision > 0 && welcome->forget == 0);
    edge_forget(&p.e);
    fixture_edit(p.s, kind_node, "n1", "metadata.annotations",
                 "{'node.logship/forget-revision':'77'}");
    expect(&p.e, 1, 0, NODE_MESSAGE_REDIRECT);
    joins_as(&p, 2, "a", "boot");
    assert_int_equal(heard(&p.e, 2, 0)->forget, 77);
    remotes_fixture_close(&p);
}

/* The Node of a simulated agent records the machine's ID "m" instead of the agent's. */
static void a_new_leader_knows_a_rebooted_machine_by_its_address(void **state)
{
    (void)state;
    static const char *const recorded[] = {"a", "m"};
    for (size_t i = 0; i < COUNT_OF(recorded); i++) {
        struct remotes_fixture p;
        remotes_fixture_open(&p);
        joins_from(&p, 1, recorded[i], "before", 1);
        system_lead(p.s->system, false);
        system_lead(p.s->system, true);
        joins_from(&p, 2, "a", "clone", 2);
        expect_refused(&p, 2, "10.0.0.1");
        joins_from(&p, 3, "a", "after", 1);
        expect(&p.e, 3, 0, NODE_MESSAGE_WELCOME);
        remotes_fixture_close(&p);
    }
}

static void the_same_address_does_not_admit_another_directory(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_from(&p, 1, "a", "before", 1);
    says(&p, report(REPORT_CLOSED, 1, "n1"));
    joins_from(&p, 2, "b", "after", 1);
    expect_refused(&p, 2, "Give this agent another --name");
    remotes_fixture_close(&p);
}

static void a_machine_that_may_have_rebooted_is_told_to_wait(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins_from(&p, 1, "a", "before", 1);
    joins_from(&p, 2, "a", "after", 1);
    expect_refused(&p, 2, "no action is needed");
    remotes_fixture_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_agent_is_refused_and_the_first_goes_on),
        cmocka_unit_test(a_restarted_agent_takes_over_at_once),
        cmocka_unit_test(a_rebooted_machine_takes_over_when_its_old_connection_is_dead),
        cmocka_unit_test(a_silent_connection_does_not_keep_a_rebooted_machine_out),
        cmocka_unit_test(a_copy_of_a_machine_is_refused_and_shown_until_it_stops),
        cmocka_unit_test(copies_behind_one_address_swap_only_once),
        cmocka_unit_test(a_known_copy_does_not_get_the_node_while_the_owner_restarts),
        cmocka_unit_test(a_machine_with_a_new_address_is_no_copy),
        cmocka_unit_test(a_new_leader_and_a_lost_connection_keep_the_owner),
        cmocka_unit_test(a_node_that_fell_silent_may_move_to_another_agent),
        cmocka_unit_test(an_upgraded_agent_is_known_by_its_machine),
        cmocka_unit_test(a_welcome_says_what_the_masters_know),
        cmocka_unit_test(a_new_leader_knows_a_rebooted_machine_by_its_address),
        cmocka_unit_test(the_same_address_does_not_admit_another_directory),
        cmocka_unit_test(a_machine_that_may_have_rebooted_is_told_to_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

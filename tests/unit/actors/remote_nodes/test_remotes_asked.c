/* Nodes are asked for new reports when the recorded state of the node or its pods is outdated. */
#include "actors/remote_nodes/remotes_fixture.h"

static void a_connected_node_that_was_declared_dead_reports_again(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins(&p, 1, "n1");
    edge_forget(&p.e);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'Unknown'}]}");
    fixture_send(p.s, c);
    expect(&p.e, 1, 0, NODE_MESSAGE_RESEND_STATUS);
    remotes_fixture_close(&p);
}

static void mark(struct remotes_fixture *p, const char *pod)
{
    struct command *c = fixture_command_on(COMMAND_CONDITION, kind_pod, pod);
    const char *texts[] = {"Ready", "False", "NodeNotReady", "Node is not ready"};
    for (unsigned i = 0; i < 4; i++) c->condition.all[i] = mem_strdup(texts[i]);
    fixture_send(p->s, c);
}

static void sets_node(struct remotes_fixture *p, const char *ready)
{
    mem_auto char *text = mem_printf("{'conditions':[{'type':'Ready','status':'%s'}]}", ready);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc(text);
    fixture_send(p->s, c);
}

/* The last message to link 1 requests a report on this pod. */
static void expect_asked(struct remotes_fixture *p, const char *pod)
{
    const struct remote_message *last = NULL, *m;
    for (unsigned n = 0; (m = heard(&p->e, 1, n)); n++) last = m;
    assert_non_null(last);
    assert_int_equal(last->type, NODE_MESSAGE_RESEND_STATUS);
    assert_true(uid_equal(&last->uid, &fixture_get(p->s, kind_pod, pod)->id->uid));
}

static void a_pod_marked_after_its_node_returned_is_reported_again(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins(&p, 1, "n1");
    makes_pod(&p, "a", "n1", "");
    edge_forget(&p.e);
    mark(&p, "a"); /* decided while the node was silent; now it is ready */
    expect_asked(&p, "a");
    remotes_fixture_close(&p);
}

static void a_node_that_is_ready_again_reports_its_marked_pods(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins(&p, 1, "n1");
    makes_pod(&p, "a", "n1", "");
    sets_node(&p, "Unknown");
    mark(&p, "a");
    edge_forget(&p.e);
    sets_node(&p, "True");
    expect_asked(&p, "a");
    remotes_fixture_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_connected_node_that_was_declared_dead_reports_again),
        cmocka_unit_test(a_pod_marked_after_its_node_returned_is_reported_again),
        cmocka_unit_test(a_node_that_is_ready_again_reports_its_marked_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

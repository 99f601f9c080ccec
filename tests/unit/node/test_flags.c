/* What an operator gives a node on its command line, and what a node says when it cannot join. */
#include "node/link/flags_check.h"
#include "node/link/link_problem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const char *refusal(struct node_options o)
{
    static struct error err;
    err = (struct error){0};
    if (!o.name) o.name = "n1";
    return node_flags_check(&o, &err) ? err.text : "";
}

static void good_flags_are_accepted(void **state)
{
    (void)state;
    const char *const labels[] = {"zone=a", "example.com/fast=", "plain", NULL};
    assert_string_equal(refusal((struct node_options){.cpu = "1500m",
                                                      .memory = "4Gi",
                                                      .labels = labels,
                                                      .address = "fd00::1",
                                                      .port = 10250}),
                        "");
    assert_string_equal(refusal((struct node_options){0}), "");
}

static void a_bad_flag_is_named_with_its_value(void **state)
{
    (void)state;
    const char *const bad_key[] = {"zone=a", "a b=c", NULL}, *const bad_value[] = {"a=b c", NULL};
    assert_string_equal(refusal((struct node_options){.cpu = "lots"}),
                        "--cpu \"lots\" is not a valid quantity; use a value such as 2 or 1500m");
    assert_non_null(strstr(refusal((struct node_options){.cpu = "-1"}), "--cpu \"-1\""));
    assert_non_null(strstr(refusal((struct node_options){.memory = "4 GB"}), "--memory \"4 GB\""));
    assert_non_null(strstr(refusal((struct node_options){.labels = bad_key}), "\"a b=c\""));
    assert_non_null(strstr(refusal((struct node_options){.labels = bad_value}), "\"a=b c\""));
    assert_non_null(strstr(refusal((struct node_options){.address = "host"}), "--address"));
    assert_non_null(strstr(refusal((struct node_options){.port = 70000}), "--port 70000"));
    assert_non_null(strstr(refusal((struct node_options){.cgroup_driver = "none"}), "\"none\""));
    assert_non_null(
        strstr(refusal((struct node_options){.cgroup_driver = "systemd"}), "needs --cri"));
    assert_non_null(strstr(refusal((struct node_options){.name = "Node_1"}), "--name: \"Node_1\""));
}

static void simulated_nodes_are_checked_too(void **state)
{
    (void)state;
    struct error err = {0};
    struct simnodes_options o = {.count = 1};
    assert_int_equal(simnodes_flags_check(&o, &err), 0);
    o.prefix = "Sim_";
    assert_int_equal(simnodes_flags_check(&o, &err), E_INVALID);
    assert_non_null(strstr(err.text, "--prefix"));
    o = (struct simnodes_options){.count = 1, .memory = "much"};
    assert_int_equal(simnodes_flags_check(&o, &err), E_INVALID);
    assert_int_equal(simnodes_count_check(10, &err), 0);
    assert_int_equal(simnodes_count_check(100000000, &err), E_INVALID);
    assert_non_null(strstr(err.text, "100000000 simulated nodes are too many"));
}

static void each_problem_has_advice(void **state)
{
    (void)state;
    const struct {
        struct error why;
        const char *cure;
    } rows[] = {
        {{E_DENIED, "h:1: TLS: unable to get local issuer certificate"}, "--ca"},
        {{E_DENIED, "h:1: TLS: self-signed certificate in certificate chain"}, "--ca"},
        {{E_DENIED, "h:1: TLS: tlsv13 alert certificate required"}, "--node address"},
        {{E_DENIED, "h:1: TLS: wrong version number"}, "--node address"},
        {{E_TOOBIG, "h:1: a frame of 1213486160 bytes"}, "--node address"},
        {{E_IO, "h:1: connection refused"}, "nothing listens"},
        {{E_IO, "h:1: unknown node or service"}, "host name"},
        {{E_TIMEOUT, "h:1: connecting timed out"}, "firewalls"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_non_null(strstr(link_problem_advice(&rows[i].why), rows[i].cure));
}

/* At once, then every half a minute; while causes take turns, every five seconds. */
static void problem_is_told_at_a_bounded_rate(void **state)
{
    (void)state;
    struct link_problem t = {0};
    unsigned same = 0, turns = 0;
    assert_true(link_problem_is_due(&t, "a", 1));
    for (uint64_t ms = 2; ms < 60 * 1000; ms += 10) same += link_problem_is_due(&t, "a", ms);
    assert_int_equal(same, 1);
    t = (struct link_problem){0};
    for (uint64_t ms = 0; ms < 60 * 1000; ms += 10)
        turns += link_problem_is_due(&t, ms % 20 ? "a" : "b", ms);
    assert_in_range(turns, 10, 13);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(good_flags_are_accepted),
        cmocka_unit_test(a_bad_flag_is_named_with_its_value),
        cmocka_unit_test(simulated_nodes_are_checked_too),
        cmocka_unit_test(each_problem_has_advice),
        cmocka_unit_test(problem_is_told_at_a_bounded_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

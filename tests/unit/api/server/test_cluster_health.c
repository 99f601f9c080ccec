/* What is wrong with a cluster, from the facts that a master has (api/server/cluster_health.h). */
#include "api/server/cluster_health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

/* As m1 sees three masters and three nodes that are well. */
static struct gate_status healthy(void)
{
    return (struct gate_status){
        .leader = "m2",
        .self = "m1",
        .revision = 7,
        .data_dir = "/data/m1",
        .members = {{.name = "m1", .up = true},
                    {.name = "m2", .up = true, .silent_ms = 900},
                    {.name = "m3", .up = true, .silent_ms = 1100}},
        .member_count = 3,
        .nodes = {.count = 3, .ready = 3},
    };
}

static void expect(const struct gate_status *s, unsigned count, const char *text)
{
    buf_auto struct buf lines = BUF_INIT;
    assert_int_equal(cluster_health_put(s, &lines), count);
    unsigned ends = 0;
    for (size_t i = 0; i < lines.len; i++) ends += lines.data[i] == '\n';
    assert_int_equal(ends, count);
    if (count == 0) assert_int_equal(lines.len, 0);
    if (count && !strstr(lines.data, text)) fail_msg("no \"%s\" in:\n%s", text, lines.data);
}

static void a_healthy_cluster_has_no_health_problems(void **state)
{
    (void)state;
    struct gate_status s = healthy(), past = {.role = "past", .self = "replay"};
    expect(&s, 0, "");
    expect(&past, 0, ""); /* has neither masters nor a leader */
}

static void a_master_that_does_not_answer_is_named_with_the_reason(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.members[2] = (struct gate_member){.name = "m3",
                                        .silent_ms = 240000,
                                        .why_down = "connection refused",
                                        .health_problems = STR("old news")};
    expect(&s, 1, "m3 is down: it has not answered for 4m (connection refused). Start it");
    s.now_s = 1769829120;
    s.members[2].certificate_s = s.now_s + 1;
    expect(&s, 1, "refused). Start it");
    s.members[2].certificate_s = s.now_s;
    expect(&s, 1, "refused). Its certificate has expired at 2026-01-31T03:12:00Z. Write a new");
    s.members[2] = (struct gate_member){.name = "m3", .why_down = "certificate is not yet valid"};
    expect(&s, 1, "valid). It is running. Check its clock");
    s = healthy();
    s.members[1].silent_ms = MASTER_SILENT_MS; /* its connection is open, but it hangs */
    expect(&s, 1, "m2 is down: it has not answered for 5s. Its connection is still open");
}

static void without_a_leader_nothing_can_be_changed(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.leader[0] = '\0';
    expect(&s, 1,
           "there is no leader, so nothing can be changed. The masters are electing a leader");
    s.members[1].up = s.members[2].up = false;
    expect(&s, 3,
           "changed: 1 of 3 masters answers, and a quorum needs 2. Either the others are gone, or "
           "this "
           "master is cut off");
    snprintf(s.members[1].why_down, sizeof s.members[1].why_down, "connection refused");
    expect(&s, 3, "and a quorum needs 2. Without a majority no master can join");
    expect(&s, 3, "such as /data/m1.");
    expect(&s, 3, "'logship init --restore DIRS'");
    expect(&s, 3, "its log says why it exited\n"); /* a replacement needs a majority */
    s.revision = 0;                                /* it has nothing to restore from */
    expect(&s, 3, "and a quorum needs 2\n");
}

static void masters_that_do_not_vote_make_no_majority(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.leader[0] = '\0';
    s.members[1].up = false;
    s.members[2].is_learner = true;
    expect(&s, 2, "1 of 2 masters answers, and a quorum needs 2");
}

static void each_master_tells_what_is_wrong_with_it(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.members[0].health_problems = STR("its clock is wrong");
    s.members[1].health_problems = STR("its disk is full");
    s.members[2].health_problems = STR("its disk is full\nits data is damaged");
    expect(&s, 3, "m1: its clock is wrong\nm2, m3: its disk is full\nm3: its data is damaged\n");
}

static void nodes_with_a_problem_are_named_and_many_are_counted(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.nodes.ready = 2;
    s.nodes.troubled = 1;
    s.nodes.first[0] =
        (struct gate_node){"n2", {{"Ready", "2026-01-31T03:12:00Z", "It is silent.", true}}, 1};
    expect(&s, 1,
           "node n2 is not ready since 2026-01-31T03:12:00Z: It is silent. Start its machine");
    s.nodes.first[0].conditions[0] =
        (struct gate_condition){"DiskPressure", "2026-01-31T03:12:00Z", "full\nrun: rm x", false};
    expect(&s, 1,
           "node n2 reports DiskPressure since 2026-01-31T03:12:00Z. Look at 'kubectl describe "
           "node n2'");
    expect(&s, 1, "which says: full run: rm x\n");
    s.nodes.first[0].conditions[0] = (struct gate_condition){"Ready", "", "", true};
    expect(&s, 1, "node n2 has never been ready. ");
    for (int i = 1; i < GATE_NODES_MAX; i++) s.nodes.first[i] = s.nodes.first[0];
    s.nodes.troubled = GATE_NODES_MAX + 7;
    expect(&s, GATE_NODES_MAX + 1, "\n7 more nodes are not ready or under resource pressure");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_cluster_has_no_health_problems),
        cmocka_unit_test(a_master_that_does_not_answer_is_named_with_the_reason),
        cmocka_unit_test(without_a_leader_nothing_can_be_changed),
        cmocka_unit_test(masters_that_do_not_vote_make_no_majority),
        cmocka_unit_test(each_master_tells_what_is_wrong_with_it),
        cmocka_unit_test(nodes_with_a_problem_are_named_and_many_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

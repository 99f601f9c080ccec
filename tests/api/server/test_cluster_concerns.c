/* What is wrong with a cluster, from the facts that a master has (api/server/cluster_concerns.h). */
#include "api/server/cluster_concerns.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* As m1 sees three masters and three nodes that are well. */
static struct gate_status healthy(void)
{
    return (struct gate_status){
        .leader = "m2",
        .self = "m1",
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
    assert_int_equal(cluster_concerns_put(s, &lines), count);
    unsigned ends = 0;
    for (size_t i = 0; i < lines.len; i++) ends += lines.data[i] == '\n';
    assert_int_equal(ends, count);
    if (count == 0) assert_int_equal(lines.len, 0);
    if (count && !strstr(lines.data, text)) fail_msg("no \"%s\" in:\n%s", text, lines.data);
}

static void a_healthy_cluster_has_no_concerns(void **state)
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
                                        .concerns = "old news"};
    expect(&s, 1, "m3 is down: it has not answered for 4m (connection refused). Start it");
    s.now_s = 1769829120;
    s.members[2].certificate_s = s.now_s + 1;
    expect(&s, 1, "refused). Start it");
    s.members[2].certificate_s = s.now_s;
    expect(&s, 1, "refused). Its certificate has expired at 2026-01-31T03:12:00Z: put a new one");
    s.members[2] = (struct gate_member){.name = "m3", .why_down = "certificate is not yet valid"};
    expect(&s, 1, "valid). It runs: look whether its clock");
    s = healthy();
    s.members[1].silent_ms = MASTER_SILENT_MS; /* its connection is open, but it hangs */
    expect(&s, 1, "m2 is down: it has not answered for 5s. ");
}

static void without_a_leader_nothing_can_be_changed(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.leader[0] = '\0';
    expect(&s, 1, "there is no leader, so nothing can be changed. The masters elect one");
    s.members[1].up = s.members[2].up = false;
    expect(&s, 3,
           "there is no leader, so nothing can be changed: 1 of 3 masters answers, and 2 must\n");
}

static void each_master_tells_what_is_wrong_with_it(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    memcpy(s.members[0].concerns, "its clock is wrong", 19);
    memcpy(s.members[1].concerns, "its disk is full", 17);
    memcpy(s.members[2].concerns, "its disk is full\nits data is damaged", 37);
    expect(&s, 3, "m1: its clock is wrong\nm2, m3: its disk is full\nm3: its data is damaged\n");
}

static void nodes_with_a_problem_are_named_and_many_are_counted(void **state)
{
    (void)state;
    struct gate_status s = healthy();
    s.nodes.ready = 2;
    s.nodes.troubled = 1;
    s.nodes.first[0] = (struct gate_node){"n2", "Ready", "2026-01-31T03:12:00Z", "it is silent"};
    expect(&s, 1,
           "node n2 is not ready since 2026-01-31T03:12:00Z: it is silent. Look at 'kubectl");
    s.nodes.first[0] = (struct gate_node){"n2", "DiskPressure", "2026-01-31T03:12:00Z", "full"};
    expect(&s, 1, "node n2 reports DiskPressure since 2026-01-31T03:12:00Z: full. ");
    s.nodes.first[0] = (struct gate_node){"n2", "Ready", "", ""};
    expect(&s, 1, "node n2 has never been ready. ");
    s.nodes.troubled = GATE_NODES_MAX + 7;
    expect(&s, GATE_NODES_MAX + 1, "\n7 more nodes are not ready or short of something");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_cluster_has_no_concerns),
        cmocka_unit_test(a_master_that_does_not_answer_is_named_with_the_reason),
        cmocka_unit_test(without_a_leader_nothing_can_be_changed),
        cmocka_unit_test(each_master_tells_what_is_wrong_with_it),
        cmocka_unit_test(nodes_with_a_problem_are_named_and_many_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

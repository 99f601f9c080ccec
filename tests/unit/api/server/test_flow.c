/* Flow control without HTTP: many users, few seats. */
#include "api/server/flow.h"

#include <stdio.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { REQUESTS = 400 };

struct fake {
    struct flow_ticket ticket;
    unsigned user;
    unsigned left;       /* rounds of work left, while it is seated */
    bool refused, works; /* seated when the round began */
};

static struct flows *flows;
static struct fake fakes[REQUESTS];
static unsigned served[8], seated_of[8];

static const struct flow_limits few[FLOW_CLASSES] = {
    [FLOW_READ] = {8, 4, 100, 1000},
    [FLOW_LIST] = {8, 8, 100, 1000},
    [FLOW_WRITE] = {2, 1, 2, 1000},
    [FLOW_STREAM] = {3, 2, 0, 0},
};

static void fake_seated(struct flow_ticket *t)
{
    struct fake *f = container_of(t, struct fake, ticket);
    assert_true(t->seated);
    seated_of[f->user]++;
}

static void fake_timed_out(struct flow_ticket *t)
{
    assert_null(t->flow);
    container_of(t, struct fake, ticket)->refused = true;
}

static int setup(void **state)
{
    (void)state;
    memset(fakes, 0, sizeof fakes);
    memset(served, 0, sizeof served);
    memset(seated_of, 0, sizeof seated_of);
    flows = flows_new(few, fake_seated, fake_timed_out);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    flows_free(flows);
    return 0;
}

static struct flow_client user(unsigned n)
{
    static const char *const names[] = {"ann", "bob", "cid", "dot", "eve", "fay", "gus", "hal"};
    return flow_client_of(str_of(names[n]), false);
}

static enum flow_verdict enter(unsigned i, unsigned n, enum flow_class class)
{
    struct flow_client who = user(n);
    fakes[i].user = n;
    enum flow_verdict verdict = flow_enter(flows, &who, class, &fakes[i].ticket, i);
    if (verdict == FLOW_SEATED) seated_of[n]++;
    return verdict;
}

static void leave(unsigned i)
{
    if (fakes[i].ticket.seated) seated_of[fakes[i].user]--;
    flow_leave(&fakes[i].ticket);
}

/* Every user sends the next request as soon as one was served. `cost`: the number of rounds that
 * each holds its seat. */
static void run_rounds(unsigned users, const unsigned *asks, const unsigned *cost, unsigned rounds)
{
    unsigned next = 0, count = 0;
    for (unsigned n = 0; n < users; n++) count += asks[n];
    assert_in_range(count, 1, REQUESTS);
    for (unsigned n = 0; n < users; n++)
        for (unsigned i = 0; i < asks[n]; i++, next++) {
            fakes[next].left = cost[n];
            assert_int_not_equal(enter(next, n, FLOW_LIST), FLOW_REFUSED);
        }
    for (unsigned round = 0; round < rounds; round++) {
        for (unsigned i = 0; i < count; i++)
            fakes[i].works = fakes[i].ticket.flow && fakes[i].ticket.seated;
        for (unsigned i = 0; i < count; i++) {
            struct fake *f = &fakes[i];
            if (!f->works || --f->left) continue;
            served[f->user]++;
            leave(i);
            f->left = cost[f->user];
            assert_int_not_equal(enter(i, f->user, FLOW_LIST), FLOW_REFUSED);
        }
    }
    for (unsigned i = 0; i < count; i++) leave(i);
}

static void users_get_equal_shares_however_many_requests_they_send(void **state)
{
    (void)state;
    static const unsigned asks[] = {100, 100, 50, 8}, cost[] = {1, 1, 1, 1};
    run_rounds(4, asks, cost, 1000);
    for (unsigned n = 0; n < 4; n++) {
        assert_in_range(served[n], served[0] / 2, served[0] * 2);
        assert_true(served[n] > 1000);
    }
}

/* Shares are counted in time, so quick requests do not wait behind slow ones. */
static void slow_requests_of_one_user_do_not_slow_down_those_of_another(void **state)
{
    (void)state;
    static const unsigned asks[] = {100, 20}, cost[] = {50, 1};
    run_rounds(2, asks, cost, 2000);
    double slow = served[0] * 50.0, quick = served[1]; /* seat-rounds */
    assert_true(quick > slow / 2 && slow > quick / 2);
}

static void a_flow_without_seats_gets_the_next_one(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 8; i++) assert_int_equal(enter(i, 0, FLOW_LIST), FLOW_SEATED);
    for (unsigned i = 8; i < 100; i++) assert_int_equal(enter(i, 0, FLOW_LIST), FLOW_QUEUED);
    assert_int_equal(enter(100, 1, FLOW_LIST), FLOW_QUEUED);
    leave(3);
    assert_true(fakes[100].ticket.seated);
    assert_false(fakes[8].ticket.seated);
    leave(4);
    assert_true(fakes[8].ticket.seated);
}

static void one_flow_cannot_take_all_seats(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) assert_int_equal(enter(i, 0, FLOW_READ), FLOW_SEATED);
    assert_int_equal(enter(4, 0, FLOW_READ), FLOW_QUEUED);
    assert_int_equal(enter(5, 1, FLOW_READ), FLOW_SEATED);
    assert_int_equal(enter(6, 0, FLOW_WRITE), FLOW_SEATED); /* classes have seats of their own */
    struct flow_client account = flow_client_of(STR("system:serviceaccount:a:b"), false);
    assert_int_equal(flow_enter(flows, &account, FLOW_READ, &fakes[7].ticket, 0), FLOW_SEATED);
}

static void a_request_is_refused_when_its_queue_is_full(void **state)
{
    (void)state;
    assert_int_equal(enter(0, 0, FLOW_WRITE), FLOW_SEATED);
    assert_int_equal(enter(1, 0, FLOW_WRITE), FLOW_QUEUED);
    assert_int_equal(enter(2, 0, FLOW_WRITE), FLOW_QUEUED);
    assert_int_equal(enter(3, 0, FLOW_WRITE), FLOW_REFUSED);
    assert_null(fakes[3].ticket.flow);
    leave(3); /* it holds nothing, so this has no effect */
    assert_int_equal(enter(4, 1, FLOW_WRITE), FLOW_SEATED);
}

static void streams_do_not_wait(void **state)
{
    (void)state;
    assert_int_equal(enter(0, 0, FLOW_STREAM), FLOW_SEATED);
    assert_int_equal(enter(1, 0, FLOW_STREAM), FLOW_SEATED);
    assert_int_equal(enter(2, 0, FLOW_STREAM), FLOW_REFUSED);
    assert_int_equal(enter(3, 1, FLOW_STREAM), FLOW_SEATED);
    assert_int_equal(enter(4, 2, FLOW_STREAM), FLOW_REFUSED);
    leave(0);
    assert_int_equal(enter(5, 2, FLOW_STREAM), FLOW_SEATED);
}

static void a_request_that_waited_too_long_is_refused(void **state)
{
    (void)state;
    assert_int_equal(enter(0, 0, FLOW_WRITE), FLOW_SEATED);
    assert_int_equal(enter(1, 0, FLOW_WRITE), FLOW_QUEUED); /* since 1 ms */
    assert_int_equal(enter(2, 0, FLOW_WRITE), FLOW_QUEUED);
    flows_tick(flows, 1000);
    assert_false(fakes[1].refused);
    flows_tick(flows, 1001);
    assert_true(fakes[1].refused);
    assert_false(fakes[2].refused);
    leave(0);
    assert_true(fakes[2].ticket.seated);
    flows_tick(flows, 5000); /* seated requests do not time out */
    assert_false(fakes[2].refused);
}

static void a_queue_is_first_in_first_out(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 60; i++) enter(i, 0, FLOW_READ);
    for (unsigned i = 0; i < 60; i++) {
        assert_true(fakes[i].ticket.seated);
        assert_true(i + 4 >= 60 || !fakes[i + 4].ticket.seated);
        leave(i);
    }
    assert_int_equal(seated_of[0], 0);
    assert_int_equal(enter(0, 0, FLOW_READ), FLOW_SEATED);
}

static void a_request_that_leaves_the_queue_frees_its_place(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++) enter(i, 0, FLOW_WRITE);
    leave(1);
    assert_int_equal(enter(3, 0, FLOW_WRITE), FLOW_QUEUED);
    leave(0);
    assert_true(fakes[2].ticket.seated);
    leave(2);
    assert_true(fakes[3].ticket.seated);
    assert_null(fakes[1].ticket.flow);
}

static void the_user_name_decides_the_level(void **state)
{
    (void)state;
    static const struct {
        const char *user;
        bool masters;
        enum flow_level level;
        const char *key;
    } cases[] = {
        {"kubernetes-admin", true, FLOW_EXEMPT, "kubernetes-admin"},
        {"alice", false, FLOW_USERS, "alice"},
        {"system:anonymous", false, FLOW_USERS, "system:anonymous"},
        {"system:node:n1", false, FLOW_SYSTEM, "system:node:n1"},
        {"system:kube-scheduler", false, FLOW_SYSTEM, "system:kube-scheduler"},
        {"system:serviceaccount:kube-system:dns", false, FLOW_SYSTEM,
         "system:serviceaccount:kube-system:dns"},
        {"system:serviceaccount:shop:a", false, FLOW_WORKLOAD, "system:serviceaccount:shop"},
        {"system:serviceaccount:", false, FLOW_WORKLOAD, "system:serviceaccount:"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct flow_client who = flow_client_of(str_of(cases[i].user), cases[i].masters);
        assert_int_equal(who.level, cases[i].level);
        assert_true(str_is(who.key, cases[i].key));
    }
}

static void members_of_system_masters_are_never_refused(void **state)
{
    (void)state;
    struct flow_client admin = flow_client_of(STR("kubernetes-admin"), true);
    for (unsigned i = 0; i < REQUESTS; i++)
        assert_int_equal(flow_enter(flows, &admin, FLOW_WRITE, &fakes[i].ticket, 0), FLOW_SEATED);
    assert_int_equal(enter(0, 0, FLOW_WRITE), FLOW_SEATED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(users_get_equal_shares_however_many_requests_they_send),
        TEST(slow_requests_of_one_user_do_not_slow_down_those_of_another),
        TEST(a_flow_without_seats_gets_the_next_one),
        TEST(one_flow_cannot_take_all_seats),
        TEST(a_request_is_refused_when_its_queue_is_full),
        TEST(streams_do_not_wait),
        TEST(a_request_that_waited_too_long_is_refused),
        TEST(a_queue_is_first_in_first_out),
        TEST(a_request_that_leaves_the_queue_frees_its_place),
        TEST(the_user_name_decides_the_level),
        TEST(members_of_system_masters_are_never_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How a turn is divided among subscribers and queues. */
#include "actors/system/bare_system.h"
#include "base/activity.h"

/* The steps of the workers are the only cost, and a turn has this many. */
enum { TURN_STEPS = 100 };

struct worker {
    struct subscriber sub;
    struct fixture *fixture;
    unsigned left, steps, received, leads;
};

static uint64_t cost_of_steps(struct host *h)
{
    return container_of(h, struct fixture, host)->extra_cost;
}

static void worker_turn(struct subscriber *sub, uint64_t now_ms)
{
    struct worker *w = container_of(sub, struct worker, sub);
    assert_int_equal(now_ms, w->fixture->now_ms);
    assert_string_equal(activity_current.type, "turn");
    assert_ptr_equal(activity_current.name, sub->name);
    for (w->steps = 0; w->left;) {
        w->left--;
        w->steps++;
        w->fixture->extra_cost += SYSTEM_TURN_COST / TURN_STEPS;
        if (!system_turn_is_over(w->fixture->system)) continue;
        assert_true(system_turn_is_over(w->fixture->system));
        return;
    }
}

/* Objects are delivered 32 at a time, which costs as much as 32 steps. */
static void worker_changed(struct subscriber *sub, const struct change *c)
{
    struct worker *w = container_of(sub, struct worker, sub);
    (void)c;
    if (!sub->takes) return;
    assert_string_equal(activity_current.type, "catch-up");
    w->received++;
    w->fixture->extra_cost += SYSTEM_TURN_COST / TURN_STEPS;
}

static void worker_lead(struct subscriber *sub, bool leads)
{
    assert_string_equal(activity_current.type, "catch-up");
    assert_int_equal(++container_of(sub, struct worker, sub)->leads % 2, leads);
}

static void enlist(struct fixture *s, struct worker *w)
{
    s->host.cost = cost_of_steps;
    w->fixture = s;
    w->sub.name = "worker";
    w->sub.turn = worker_turn;
    w->sub.changed = worker_changed;
    w->sub.lead = worker_lead;
    world_subscribe(s->world, &w->sub);
}

static void create_maps(struct fixture *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) system_send(s->system, numbered_map(i));
    fixture_settle(s);
}

static void subscribers_with_work_left_share_the_next_turn(void **state)
{
    (void)state;
    static const unsigned steps[][2] = {{100, 2}, {50, 50}, {10, 50}, {0, 100}, {0, 8}};
    struct worker first = {.left = 160}, second = {.left = 210};
    BARE(s);
    enlist(s, &first);
    enlist(s, &second);
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        s->extra_cost += (uint64_t)3 * SYSTEM_TURN_COST;
        assert_false(system_turn_is_over(s->system));
        fixture_turn(s);
        assert_int_equal(first.steps, steps[i][0]);
        assert_int_equal(second.steps, steps[i][1]);
        assert_int_equal(system_has_work(s->system), second.left != 0);
    }
}

static void without_a_measure_of_cost_the_steps_are_counted(void **state)
{
    (void)state;
    struct worker w = {.left = 6000};
    BARE(s);
    enlist(s, &w);
    s->host.cost = NULL;
    fixture_turn(s);
    assert_int_equal(w.steps, 5000);
    system_lead(s->system, false);
    assert_int_equal(w.leads, 2);
    assert_false(system_has_work(s->system));
    fixture_turn(s);
    assert_int_equal(w.left, 1000);
}

static void a_subscriber_leads_once_it_has_caught_up(void **state)
{
    (void)state;
    struct worker last = {.sub.starts_last = true, .left = 1},
                  slow = {.sub.takes = "configmaps", .left = 1}, ready = {0};
    BARE(s, .catch_up_objects = 2);
    create_maps(s, 5);
    enlist(s, &last);
    enlist(s, &slow);
    enlist(s, &ready);
    for (unsigned turn = 1; turn <= 4; turn++) {
        fixture_turn(s);
        assert_int_equal(slow.received, turn < 3 ? 2 * turn : 5);
        assert_int_equal(ready.leads, 1);
        assert_int_equal(slow.leads, turn >= 3);
        assert_int_equal(slow.left, turn < 3);
        assert_int_equal(last.leads, turn == 4);
        assert_int_equal(last.left, turn < 4);
        assert_int_equal(system_has_work(s->system), turn < 4);
    }
}

static void an_urgent_subscriber_catches_up_at_the_expense_of_the_others(void **state)
{
    (void)state;
    for (int is_urgent = 0; is_urgent < 2; is_urgent++) {
        struct worker busy = {.left = 1000},
                      behind = {.sub = {.takes = "configmaps", .is_urgent = is_urgent}};
        BARE(s);
        create_maps(s, 130);
        enlist(s, &busy);
        enlist(s, &behind);
        fixture_turn(s);
        assert_int_equal(behind.received, 32);
        fixture_turn(s);
        assert_int_equal(behind.received, 96);
        assert_int_equal(busy.steps, is_urgent ? 2 : 50);
    }
}

static void pod_statuses_get_a_quarter_a_half_or_all_of_an_entry(void **state)
{
    (void)state;
    BARE(s, .batch_events = 8);
    for (int round = 0; round < 2; round++) {
        fixture_settle(s);
        for (char name[] = "a"; *name < 'a' + 20; ++*name)
            system_send(s->system, round ? set_status(kind_pod, name) : new_pod(name));
    }
    assert_true(system_has_work(s->system));
    for (unsigned i = 0; i < 14; i++) system_send(s->system, numbered_map(i));
    fixture_turn(s);
    assert_int_equal(system_load(s->system).reports, 20);
    system_send(s->system, set_status(kind_job, "missing"));
    propose_entry(s);
    assert_int_equal(system_load(s->system).reports, 18);
    assert_int_equal(system_load(s->system).backlog, 1);
    system_turn(s->system, s->now_ms);
    assert_int_equal(system_load(s->system).reports, 14);
    fixture_commit(s);
    fixture_turn(s);
    assert_int_equal(system_load(s->system).reports, 10);
    s->host.cost = fixture_cost;
    s->has_short_turns = true;
    fixture_turn(s);
    assert_int_equal(system_load(s->system).reports, 8);
}

static void refused_in_a_job(struct command *c, const struct result *r)
{
    assert_string_equal(activity_current.type, "job");
    *(int *)c->data = r->http;
}

static void send_to_queue(struct fixture *s, struct command *c, int *http)
{
    c->done = refused_in_a_job;
    c->data = http;
    system_send(s->system, c);
}

static void commands_wait_until_their_quota_is_counted(void **state)
{
    (void)state;
    struct worker busy = {.left = 1000};
    BARE(s);
    struct reply r;
    int http = 0, of_report = 0;
    create_maps(s, 2400);
    fixture_create(s, kind_by_key(STR("resourcequotas")),
                   "{'metadata':{'name':'q'},'spec':{'hard':{'configmaps':'2400'}}}");
    submit(s, new_map("m"), &r);
    system_lead(s->system, false);
    assert_int_equal(r.http, 503);
    system_lead(s->system, true);
    send_to_queue(s, new_map("m"), &http);
    assert_true(system_has_work(s->system));
    send_to_queue(s, set_status(kind_pod, "missing"), &of_report);
    s->host.cost = fixture_cost;
    s->has_short_turns = true;
    fixture_turn(s);
    assert_int_equal(of_report, 404);
    assert_int_equal(system_load(s->system).backlog, 1);

    /* The queue has its own share, even after a subscriber has used up the turn. */
    enlist(s, &busy);
    fixture_turn(s);
    assert_int_equal(http, 403);
    assert_int_equal(system_load(s->system).backlog, 0);

    /* A dry run may be decided on a follower, which takes no turns, so it cannot wait. */
    fixture_edit(s, kind_by_key(STR("resourcequotas")), "q", "spec.hard",
                 "{'count/configmaps':'2400'}");
    submit(s, as_dry_run(new_map("m")), &r);
    assert_int_equal(r.http, 403);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subscribers_with_work_left_share_the_next_turn),
        cmocka_unit_test(without_a_measure_of_cost_the_steps_are_counted),
        cmocka_unit_test(a_subscriber_leads_once_it_has_caught_up),
        cmocka_unit_test(an_urgent_subscriber_catches_up_at_the_expense_of_the_others),
        cmocka_unit_test(pod_statuses_get_a_quarter_a_half_or_all_of_an_entry),
        cmocka_unit_test(commands_wait_until_their_quota_is_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* After an entry of many clients the next one waits a little for them. */
#include "actors/load.h"

enum { MANY = 10 };

static struct fixture *open_holding(void)
{
    struct fixture *s = fixture_open_as(NULL, &(struct system_options){.hold_clients = MANY});
    fixture_advance(s, 1000);
    return s;
}

/* Returns how many entries the turn after them has written. The clock stands still. */
static uint64_t send(struct fixture *s, unsigned clients)
{
    uint64_t before = s->entries;
    for (unsigned i = 0; i < clients; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'c%llu'}}", (unsigned long long)fixture_random64(s));
        struct command *c = fixture_command(COMMAND_CREATE, kind_configmap, text);
        fixture_random(&s->host, &c->request, sizeof c->request);
        system_send(s->system, c);
    }
    fixture_turn(s);
    return s->entries - before;
}

static void a_lone_client_never_waits(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    for (int i = 0; i < 3 * MANY; i++) assert_int_equal(send(s, 1), 1);

    assert_int_equal(system_load(s->system).open_events, 0);
    fixture_close(s);
}

/* Sends a command without a request ID, as controllers do, and returns how many entries the next turn writes. */
static uint64_t send_own(struct fixture *s)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'c%llu'}}", (unsigned long long)fixture_random64(s));
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_configmap, text));
    return send(s, 0);
}

static void controllers_share_the_entries_of_a_steady_client(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    load_make_busy(s);
    for (int i = 1; i <= 2 * SYSTEM_STEADY_ENTRIES; i++) {
        s->now_ms += SYSTEM_STEADY_MS - 1;
        assert_int_equal(send(s, 1), 1);
        assert_int_equal(system_load(s->system).open_events, 0);
        assert_int_equal(send_own(s), i < SYSTEM_STEADY_ENTRIES);
    }
    /* Once the client stops, the controllers wait only one more time. */
    s->now_ms += SYSTEM_STEADY_MS;
    assert_int_equal(send(s, 0), 1);
    assert_int_equal(send_own(s), 1);
    assert_int_equal(send(s, 1), 1);
    assert_int_equal(send_own(s), 1);
    fixture_close(s);
}

/* Otherwise, the renewals of a few dozen Leases would delay every step of a rollout. */
static void without_load_only_events_wait_for_a_steady_client(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    for (int i = 0; i < SYSTEM_STEADY_ENTRIES; i++) send(s, 1);
    system_send(s->system,
                fixture_command(COMMAND_CREATE, kind_event, "{'metadata':{'name':'e'}}"));
    assert_int_equal(send(s, 0), 0);
    assert_int_equal(send_own(s), 1);
    fixture_close(s);
}

static void a_client_does_not_wait_behind_a_held_write_to_its_object(void **state)
{
    (void)state;
    static const char shared[] = "{'metadata':{'name':'shared'}}";
    struct fixture *s = open_holding();
    load_make_busy(s);
    for (int i = 0; i < SYSTEM_STEADY_ENTRIES; i++) send(s, 1);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_configmap, shared));
    assert_int_equal(send(s, 0), 0);
    struct command *c = fixture_command(COMMAND_CREATE, kind_configmap, shared);
    fixture_random(&s->host, &c->request, sizeof c->request);
    system_send(s->system, c);
    assert_int_equal(send(s, 0), 1);
    fixture_close(s);
}

static void the_wait_ends_when_all_are_back(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    assert_int_equal(send(s, MANY), 1);
    assert_int_equal(send(s, MANY - 1), 0);
    assert_false(system_has_work(s->system)); /* the loop may sleep */
    assert_int_equal(send(s, 1), 1);
    fixture_close(s);
}

static void the_wait_ends_in_time_and_does_not_repeat(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    assert_int_equal(send(s, MANY), 1);
    assert_int_equal(send(s, 1), 0);
    assert_int_equal(system_held_until(s->system), s->now_ms + SYSTEM_HOLD_MS);
    s->now_ms += SYSTEM_HOLD_MS;
    assert_int_equal(send(s, 0), 1);
    assert_int_equal(send(s, 1), 1);
    fixture_close(s);
}

static void a_new_leader_does_not_wait(void **state)
{
    (void)state;
    struct fixture *s = open_holding();
    assert_int_equal(send(s, MANY), 1);
    system_lead(s->system, false);
    assert_int_equal(system_held_until(s->system), 0);
    system_lead(s->system, true);
    assert_int_equal(send(s, 1), 1);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lone_client_never_waits),
        cmocka_unit_test(controllers_share_the_entries_of_a_steady_client),
        cmocka_unit_test(without_load_only_events_wait_for_a_steady_client),
        cmocka_unit_test(a_client_does_not_wait_behind_a_held_write_to_its_object),
        cmocka_unit_test(the_wait_ends_when_all_are_back),
        cmocka_unit_test(the_wait_ends_in_time_and_does_not_repeat),
        cmocka_unit_test(a_new_leader_does_not_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

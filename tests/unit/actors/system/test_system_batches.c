/* What goes into an entry: transactions, times, deltas, placed pods and imported events. */
#include "actors/system/bare_system.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

static struct mp proposed_at(const struct fixture *s, uint32_t field)
{
    return mp_at(mp_read_buf(&s->proposed), field);
}

static void commands_share_a_transaction_only_if_their_origin_is_equal(void **state)
{
    (void)state;
    BARE(s);
    for (unsigned differs = 0; differs < 5; differs++) {
        struct command *c = numbered_map(differs);
        if (differs == 1) c->who = istr_of("other");
        if (differs == 2) c->cause = 1;
        if (differs == 3) c->client = doc_empty();
        if (differs == 4) of_client(s, c);
        system_send(s->system, numbered_map(10 + differs));
        reply_to(s, c);
        assert_int_equal(proposed_at(s, 4).count, differs ? 2 : 1);
    }
    /* The entry may hold secrets, so no copy stays behind. */
    assert_null(memmem(s->system->entry.data, s->proposed.len, "m0004", 5));
}

static void an_entry_has_the_time_of_its_first_event(void **state)
{
    (void)state;
    static const int64_t steps[][2] = {{7, 7}, {-2000, 0}, {-2001, -2001}};
    BARE(s);
    for (unsigned i = 0; i < COUNT_OF(steps); i++) {
        int64_t last_ms = s->world->time_ms;
        reply_to(s, as_dry_run(new_map("dry")));
        s->wall_ms = last_ms + steps[i][0];
        system_send(s->system, numbered_map(i));
        s->wall_ms += 5000;
        reply_to(s, numbered_map(10 + i));
        assert_int_equal(s->world->time_ms, last_ms + steps[i][1]);
    }
}

static void a_batch_is_full_at_its_size(void **state)
{
    (void)state;
    BARE(s);
    system_send(s->system, new_map("a"));
    s->system->options.batch_bytes = entry_size(&s->system->open) + 1;
    assert_false(batch_full(s->system));
    s->system->options.batch_bytes--;
    system_send(s->system, new_map("b"));
    fixture_turn(s);
    assert_int_equal(system_load(s->system).backlog, 1);
}

static void a_large_batch_does_not_wait_for_clients(void **state)
{
    (void)state;
    for (int by_events = 0; by_events < 2; by_events++) {
        BARE(s, .hold_clients = 2);
        system_send(s->system, of_client(s, new_map("a")));
        propose_entry(s);
        system_send(s->system, of_client(s, new_map("b")));
        fixture_commit(s);
        s->system->options.batch_bytes = 4 * (entry_size(&s->system->open) + 1);
        system_send(s->system, set_map("b", 2));
        assert_true(batch_waits(s->system, s->now_ms + SYSTEM_HOLD_MS - 1));
        if (by_events)
            s->system->options.batch_events = 1;
        else
            s->system->options.batch_bytes--;
        assert_false(batch_waits(s->system, s->now_ms));
    }
}

static void a_follower_holds_no_batch(void **state)
{
    (void)state;
    BARE(s, .hold_clients = 1);
    system_send(s->system, of_client(s, new_map("a")));
    propose_entry(s);
    system_lead(s->system, false);
    fixture_commit(s);
    fixture_turn(s);
    assert_int_equal(system_held_until(s->system), 0);
}

struct importing {
    struct system_import import;
    struct event event; /* Without a type, nothing is imported. */
    int calls, status;
};

static void import_write(struct system_import *import, struct world *w, struct entry_writer *entry)
{
    const struct importing *i = container_of(import, struct importing, import);
    (void)w;
    entry_txn(entry, &(struct txn){.user = STR("recorder")});
    if (i->event.type) entry_event(entry, &i->event);
}

static void import_done(struct system_import *import, int status)
{
    struct importing *i = container_of(import, struct importing, import);
    i->calls++;
    i->status = status;
}

static struct importing import_of(enum event_type type, struct doc *body)
{
    return (struct importing){
        .import = {0, import_write, import_done},
        .event = {.type = type, .kind = kind_node, .name = STR("n"), .body = body}};
}

static void an_import_needs_an_idle_leader_with_space(void **state)
{
    (void)state;
    BARE(s);
    struct importing i = import_of(0, NULL);
    system_send(s->system, new_map("m"));
    assert_int_equal(system_import(s->system, &i.import), E_BUSY);
    propose_entry(s);
    assert_int_equal(system_import(s->system, &i.import), E_BUSY);
    fixture_commit(s);
    system_set_space(s->system, SYSTEM_SPACE_LOW);
    assert_int_equal(system_import(s->system, &i.import), 0);
    assert_false(s->flying);
    assert_int_equal(entry_size(&s->system->open), 0);
    i.import.time_ms = 1;
    assert_int_equal(system_import(s->system, &i.import), E_FULL);
    system_lead(s->system, false);
    assert_int_equal(system_import(s->system, &i.import), E_BUSY);
    assert_int_equal(i.calls, 1);
}

static void an_import_keeps_its_time_unless_that_breaks_the_order(void **state)
{
    (void)state;
    static const struct {
        int64_t clock, own, logged;
    } cases[] = {{9000, 5, 5}, {9000, -5, 0}, {-2000, -9000, 0}, {-2001, -9000, -2001}};
    BARE(s);
    doc_auto struct doc *body = doc_empty();
    struct importing i = import_of(EVENT_ATTRIBUTED, body);
    for (size_t n = 0; n < COUNT_OF(cases); n++) {
        int64_t last_ms = s->world->time_ms;
        s->wall_ms = last_ms + cases[n].clock;
        i.import.time_ms = last_ms + cases[n].own;
        assert_int_equal(system_import(s->system, &i.import), 0);
        assert_int_equal(i.calls, n);
        fixture_commit(s);
        assert_int_equal(s->world->time_ms, last_ms + cases[n].logged);
    }
    assert_int_equal(system_import(s->system, &i.import), 0);
    lose_entry(s, E_TOOBIG);
    reply_to(s, new_map("m"));
    assert_int_equal(i.status, E_TOOBIG);
}

static bool update_is_delta(struct fixture *s, char version)
{
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_configmap, "m");
    c->body = body_of_size(600, version);
    c->client = fixture_doc("{'user':'ann'}");
    assert_int_equal(reply_to(s, c).http, 200);
    return mp_at(proposed_at(s, 3), 0).type == MP_ARRAY;
}

static void chains_of_deltas_end_at_a_loss_an_election_and_a_drop(void **state)
{
    (void)state;
    BARE(s);
    reply_to(s, new_map("m"));
    assert_false(update_is_delta(s, 'a'));
    system_proposed(s->system, E_UNKNOWN); /* Nothing is in flight, so nothing is lost. */
    assert_true(update_is_delta(s, 'b'));
    system_send(s->system, new_map("lost"));
    propose_entry(s);
    lose_entry(s, E_UNKNOWN);
    assert_false(update_is_delta(s, 'c'));
    system_lead(s->system, false);
    system_lead(s->system, true);
    assert_false(update_is_delta(s, 'd'));
    assert_int_equal(mp_at(proposed_at(s, 5), 0).type,
                     MP_MAP); /* The caller is written again too. */
    doc_auto struct doc *body = doc_empty();
    struct importing drop = import_of(EVENT_PAST_DROPPED, body);
    assert_int_equal(system_import(s->system, &drop.import), 0);
    fixture_commit(s);
    assert_false(update_is_delta(s, 'e'));
    assert_true(update_is_delta(s, 'f'));
}

struct counting_placer {
    struct pod_placer placer;
    int asked, http;
};

static void place_if_it_fits(struct pod_placer *p, struct command *c, struct event *e,
                             int64_t time_ms)
{
    (void)time_ms;
    container_of(p, struct counting_placer, placer)->asked++;
    if (strcmp(c->name, "fits") != 0) return;
    e->node = STR("n");
    e->placed_by = STR("scheduler");
}

static void placement_answered(struct pod_placer *p, struct command *c, const struct result *r)
{
    (void)c;
    container_of(p, struct counting_placer, placer)->http = r->http;
}

static void only_the_new_unbound_pod_of_a_client_is_placed_at_once(void **state)
{
    (void)state;
    struct counting_placer p = {.placer = {place_if_it_fits, placement_answered}};
    REVIEWED(s, a);
    s->world->placer = &p.placer;
    struct command *bound = new_pod("bound");
    bound->node = istr_of("n");
    reply_to(s, of_client(s, bound));
    reply_to(s, new_pod("own"));
    reply_to(s, of_client(s, set_status(kind_pod, "own")));
    reply_to(s, of_client(s, new_map("m")));
    assert_int_equal(p.asked, 0);
    reply_to(s, of_client(s, new_pod("large")));
    assert_int_equal(p.http, 0);
    system_send(s->system, of_client(s, new_pod("fits")));
    propose_entry(s);
    lose_entry(s, E_UNKNOWN);
    assert_int_equal(p.http, 504);
    reply_to(s, of_client(s, new_pod("fits")));
    assert_int_equal(p.http, 201);
    register_webhook(s, "validating", "['pods/binding']", "['CREATE']");
    reply_to(s, of_client(s, new_pod("reviewed")));
    assert_int_equal(p.asked, 3);
}

static void a_master_stops_at_a_committed_entry_that_it_cannot_apply(void **state)
{
    (void)state;
    BARE(s);
    int status;
    pid_t child = fork();
    if (!child) {
        signal(SIGABRT, _exit); /* This avoids a core dump, and makes the signal the exit status. */
        system_committed(s->system, ++s->index, STR("damaged"));
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(WEXITSTATUS(status), SIGABRT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commands_share_a_transaction_only_if_their_origin_is_equal),
        cmocka_unit_test(an_entry_has_the_time_of_its_first_event),
        cmocka_unit_test(a_batch_is_full_at_its_size),
        cmocka_unit_test(a_large_batch_does_not_wait_for_clients),
        cmocka_unit_test(a_follower_holds_no_batch),
        cmocka_unit_test(an_import_needs_an_idle_leader_with_space),
        cmocka_unit_test(an_import_keeps_its_time_unless_that_breaks_the_order),
        cmocka_unit_test(chains_of_deltas_end_at_a_loss_an_election_and_a_drop),
        cmocka_unit_test(only_the_new_unbound_pod_of_a_client_is_placed_at_once),
        cmocka_unit_test(a_master_stops_at_a_committed_entry_that_it_cannot_apply),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

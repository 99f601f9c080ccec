/* Answers to commands: they describe the command's own event, whatever else is in its entry. */
#include "actors/fixture.h"

struct answer {
    bool done, removed;
    int http;
    uint64_t revision;
    struct uid uid; /* of the object that came with it */
};

static void answer_note(struct command *c, const struct result *r)
{
    struct answer *a = c->data;
    a->done = true;
    a->removed = r->removed;
    a->http = r->http;
    a->revision = r->revision;
    memset(&a->uid, 0, sizeof a->uid);
    if (r->object) a->uid = r->object->id->uid;
}

static void ask(struct fixture *s, struct command *c, struct answer *a)
{
    memset(a, 0, sizeof *a);
    c->done = answer_note;
    c->data = a;
    system_send(s->system, c);
}

static void until(struct fixture *s, const struct answer *a)
{
    for (int i = 0; i < 100 && !a->done; i++) fixture_turn(s);
    assert_true(a->done);
}

static struct command *make(const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'data':{}}", name);
    return fixture_command(COMMAND_CREATE, kind_configmap, text);
}

static const struct request_id mine = {.bytes = {7, 7, 7}};

static void a_removal_is_answered_with_its_own_revision(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{}}");
    struct uid uid = fixture_get(s, kind_configmap, "m")->id->uid;
    uint64_t before = s->world->revision;
    struct answer removed, other;
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_configmap, "m");
    c->request = mine;
    ask(s, c, &removed);
    ask(s, make("n"), &other); /* goes into the same entry */
    until(s, &removed);
    assert_int_equal(s->world->revision, before + 2);
    assert_true(removed.removed);
    assert_int_equal(removed.revision, before + 1);
    assert_true(uid_equal(&removed.uid, &uid));
    assert_int_equal(other.revision, before + 2);
    fixture_close(s);
}

static void a_repeated_delete_does_not_answer_with_a_later_object(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    static const struct uid none;
    struct answer first, again;
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{}}");
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_configmap, "m");
    c->request = mine;
    ask(s, c, &first);
    until(s, &first);
    fixture_create(s, kind_configmap,
                   "{'metadata':{'name':'m'},'data':{}}"); /* of another client */
    c = fixture_command_on(COMMAND_DELETE, kind_configmap, "m");
    c->request = mine;
    ask(s, c, &again);
    until(s, &again);
    assert_true(again.removed);
    assert_int_equal(again.revision, first.revision);
    assert_true(uid_equal(&again.uid, &none));
    assert_non_null(fixture_get(s, kind_configmap, "m"));
    fixture_close(s);
}

/* Sets the clock back while an entry is in flight, and returns the time of the next one. */
static int64_t time_after_step(int64_t back_ms, int64_t *before_ms)
{
    struct fixture *s = fixture_open(&controller_times_default);
    struct answer first, second;
    s->slow = true;
    fixture_advance(s, 60 * 1000);
    ask(s, make("a"), &first);
    fixture_turn(s);
    assert_true(s->flying);
    *before_ms = s->wall_ms;
    s->wall_ms -= back_ms;
    ask(s, make("b"), &second);
    fixture_commit(s);
    assert_int_equal(s->world->time_ms, *before_ms);
    s->slow = false;
    until(s, &second);
    int64_t time_ms = s->world->time_ms;
    fixture_close(s);
    return time_ms;
}

static void a_small_step_of_the_clock_keeps_the_logs_order(void **state)
{
    (void)state;
    int64_t before_ms, time_ms = time_after_step(1000, &before_ms);
    assert_int_equal(time_ms, before_ms);
}

/* Else one entry from the future would hold the time of all later ones. */
static void the_log_follows_a_clock_that_is_set_right(void **state)
{
    (void)state;
    int64_t before_ms, time_ms = time_after_step(3600 * 1000, &before_ms);
    assert_in_range(before_ms - time_ms, 3590 * 1000, 3600 * 1000);
}

/* The revision at which the caller of the proposed entry is written; 0: it has none. */
static int note_caller(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    (void)head, (void)revision, (void)e;
    if (txn->caller.revision) *(struct caller *)ctx = txn->caller;
    return 0;
}

static struct caller propose_by(struct fixture *s, const char *name, struct doc *client,
                                struct answer *a)
{
    struct caller caller = {0};
    struct command *c = make(name);
    c->client = doc_ref(client);
    ask(s, c, a);
    fixture_turn(s);
    assert_true(s->flying);
    entry_read((struct str){s->proposed.data, s->proposed.len}, note_caller, &caller, NULL);
    assert_int_not_equal(caller.revision, 0);
    return caller;
}

/* Else later entries would refer to one that the log does not have. */
static void a_caller_in_a_lost_entry_is_written_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    struct doc *client = fixture_doc("{'user':'ann'}");
    struct answer a;
    fixture_advance(s, 1000);
    s->slow = true;
    uint64_t next = s->world->revision + 1;
    struct caller caller = propose_by(s, "a", client, &a);
    assert_int_equal(caller.revision, next);
    s->flying = false;
    system_proposed(s->system, E_UNKNOWN); /* lost */
    ask(s, make("other"), &a);             /* by no client; takes the revision */
    fixture_turn(s);
    fixture_commit(s);
    caller = propose_by(s, "b", client, &a);
    assert_int_equal(caller.revision, ++next);
    assert_int_equal(caller.doc.type, MP_MAP);
    fixture_commit(s);
    caller = propose_by(s, "c", client, &a);
    assert_int_equal(caller.revision, next); /* written there */
    assert_int_equal(caller.doc.type, MP_END);
    fixture_commit(s);
    doc_unref(client);
    fixture_close(s);
}

/* Several commands get an entry each when they are sent again. One alone would fail for ever. */
static void what_is_too_large_for_the_log_is_not_to_be_tried_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct answer a, b;
    s->slow = true;
    for (int alone = 0; alone < 2; alone++) {
        ask(s, make("a"), &a);
        if (!alone) ask(s, make("b"), &b);
        fixture_turn(s);
        assert_true(s->flying);
        s->flying = false;
        system_proposed(s->system, E_TOOBIG);
        assert_int_equal(a.http, alone ? 413 : 503);
    }
    fixture_close(s);
}

static void a_name_that_is_too_long_belongs_to_nothing(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    char name[600] = "";
    memset(name, 'a', sizeof name - 1);
    for (int dry = 0; dry < 2; dry++) {
        struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
        c->dry_run = dry;
        assert_int_equal(fixture_send(s, c).http, 404);
    }
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removal_is_answered_with_its_own_revision),
        cmocka_unit_test(a_repeated_delete_does_not_answer_with_a_later_object),
        cmocka_unit_test(a_small_step_of_the_clock_keeps_the_logs_order),
        cmocka_unit_test(a_caller_in_a_lost_entry_is_written_again),
        cmocka_unit_test(the_log_follows_a_clock_that_is_set_right),
        cmocka_unit_test(what_is_too_large_for_the_log_is_not_to_be_tried_again),
        cmocka_unit_test(a_name_that_is_too_long_belongs_to_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

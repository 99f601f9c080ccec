/* Requests of clients that webhooks have to see: set aside, changed, refused, or forgotten by whoever was asked. */
#include "actors/review_fixture.h"

static void without_webhooks_nobody_is_asked(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    send_as_client(s, new_map("m"), &o);
    assert_int_equal(o.http, 201);
    register_webhook(s, "validating", "['pods']", "['*']");
    send_as_client(s, new_map("n"), &o);
    assert_int_equal(o.http, 201);
    assert_int_equal(a.total, 0);
    fixture_close(s);
}

static void an_allowed_object_is_stored_as_it_was_shown(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o, another;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['services']", "['CREATE']");
    send_as_client(s,
                   fixture_command(COMMAND_CREATE, kind_service,
                                   "{'metadata':{'name':'web'},'spec':{'ports':[{'port':80}]}}"),
                   &o);
    assert_false(o.done);
    assert_int_equal(system_load(s->system).reviews, 1);
    assert_false(fixture_has(s, kind_service, "web"));
    struct str shown = mp_str(doc_path(a.held[0]->next->body, "spec.clusterIP"));
    assert_true(shown.n > 0); /* it checks the finished object */
    mem_auto char *ip = mem_strndup(shown.p, shown.n);
    send_as_client(s, new_map("other"),
                   &another); /* moves the revision, from which an address is chosen */
    allow(s, &a);
    fixture_advance(s, 20);
    assert_int_equal(o.http, 201);
    assert_true(mp_is(doc_path(fixture_get(s, kind_service, "web")->body, "spec.clusterIP"), ip));
    assert_int_equal(system_load(s->system).reviews, 0);
    fixture_close(s);
}

static void a_refusal_reaches_the_client_with_its_notes(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['*']", "['*']");
    uint64_t before = s->world->revision;
    send_as_client(s, new_map("m"), &o);
    struct review *r = take(&a);
    result_refuse(&r->result, 403, "Forbidden", "admission webhook denied it");
    r->notes = fixture_doc("{'warnings':['w'],'annotations':{}}");
    system_reviewed(s->system, r);
    fixture_assert_refused(o, 403, "Forbidden", "admission webhook denied it");
    assert_int_equal(s->world->revision, before); /* nothing is in the log */
    fixture_close(s);
}

static void a_changed_object_is_checked_after_that(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "mutating", "['configmaps']", "['CREATE']");
    register_webhook(s, "validating", "['configmaps']", "['CREATE']");
    send_as_client(s, new_map("m"), &o);
    struct review *r = take(&a);
    assert_int_equal(r->phase, REVIEW_MUTATE);
    assert_int_equal(r->configuration_count, 1);
    r->changed = true;
    r->body = fixture_doc("{'metadata':{'labels':{'by':'webhook'}},'data':{'a':'2'}}");
    system_reviewed(s->system, r);
    assert_int_equal(a.held[0]->phase, REVIEW_VALIDATE);
    assert_true(mp_is(doc_path(a.held[0]->next->body, "data.a"), "2"));
    allow(s, &a);
    fixture_advance(s, 20);
    assert_int_equal(o.http, 201);
    assert_true(mp_is(doc_path(fixture_get(s, kind_configmap, "m")->body, "metadata.labels.by"),
                      "webhook"));
    fixture_close(s);
}

static void without_an_answer_the_client_gets_a_timeout(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['*']", "['*']");
    send_as_client(s, new_map("m"), &o);
    fixture_advance(s, 59000);
    assert_false(o.done);
    fixture_advance(s, 2000);
    fixture_assert_refused(o, 504, "Timeout", "request did not complete within requested timeout");
    allow(s, &a); /* too late */
    fixture_advance(s, 20);
    assert_false(fixture_has(s, kind_configmap, "m"));
    assert_int_equal(system_load(s->system).reviews, 0);
    fixture_close(s);
}

/* Another client, whose admission is complete. */
static struct outcome send_admitted(struct fixture *s, struct command *c)
{
    c->admitted = REVIEW_BOTH;
    return fixture_send(s, c);
}

static struct command *relabel(const char *value)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'m','labels':{'l':'%s'}},'data':{'a':'1'}}", value);
    return fixture_command(COMMAND_UPDATE, kind_configmap, text);
}

static void what_changed_meanwhile_is_shown_again(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o, other;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{'a':'1'}}");
    register_webhook(s, "validating", "['configmaps']", "['UPDATE']");
    send_as_client(s, relabel("one"), &o);
    other = send_admitted(s, relabel("two"));
    assert_int_equal(other.http, 200);
    allow(s, &a);
    assert_false(o.done);
    assert_int_equal(a.count, 1);
    assert_int_equal(a.held[0]->old->revision, fixture_get(s, kind_configmap, "m")->revision);
    allow(s, &a);
    fixture_advance(s, 20);
    assert_int_equal(o.http, 200);
    assert_int_equal(a.total, 2);
    fixture_close(s);
}

static void the_client_names_the_version_that_it_replaces(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{'a':'1'}}");
    register_webhook(s, "validating", "['configmaps']", "['UPDATE']");
    struct command *c = relabel("one");
    c->revision = fixture_get(s, kind_configmap, "m")->revision;
    send_as_client(s, c, &o);
    assert_int_equal(send_admitted(s, relabel("two")).http, 200);
    allow(s, &a);
    assert_int_equal(o.http, 409);
    assert_int_equal(a.total, 1);
    fixture_close(s);
}

static void another_leader_ends_all_reviews(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['*']", "['*']");
    send_as_client(s, new_map("m"), &o);
    system_lead(s->system, false);
    assert_int_equal(o.http, 503);
    allow(s, &a);
    system_lead(s->system, true);
    fixture_advance(s, 20);
    assert_false(fixture_has(s, kind_configmap, "m"));
    fixture_close(s);
}

static void only_so_many_wait(void **state)
{
    (void)state;
    struct asked a;
    struct outcome first, second, third;
    struct fixture *s = open_with(&a, 2);
    register_webhook(s, "validating", "['configmaps']", "['*']");
    send_as_client(s, new_map("m"), &first);
    send_as_client(s, new_map("n"), &second);
    send_as_client(s, new_map("o"), &third);
    assert_int_equal(third.http, 429);
    allow(s, &a);
    allow(s, &a);
    fixture_advance(s, 20);
    assert_int_equal(first.http, 201);
    assert_int_equal(second.http, 201);
    fixture_close(s);
}

static void large_objects_of_one_kind_leave_room_for_others(void **state)
{
    (void)state;
    enum { LARGE = 512 * 1024, FITTING = 192 };
    struct asked a;
    static struct outcome waiting[FITTING], refused, other;
    struct fixture *s = open_with(&a, 0);
    buf_auto struct buf text = BUF_INIT;
    mp_put_str_head(&text, LARGE);
    memset(buf_reserve(&text, LARGE), 'x', LARGE);
    text.len += LARGE;
    register_webhook(s, "validating", "['configmaps','secrets']", "['*']");
    for (unsigned i = 0; i <= FITTING; i++) {
        struct command *c = new_map("m");
        struct doc *small = c->body;
        c->body = edit_doc(small, "data.a", buf_str(&text));
        doc_unref(small);
        send_as_client(s, c, i < FITTING ? &waiting[i] : &refused);
    }
    assert_int_equal(a.count, FITTING);
    assert_int_equal(refused.http, 429);
    send_as_client(s, fixture_command(COMMAND_CREATE, kind_secret, "{'metadata':{'name':'s'}}"),
                   &other);
    allow(s, &a);
    send_as_client(s, new_map("n"), &refused);
    assert_int_equal(a.count, FITTING + 1);
    while (a.count) allow(s, &a);
    fixture_advance(s, 100);
    assert_int_equal(other.http, 201);
    fixture_close(s);
}

/* Whoever registers a webhook for everything, which never answers, must be able to remove it, and what runs
 * goes on. */
static void a_dead_webhook_for_everything_leaves_ways(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p'},'spec':{'nodeName':'n1','containers':[]}}");
    register_webhook(s, "validating", "['*/*']", "['*']");
    fixture_set_status(s, kind_pod, "p", "{'phase':'Running'}");
    struct command *c = command_new(
        COMMAND_DELETE, kind_by_key(STR("validatingwebhookconfigurations." ADMISSION_GROUP)), NULL,
        STR("w"), istr_of("tester"));
    send_as_client(s, c, &o);
    assert_int_equal(o.http, 200);
    assert_int_equal(a.total, 0);
    fixture_close(s);
}

/* Many commands, objects that change, and answers in any order: each client gets one answer. */
static void every_client_gets_one_answer(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    struct outcome o[200];
    register_webhook(s, "mutating", "['configmaps']", "['*']");
    register_webhook(s, "validating", "['configmaps']", "['*']");
    for (unsigned i = 0; i < 200; i++) {
        mem_auto char *name = mem_printf("m%u", (unsigned)(fixture_random64(s) % 5));
        struct command *c = fixture_random64(s) % 3
                                ? new_map(name)
                                : fixture_command_on(COMMAND_DELETE, kind_configmap, name);
        send_as_client(s, c, &o[i]);
        while (a.count > 8 || (a.count && fixture_random64(s) % 2)) {
            unsigned pick = (unsigned)(fixture_random64(s) % a.count);
            struct review *r = a.held[pick];
            a.held[pick] = a.held[--a.count];
            if (fixture_random64(s) % 8 == 0) result_refuse(&r->result, 400, "", "no");
            system_reviewed(s->system, r);
        }
    }
    while (a.count) allow(s, &a);
    fixture_advance(s, 50);
    for (unsigned i = 0; i < 200; i++) assert_true(o[i].done);
    assert_int_equal(system_load(s->system).reviews, 0);
    fixture_close(s);
}

static void services_under_review_get_addresses_of_their_own(void **state)
{
    (void)state;
    enum { SERVICES = 20 };
    struct asked a;
    struct outcome o[SERVICES];
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['services']", "['CREATE']");
    for (unsigned i = 0; i < SERVICES; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'s%u'},'spec':{'ports':[{'port':80}]}}", i);
        send_as_client(s, fixture_command(COMMAND_CREATE, kind_service, text), &o[i]);
    }
    allow_for(s, &a, 100);
    for (unsigned i = 0; i < SERVICES; i++) assert_int_equal(o[i].http, 201);
    assert_int_equal(a.total, SERVICES);
    fixture_close(s);
}

static void the_removal_of_the_last_finalizer_shows_its_object(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m','finalizers':['a/b']}}");
    fixture_delete(s, kind_configmap, "m");
    register_webhook(s, "validating", "['configmaps']", "['UPDATE']");
    send_as_client(s, relabel("one"), &o);
    assert_true(mp_is(doc_path(a.held[0]->next->body, "metadata.labels.l"), "one"));
    allow_for(s, &a, 100);
    assert_true(o.removed);
    fixture_close(s);
}

static void a_master_that_missed_a_rule_gets_its_command_back(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "mutating", "['configmaps']", "['CREATE']");
    struct command *c = new_map("m");
    c->can_restart = true;
    c->requester = fixture_doc("{'user':{'username':'ann'}}");
    struct command *admitted = command_copy(c);
    send_as_client(s, c, &o);
    assert_string_equal(o.reason, REVIEW_REQUIRED);
    admitted->admitted = REVIEW_MUTATE;
    send_as_client(s, admitted, &o);
    assert_int_equal(o.http, 201);
    assert_int_equal(a.total, 0);
    fixture_close(s);
}

/* A master of an earlier build sends only the caller that the log keeps. */
static void a_user_with_shortened_groups_is_not_judged(void **state)
{
    (void)state;
    struct asked a;
    struct outcome o;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['configmaps']", "['CREATE']");
    struct command *c = new_map("m");
    c->client = fixture_doc("{'groups':['a','(3 more)']}");
    send_as_client(s, c, &o);
    assert_int_equal(o.http, 403);
    c = new_map("m");
    c->client = fixture_doc("{'groups':['a','b']}");
    send_as_client(s, c, &o);
    assert_true(mp_list_has(doc_path(a.held[0]->requester, "user.groups"), STR("b")));
    allow_for(s, &a, 50);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_webhooks_nobody_is_asked),
        cmocka_unit_test(an_allowed_object_is_stored_as_it_was_shown),
        cmocka_unit_test(a_refusal_reaches_the_client_with_its_notes),
        cmocka_unit_test(a_changed_object_is_checked_after_that),
        cmocka_unit_test(without_an_answer_the_client_gets_a_timeout),
        cmocka_unit_test(what_changed_meanwhile_is_shown_again),
        cmocka_unit_test(the_client_names_the_version_that_it_replaces),
        cmocka_unit_test(another_leader_ends_all_reviews),
        cmocka_unit_test(only_so_many_wait),
        cmocka_unit_test(large_objects_of_one_kind_leave_room_for_others),
        cmocka_unit_test(a_dead_webhook_for_everything_leaves_ways),
        cmocka_unit_test(every_client_gets_one_answer),
        cmocka_unit_test(services_under_review_get_addresses_of_their_own),
        cmocka_unit_test(the_removal_of_the_last_finalizer_shows_its_object),
        cmocka_unit_test(a_master_that_missed_a_rule_gets_its_command_back),
        cmocka_unit_test(a_user_with_shortened_groups_is_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The steps of a command through admission: what is shown, what is kept, and when it starts over. */
#include "actors/system/bare_system.h"
#include "actors/system/joint.h"

enum { LANE = 32 };

#define UNCHANGED_MAP "{'metadata':{},'data':{'a':'1'}}"

struct counting_watcher {
    struct refusal_watcher watcher;
    int count;
};

static void count_refusal(struct refusal_watcher *w, const struct command *c,
                          const struct result *r)
{
    (void)c, (void)r;
    container_of(w, struct counting_watcher, watcher)->count++;
}

static struct command *as_admitted(struct command *c)
{
    c->admitted = REVIEW_BOTH;
    return c;
}

static struct command *outlasting(struct command *c)
{
    c->outlasts_refusals = true;
    return c;
}

static void a_refusal_neither_misleads_a_controller_nor_reports_an_overload(void **state)
{
    (void)state;
    static const struct {
        int http;
        bool is_denial;
        int for_controllers, reports;
    } cases[] = {{400, true, 400, 1},  {404, false, 403, 1}, {409, false, 403, 1},
                 {429, true, 403, 1},  {502, true, 502, 1},  {503, true, 403, 1},
                 {429, false, 429, 0}, {503, false, 503, 0}, {504, false, 504, 1}};
    struct counting_watcher w = {.watcher.refused = count_refusal};
    REVIEWED(s, a);
    register_webhook(s, "validating", "['configmaps']", "['*']");
    s->world->refusal_watcher = &w.watcher;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        for (int is_own = 0; is_own < 2; is_own++) {
            struct reply r;
            submit(s, is_own ? new_map("m") : of_client(s, new_map("m")), &r);
            a.held[0]->result.http = cases[i].http;
            if (cases[i].is_denial)
                a.held[0]->notes = fixture_doc("{'refusedBy':['w'],'warnings':['x']}");
            w.count = 0;
            system_reviewed(s->system, take(&a));
            assert_int_equal(r.http, is_own ? cases[i].for_controllers : cases[i].http);
            assert_int_equal(r.warnings, cases[i].is_denial);
            assert_int_equal(w.count, is_own ? cases[i].reports : 0);
        }
    }
}

static void assert_retried_after(struct fixture *s, struct asked *a, uint64_t ms, const char *names)
{
    s->now_ms += ms;
    system_turn(s->system, s->now_ms - 1);
    assert_int_equal(a->count, 0);
    fixture_turn(s);
    assert_int_equal(a->count, strlen(names));
    for (unsigned i = 0; i < a->count; i++) assert_int_equal(a->held[i]->name[0], names[i]);
}

static void refused_commands_are_retried_in_the_order_of_their_deadlines(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply r[3];
    register_webhook(s, "validating", "['configmaps']", "['*']");
    submit(s, outlasting(new_map("a")), &r[0]);
    a.held[0]->notes = fixture_doc("{'warnings':['outdated']}");
    refuse_all(s, &a);
    assert_retried_after(s, &a, command_backoff_ms(1), "a");
    submit(s, outlasting(new_map("b")), &r[1]);
    submit(s, outlasting(new_map("c")), &r[2]);
    refuse_all(s, &a);
    system_check(s->system);
    assert_retried_after(s, &a, command_backoff_ms(1), "bc");
    refuse_all(s, &a);
    assert_retried_after(s, &a, command_backoff_ms(1), "a");
    system_lead(s->system, false);
    for (size_t i = 0; i < COUNT_OF(r); i++) assert_int_equal(r[i].http, 503);
    assert_int_equal(r[0].warnings, 0);
    allow(s, &a);
}

static void change_during_six_reviews(struct fixture *s, struct asked *a)
{
    for (unsigned round = 0; round < 6; round++) {
        reply_to(s, as_admitted(set_map("m", 10 + round)));
        mutate_body(s, a, UNCHANGED_MAP);
        assert_int_equal(a->count, round < 5);
    }
    system_check(s->system);
}

static void admission_starts_over_five_times_and_forgets_earlier_mutations(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply r;
    reply_to(s, new_map("m"));
    register_webhook(s, "mutating", "['configmaps']", "['*']");
    submit(s, set_map("m", 2), &r);
    change_during_six_reviews(s, &a);
    assert_int_equal(r.http, 409);
    submit(s, outlasting(set_map("m", 15)), &r);
    for (unsigned refusals = 1; refusals <= 2; refusals++) {
        change_during_six_reviews(s, &a);
        assert_retried_after(s, &a, command_backoff_ms(refusals), "m");
    }
    allow(s, &a);
    assert_int_equal(r.http, 200);
    assert_false(r.is_futile);
}

static void a_mutation_that_undoes_a_write_makes_it_futile(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply r;
    uint64_t revision = reply_to(s, new_map("m")).revision;
    register_webhook(s, "mutating", "['configmaps']", "['*']");
    submit(s, set_map("m", 2), &r);
    assert_json(a.held[0]->next->body, "{'metadata':{},'data':{'a':'2'}}");
    assert_int_equal(a.held[0]->next->revision, revision);
    mutate_body(s, &a, UNCHANGED_MAP);
    assert_true(r.is_futile);
    for (int generates = 0; generates < 2; generates++) {
        struct command *c = new_map("n");
        c->generates_name = generates;
        submit(s, c, &r);
        a.held[0]->name[0] = 'm';
        mutate_body(s, &a, UNCHANGED_MAP);
        assert_int_equal(r.http, 409);
        assert_int_equal(r.is_futile, generates);
    }
    submit(s, new_map("n"), &r);
    a.held[0]->notes = fixture_doc("{'changedBy':['webhook w']}");
    mutate_body(s, &a, UNCHANGED_MAP);
    fixture_settle(s);
    assert_true(mp_list_has(mp_get(entry_caller(buf_str(&s->proposed), r.revision), "changedBy"),
                            STR("webhook w")));
}

static void no_webhook_sees_a_command_that_fails_anyway(void **state)
{
    (void)state;
    for (int mutates = 0; mutates < 2; mutates++) {
        REVIEWED(s, a);
        reply_to(s, new_map("m"));
        register_webhook(s, mutates ? "mutating" : "validating", "['*/*']", "['*']");
        struct command *stale = set_map("m", 2), *homeless = new_map("m");
        stale->revision = 1;
        homeless->ns = istr_of("missing");
        assert_int_equal(reply_to(s, of_client(s, stale)).http, 409);
        assert_int_equal(reply_to(s, homeless).http, 404);
        assert_int_equal(reply_to(s, new_map("m")).http, 409);
        assert_int_equal(reply_to(s, set_map("n", 2)).http, 404);
        assert_int_equal(reply_to(s, with_body(COMMAND_ERASE, kind_configmap, "m",
                                               "{'by':'ann','time':'T','entries':[]}"))
                             .http,
                         200);
        if (!mutates) assert_int_equal(reply_to(s, set_map("m", 1)).http, 200);
        assert_int_equal(a.total, 0);
    }
}

static void each_operation_shows_its_objects_in_both_phases(void **state)
{
    (void)state;
    REVIEWED(s, a);
    register_webhook(s, "mutating", "['*/*']", "['*']");
    register_webhook(s, "validating", "['*/*']", "['*']");
    const struct {
        struct command *command;
        bool has_old, has_next;
        const char *node;
    } steps[] = {
        {new_pod("bound"), false, true, "n"},
        {new_pod("p"), false, true, NULL},
        {set_status(kind_pod, "p"), true, true, NULL},
        {set_status(kind_pod, "p"), true, true, NULL},
        {fixture_command_on(COMMAND_BIND, kind_pod, "p"), false, false, "n"},
        {fixture_command_on(COMMAND_DELETE, kind_pod, "p"), true, false, NULL},
    };
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        struct reply r;
        istr node = steps[i].command->node = steps[i].node ? istr_of(steps[i].node) : NULL;
        submit(s, of_client(s, steps[i].command), &r);
        fixture_turn(s);
        for (unsigned phase = REVIEW_MUTATE; phase <= REVIEW_VALIDATE; phase++) {
            struct review *shown = take(&a);
            assert_int_equal(shown->phase, phase);
            assert_int_equal(shown->old != NULL, steps[i].has_old);
            assert_int_equal(shown->next != NULL, steps[i].has_next);
            if (shown->next) assert_ptr_equal(shown->next->node, node);
            if (shown->next && shown->old)
                assert_true(mp_is(status_path(shown->next->status, "phase"), "Running"));
            system_reviewed(s->system, shown);
        }
        fixture_settle(s);
        assert_in_range(r.http, 200, 201);
    }
}

static void a_command_goes_back_to_the_api_if_the_leader_cannot_review_it(void **state)
{
    (void)state;
    static const struct {
        const char *rule;
        enum command_op op;
        bool has_requester, goes_back;
    } cases[] = {{"validating", COMMAND_UPDATE, true, false},
                 {"validating", COMMAND_UPDATE, false, true},
                 {"validating", COMMAND_BIND, true, true},
                 {"mutating", COMMAND_UPDATE, true, true},
                 {"mutating", COMMAND_DELETE, true, false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        REVIEWED(s, a);
        struct reply r;
        reply_to(s, new_map("m"));
        register_webhook(s, cases[i].rule, "['*/*']", "['*']");
        struct command *c = of_client(s, set_map("m", 2));
        c->op = cases[i].op;
        c->can_restart = true;
        if (cases[i].has_requester) c->requester = doc_empty();
        submit(s, c, &r);
        allow_for(s, &a, 100);
        assert_string_equal(r.reason, cases[i].goes_back ? REVIEW_REQUIRED : "");
    }
}

static void an_invalid_object_is_stored_only_if_a_webhook_repairs_it(void **state)
{
    (void)state;
    REVIEWED(s, a);
    register_webhook(s, "mutating", "['configmaps']", "['*']");
    for (int repairs = 0; repairs < 2; repairs++) {
        struct reply r;
        struct command *c = of_client(s, new_map("m"));
        c->is_unvalidated = true;
        submit(s, c, &r);
        if (repairs) mutate_body(s, &a, UNCHANGED_MAP);
        allow_for(s, &a, 100);
        assert_string_equal(r.reason, repairs ? "" : "Unrepaired");
    }
}

static void quotas_are_checked_after_validation(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply r;
    fixture_create(s, kind_by_key(STR("resourcequotas")),
                   "{'metadata':{'name':'q'},'spec':{'hard':{'configmaps':'0'}}}");
    register_webhook(s, "validating", "['configmaps']", "['*']");
    submit(s, new_map("m"), &r);
    allow(s, &a);
    assert_int_equal(r.http, 403);
}

static void an_object_that_gets_new_defaults_during_its_review_is_validated_again(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply r;
    register_webhook(s, "validating", "['pods']", "['*']");
    submit(s,
           with_body(COMMAND_CREATE, kind_pod, "p",
                     "{'metadata':{},'spec':{'containers':[{'name':'c'}]}}"),
           &r);
    fixture_create(
        s, kind_by_key(STR("limitranges")),
        "{'metadata':{'name':'l'},'spec':{'limits':[{'type':'Container','default':{'cpu':'1'}}]}}");
    allow(s, &a);
    assert_int_equal(a.count, 1);
    doc_auto struct doc *shown = doc_ref(a.held[0]->next->body);
    allow_for(s, &a, 100);
    assert_int_equal(r.http, 201);
    assert_true(doc_equal(fixture_get(s, kind_pod, "p")->body, shown));
}

static void a_write_is_stored_as_it_was_validated_however_long_that_takes(void **state)
{
    (void)state;
    REVIEWED(s, a);
    reply_to(s, new_map("m"));
    register_webhook(s, "validating", "['configmaps']", "['*']");
    for (int creates = 0; creates < 2; creates++) {
        struct command *c = creates ? new_map("n") : set_map("m", 2);
        c->field_manager = "controller";
        system_send(s->system, c);
        doc_auto struct doc *shown = doc_ref(a.held[0]->next->body);
        s->wall_ms += 5000;
        allow_for(s, &a, 100);
        assert_true(doc_equal(fixture_get(s, kind_configmap, creates ? "n" : "m")->body, shown));
    }
}

static void an_admitted_write_waits_for_space_in_the_batch(void **state)
{
    (void)state;
    REVIEWED(s, a, .batch_events = 1);
    struct reply dry;
    register_webhook(s, "validating", "['configmaps']", "['*']");
    system_send(s->system, new_map("a"));
    system_send(s->system, new_map("b"));
    submit(s, as_dry_run(new_map("c")), &dry);
    while (a.count) allow(s, &a);
    assert_int_equal(dry.http, 201);
    assert_int_equal(system_load(s->system).backlog, 1);
}

static void a_full_lane_delays_only_its_own_internal_writes(void **state)
{
    (void)state;
    REVIEWED(s, a, .backlog_max = 2);
    struct reply r[LANE + 3];
    register_webhook(s, "validating", "['*']", "['*']");
    for (unsigned i = 0; i < COUNT_OF(r); i++) submit(s, numbered_map(i), &r[i]);
    assert_int_equal(r[LANE + 2].http, 429);
    struct command *elsewhere = new_map("m");
    elsewhere->ns = istr_of("kube-system");
    system_send(s->system, elsewhere);
    system_send(s->system, of_client(s, new_map("m")));
    system_send(s->system, new_pod("p"));
    assert_int_equal(a.total, LANE + 3);
    allow(s, &a);
    assert_string_equal(a.held[a.count - 1]->name, "m0032");
    system_lead(s->system, false);
    for (unsigned i = 0; i < LANE + 2; i++) assert_int_equal(r[i].http, 503);
    assert_int_equal(a.total, LANE + 4);
    assert_int_equal(s->system->review_lanes.count, 0);
    refuse_all(s, &a);
}

static void submit_jointly(struct fixture *s, struct command *first, struct command *second,
                           struct reply *out)
{
    *out = (struct reply){0};
    system_send_jointly(s->system, (struct command *[]){first, second}, 2, reply_copy, out);
}

static void a_joint_write_fails_if_admission_undoes_or_redirects_a_part(void **state)
{
    (void)state;
    enum { UNDONE, REDIRECTED, REFUSED, DELETED, CHANGED };
    static const int expected[] = {403, 403, 400, 404, 200};
    for (int how = UNDONE; how <= CHANGED; how++) {
        REVIEWED(s, a);
        struct reply r;
        reply_to(s, new_map("m"));
        reply_to(s, new_pod("p"));
        register_webhook(s, "mutating", "['*/*']", "['CREATE','UPDATE']");
        struct command *bind = fixture_command_on(COMMAND_BIND, kind_pod, "p");
        bind->node = istr_of("n");
        submit_jointly(s, set_map("m", 2), bind, &r);
        if (how == REFUSED) a.held[0]->result.http = 400;
        mutate_body(s, &a, how == UNDONE ? UNCHANGED_MAP : "{'metadata':{}}");
        if (how == DELETED) fixture_delete(s, kind_configmap, "m");
        doc_unref(a.held[0]->document);
        a.held[0]->document = fixture_doc(how == REDIRECTED ? "{'target':{'name':'other'}}"
                                                            : "{'target':{'name':'n'}}");
        mutate_body(s, &a, "{}");
        assert_int_equal(system_load(s->system).open_events, how == CHANGED ? 2 : 0);
        fixture_settle(s);
        assert_int_equal(r.http, expected[how]);
        if (how == CHANGED) assert_int_equal(r.revision, s->world->revision);
    }
}

static void a_part_of_a_joint_write_may_change_nothing_and_all_share_one_limit(void **state)
{
    (void)state;
    BARE(s);
    struct reply r;
    reply_to(s, new_map("a"));
    reply_to(s, new_map("b"));
    submit_jointly(s, set_map("a", 1), set_map("b", 1), &r);
    assert_int_equal(r.http, 200);
    struct command *first = fixture_command_on(COMMAND_UPDATE, kind_configmap, "a"),
                   *second = fixture_command_on(COMMAND_UPDATE, kind_configmap, "b");
    first->body = body_of_size((3 << 20) + 1, 'x');
    second->body = doc_ref(first->body);
    submit_jointly(s, first, second, &r);
    assert_int_equal(r.http, 413);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_neither_misleads_a_controller_nor_reports_an_overload),
        cmocka_unit_test(refused_commands_are_retried_in_the_order_of_their_deadlines),
        cmocka_unit_test(admission_starts_over_five_times_and_forgets_earlier_mutations),
        cmocka_unit_test(a_mutation_that_undoes_a_write_makes_it_futile),
        cmocka_unit_test(no_webhook_sees_a_command_that_fails_anyway),
        cmocka_unit_test(each_operation_shows_its_objects_in_both_phases),
        cmocka_unit_test(a_command_goes_back_to_the_api_if_the_leader_cannot_review_it),
        cmocka_unit_test(an_invalid_object_is_stored_only_if_a_webhook_repairs_it),
        cmocka_unit_test(quotas_are_checked_after_validation),
        cmocka_unit_test(an_object_that_gets_new_defaults_during_its_review_is_validated_again),
        cmocka_unit_test(a_write_is_stored_as_it_was_validated_however_long_that_takes),
        cmocka_unit_test(an_admitted_write_waits_for_space_in_the_batch),
        cmocka_unit_test(a_full_lane_delays_only_its_own_internal_writes),
        cmocka_unit_test(a_joint_write_fails_if_admission_undoes_or_redirects_a_part),
        cmocka_unit_test(a_part_of_a_joint_write_may_change_nothing_and_all_share_one_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Commands that are written together or not at all. */
#include "actors/review_fixture.h"
#include "actors/system/joint.h"

static void record_joint(void *ctx, const struct result *r)
{
    int *http = ctx;
    assert_int_equal(*http, 0);
    *http = r->http;
}

static struct fixture *open_with_maps(struct asked *asked)
{
    struct fixture *s = open_with(asked, 0);
    fixture_send(s, new_map("a"));
    fixture_send(s, new_map("b"));
    return s;
}

static struct command *update_of(const char *name, const char *text)
{
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_configmap, name);
    c->body = fixture_doc(text);
    return c;
}

/* Only the update of "b" has a precondition. */
static void send_both(struct fixture *s, int *http)
{
    static const char body[] = "{'metadata':{},'data':{'joint':'1'}}";
    struct command *both[] = {update_of("a", body), update_of("b", body)};
    both[1]->revision = fixture_get(s, kind_configmap, "b")->revision;
    system_send_jointly(s->system, both, 2, record_joint, http);
}

static unsigned count_written(struct fixture *s)
{
    unsigned count = 0;
    for (struct actor *a = world_first(s->world, kind_configmap, NULL); a; a = world_next(a, NULL))
        count += mp_is(doc_path(a->object->body, "data.joint"), "1");
    return count;
}

static void interfere(struct fixture *s, unsigned what)
{
    const char *name = what % 2 ? "a" : "b";
    mem_auto char *body =
        mem_printf("{'metadata':{},'data':{'other':'%u'}}", (unsigned)fixture_random64(s));
    system_send(s->system, what < 8 ? update_of(name, body)
                                    : fixture_command_on(COMMAND_DELETE, kind_configmap, name));
}

static void all_wait_for_an_actor_with_uncommitted_events(void **state)
{
    (void)state;
    for (unsigned is_a = 0; is_a < 2; is_a++) {
        struct asked asked;
        struct fixture *s = open_with_maps(&asked);
        int http = 0;
        interfere(s, is_a);
        send_both(s, &http);
        fixture_turn(s);
        assert_int_equal(count_written(s), 0);
        fixture_turn(s);
        assert_int_equal(count_written(s), is_a ? 2 : 0);
        assert_int_equal(http, is_a ? 200 : 409);
        fixture_close(s);
    }
}

static void an_object_that_changes_after_its_review_is_reviewed_again(void **state)
{
    (void)state;
    struct asked asked;
    struct fixture *s = open_with_maps(&asked);
    register_webhook(s, "validating", "['configmaps']", "['UPDATE']");
    int http = 0;
    send_both(s, &http);
    allow(s, &asked);
    struct review *of_b = take(&asked);
    interfere(s, 1);
    allow_for(s, &asked, 100);
    system_reviewed(s->system, of_b);
    assert_int_equal(asked.count, 1);
    refuse_for(s, &asked, 100);
    assert_int_equal(http, 403);
    assert_int_equal(count_written(s), 0);
    fixture_close(s);
}

static void any_order_of_events_writes_all_or_nothing(void **state)
{
    (void)state;
    unsigned successes = 0;
    for (uint64_t seed = 1; seed <= 25; seed++) {
        struct asked asked;
        struct fixture *s = open_with_maps(&asked);
        register_webhook(s, "validating", "['configmaps']", "['UPDATE']");
        s->seed = seed;
        int http = 0;
        send_both(s, &http);
        for (unsigned step = 0; !http && step <= 1000; step++) {
            unsigned what = (unsigned)(fixture_random64(s) >> 20) % 50;
            if (what < 10)
                interfere(s, what);
            else if (what == 10)
                refuse_all(s, &asked);
            else if (what == 11)
                fixture_fail_over(s);
            else if (what < 30 && asked.count)
                allow(s, &asked);
            else
                fixture_turn(s);
            assert_int_equal(count_written(s), http == 200 ? 2 : 0);
        }
        assert_int_not_equal(http, 0);
        allow_for(s, &asked, 500);
        if (http != 200) assert_int_equal(count_written(s), 0);
        successes += http == 200;
        fixture_close(s);
    }
    assert_in_range(successes, 4, 23);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_wait_for_an_actor_with_uncommitted_events),
        cmocka_unit_test(an_object_that_changes_after_its_review_is_reviewed_again),
        cmocka_unit_test(any_order_of_events_writes_all_or_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

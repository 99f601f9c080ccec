/* Recording erasures: one at a time, and only when all masters can carry them out. */
#include "actors/fixture.h"

static struct command *erasure(const char *name, uint64_t after)
{
    struct command *c = fixture_command_on(COMMAND_ERASE, kind_configmap, name);
    mem_auto char *text = mem_printf("{'by':'carol','time':'T','after':%llu,'entries':[]}",
                                     (unsigned long long)after);
    c->body = fixture_doc(text);
    return c;
}

static void assert_conflict(struct outcome o, const char *words)
{
    assert_int_equal(o.http, 409);
    assert_non_null(strstr(o.message, words));
}

static void an_erasure_leaves_the_object_as_it_is(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{}}");
    uint64_t made = fixture_get(s, kind_configmap, "m")->revision;
    struct digest before = s->world->digest;
    struct outcome o = fixture_send(s, erasure("m", 0));
    assert_int_equal(o.http, 200);
    assert_int_equal(world_last_erasure(s->world), made + 1);
    assert_int_equal(fixture_get(s, kind_configmap, "m")->revision, made);
    assert_true(digest_equal(&before, &s->world->digest));
    o = fixture_send(s, erasure("never-there", made + 1));
    assert_int_equal(o.http, 200);
    assert_int_equal(world_last_erasure(s->world), made + 2);
    fixture_close(s);
}

static void an_outdated_plan_is_refused(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    assert_int_equal(fixture_send(s, erasure("m", 0)).http, 200);
    assert_conflict(fixture_send(s, erasure("m", 0)), "another erasure");
    fixture_close(s);
}

static void note(struct command *c, const struct result *r)
{
    *(int *)c->data = r->http;
}

static void two_at_once_are_refused(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    int answers[2] = {0};
    for (int i = 0; i < 2; i++) {
        struct command *c = erasure(i ? "m" : "n", 0);
        c->done = note;
        c->data = &answers[i];
        system_send(s->system, c);
    }
    for (int i = 0; i < 10; i++) fixture_turn(s);
    assert_int_equal(answers[0], 200);
    assert_int_equal(answers[1], 429);
    fixture_close(s);
}

static void an_older_master_would_not_understand_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    s->world->format = feature_level(FEATURE_JOB_LABELS);
    system_set_supported_level(s->system, feature_level(FEATURE_JOB_LABELS));
    assert_conflict(fixture_send(s, erasure("m", 0)), "upgrade them all");
    system_set_supported_level(s->system, feature_level(FEATURE_ERASURES));
    assert_int_equal(fixture_send(s, erasure("m", 0)).http, 200);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_erasure_leaves_the_object_as_it_is),
        cmocka_unit_test(an_outdated_plan_is_refused),
        cmocka_unit_test(two_at_once_are_refused),
        cmocka_unit_test(an_older_master_would_not_understand_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

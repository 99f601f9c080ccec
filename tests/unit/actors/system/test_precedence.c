/* A request that keeps losing the race for an object makes other clients wait for it. */
#include "actors/system/bare_system.h"

static uint64_t revision_now(struct fixture *s)
{
    return world_get(s->world, kind_configmap, istr_of("default"), STR("m"))->revision;
}

/* Returns an attempt of the request with this number. */
static struct command *attempt(struct fixture *s, unsigned char request, uint64_t revision,
                               uint32_t trying_ms)
{
    static unsigned char count;
    struct command *c = of_client(s, set_map("m", 100 + ++count));
    c->request = (struct request_id){{[0] = request, [15] = count}};
    c->revision = revision;
    c->trying_ms = trying_ms;
    return c;
}

static void lose(struct fixture *s, unsigned char request, uint32_t trying_ms)
{
    assert_int_equal(reply_to(s, attempt(s, request, 1, trying_ms)).http, 409);
}

static void assert_deferred(struct fixture *s, struct command *c, struct reply *r)
{
    submit(s, c, r);
    fixture_turn(s);
    assert_int_equal(s->system->deferred_count, 1);
}

static void others_wait_for_the_request_that_has_tried_longest(void **state)
{
    (void)state;
    BARE(s);
    struct reply other;
    reply_to(s, new_map("m"));
    lose(s, 1, 0);
    assert_int_equal(reply_to(s, attempt(s, 2, revision_now(s), 0)).http, 200);
    lose(s, 3, 500);
    lose(s, 1, 900);
    lose(s, 3, 600);
    assert_deferred(s, attempt(s, 3, revision_now(s), 700), &other);
    assert_int_equal(reply_to(s, attempt(s, 1, revision_now(s), 950)).http, 200);
    fixture_settle(s);
    assert_int_equal(other.http, 409);
    assert_int_equal(reply_to(s, attempt(s, 3, revision_now(s), 800)).http, 200);
    assert_int_equal(reply_to(s, attempt(s, 4, revision_now(s), 0)).http, 200);
}

static void precedence_lapses_and_never_delays_the_cluster_itself(void **state)
{
    (void)state;
    BARE(s);
    struct reply other;
    reply_to(s, new_map("m"));
    lose(s, 1, 50000);
    struct command *own = set_map("m", 2);
    own->revision = revision_now(s);
    assert_int_equal(reply_to(s, own).http, 200);
    assert_deferred(s, attempt(s, 2, revision_now(s), 0), &other);
    s->now_ms += 2000;
    fixture_settle(s);
    assert_int_equal(other.http, 200);
    lose(s, 1, 50000);
    assert_deferred(s, attempt(s, 2, revision_now(s), 0), &other);
    system_lead(s->system, false);
    assert_int_equal(other.http, 503);
}

static void a_deletion_outlasts_changes_during_its_reviews(void **state)
{
    (void)state;
    REVIEWED(s, a);
    struct reply deletion, other;
    reply_to(s, new_map("m"));
    register_webhook(s, "validating", "['configmaps']", "['DELETE']");
    struct command *c = of_client(s, fixture_command_on(COMMAND_DELETE, kind_configmap, "m"));
    c->requester = fixture_doc("{'user':{'username':'ann'}}");
    submit(s, c, &deletion);
    for (unsigned round = 0; round < 10; round++) {
        reply_to(s, set_map("m", 10 + round));
        s->now_ms += 100;
        system_reviewed(s->system, take(&a));
        assert_int_equal(deletion.http, 0);
    }
    assert_deferred(s, attempt(s, 2, revision_now(s), 0), &other);
    allow(s, &a);
    fixture_settle(s);
    assert_int_equal(deletion.http, 200);
    assert_int_equal(other.http, 404);
    reply_to(s, new_map("m"));
    c = of_client(s, fixture_command_on(COMMAND_DELETE, kind_configmap, "m"));
    c->requester = fixture_doc("{'user':{'username':'ann'}}");
    submit(s, c, &deletion);
    for (unsigned round = 0; round < 6; round++) {
        assert_int_equal(deletion.http, 0);
        reply_to(s, set_map("m", 10 + round));
        s->now_ms += 10000;
        system_reviewed(s->system, take(&a));
    }
    assert_int_equal(deletion.http, 429);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_wait_for_the_request_that_has_tried_longest),
        cmocka_unit_test(precedence_lapses_and_never_delays_the_cluster_itself),
        cmocka_unit_test(a_deletion_outlasts_changes_during_its_reviews),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Jobs count each pod once, whatever happens between its end and the count. */
#include "actors/job_fixture.h"

#include <stdlib.h>

static unsigned draw(struct fixture *s, unsigned below)
{
    return (unsigned)(fixture_random64(s) >> 20) % below;
}

/* The entry in flight may be lost or not. */
static void change_leader(struct fixture *s)
{
    if (draw(s, 2)) fixture_commit(s);
    system_lead(s->system, false);
    if (s->flying) {
        s->flying = false;
        system_proposed(s->system, E_NOTLEADER);
    }
    system_lead(s->system, true);
}

/* One pod ends, or is deleted by hand. */
static void disturb(struct fixture *s, int64_t ends[2])
{
    size_t active = fixture_count_pods(s, NULL, true);
    if (!active || draw(s, 4)) return;
    struct object *pod = job_pod(s, draw(s, (unsigned)active));
    struct actor *a = world_actor(s->world, kind_pod, pod->id->ns, object_name(pod));
    bool fails = draw(s, 5) == 0;
    if (a->persisting) return;
    bool deletes = fails && draw(s, 2);
    struct command *c =
        fixture_command_on(deletes ? COMMAND_DELETE : COMMAND_STATUS, kind_pod, pod->id->name);
    if (!deletes) c->status = fixture_doc(fails ? "{'phase':'Failed'}" : "{'phase':'Succeeded'}");
    /* Commit at once: what was lost with a leader did not happen. */
    struct outcome o = fixture_send(s, c);
    assert_int_equal(o.http, 200);
    ends[fails]++;
}

static void no_change_of_the_leader_loses_or_repeats_a_count(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    uint64_t first = given ? strtoull(given, NULL, 10) : 1, last = given ? first : 40;
    for (uint64_t seed = first; seed <= last; seed++) {
        struct fixture *s = fixture_open(NULL);
        s->seed = seed * 7919;
        int64_t ends[2] = {0};
        job_create(s, "j",
                   seed % 2 ? "'completions':12,'parallelism':4,"
                            : "'completionMode':'Indexed','completions':12,'parallelism':4,");
        assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "99").http, 200);
        for (int i = 0; i < 5000 && !*job_condition(s, "Complete"); i++) {
            s->slow = draw(s, 2);
            fixture_advance(s, 10);
            s->slow = false;
            if (draw(s, 3) == 0) change_leader(s);
            disturb(s, ends);
            if (draw(s, 20) == 0) fixture_advance(s, 10000); /* back-off passes */
        }
        if (job_count(s, "succeeded") != 12 || job_count(s, "failed") != ends[1] || ends[0] < 12)
            fail_msg("seed %llu: counts %lld and %lld of %lld and %lld", (unsigned long long)seed,
                     (long long)job_count(s, "succeeded"), (long long)job_count(s, "failed"),
                     (long long)ends[0], (long long)ends[1]);
        job_assert_complete(s);
        fixture_close(s);
    }
}

static void a_deleted_pod_counts_as_failed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j", "'completions':2,'parallelism':2,");
    fixture_run(s, 500);
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    assert_int_equal(fixture_delete(s, kind_pod, name).http, 200);
    fixture_run(s, 1000);
    assert_null(fixture_get(s, kind_pod, name));
    assert_int_equal(job_count(s, "failed"), 1);
    assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    fixture_run(s, 10000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    fixture_close(s);
}

static void a_quota_delays_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_quota, "{'metadata':{'name':'q'},'spec':{'hard':{'pods':'2'}}}");
    fixture_advance(s, 500);
    job_create(s, "j", "'completions':4,'parallelism':4,");
    uint64_t entries = s->entries;
    fixture_advance(s, 5000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    assert_int_equal(job_count(s, "active"), 2);
    assert_in_range(s->entries - entries, 0, 60); /* it does not try all the time */
    for (int i = 0; i < 2; i++) {
        job_end_all(s, 0);
        fixture_advance(s, 5000);
    }
    assert_int_equal(job_count(s, "succeeded"), 4);
    job_assert_complete(s);
    fixture_close(s);
}

static void pods_of_a_lost_node_are_replaced(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    job_create(s, "j", "'completions':2,'parallelism':2,");
    fixture_run(s, 500);
    fixture_create_node(s, "n2");
    assert_int_equal(fixture_delete(s, kind_node, "n1").http, 200);
    fixture_run(s, 65000);
    assert_int_equal(fixture_count_pods(s, "n2", true), 2);
    assert_int_equal(fixture_count_pods(s, NULL, false), 2);
    assert_int_equal(job_count(s, "failed"), 2);
    job_end_all(s, 0);
    fixture_run(s, 500);
    job_assert_complete(s);
    fixture_close(s);
}

/* The cost of a pod's end does not grow with the number of pods that ended before. */
static void a_long_job_costs_as_much_as_its_current_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':6000,'parallelism':600,");
    uint64_t entries = s->entries;
    for (int i = 0; i < 100 && !*job_condition(s, "Complete"); i++) {
        struct actor *next;
        for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = next) {
            next = world_next(a, NULL);
            if (!fixture_pod_active(a->object)) continue;
            struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, a->name);
            c->status = fixture_doc("{'phase':'Succeeded'}");
            system_send(s->system, c);
        }
        fixture_advance(s, 500);
    }
    assert_int_equal(job_count(s, "succeeded"), 6000);
    job_assert_complete(s);
    assert_in_range(s->entries - entries, 10, 400);
    /* They share two bodies: with the finalizer and without. */
    struct doc *body = world_first(s->world, kind_pod, NULL)->object->body;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        assert_ptr_equal(a->object->body, body);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_change_of_the_leader_loses_or_repeats_a_count),
        cmocka_unit_test(a_deleted_pod_counts_as_failed),
        cmocka_unit_test(a_quota_delays_pods),
        cmocka_unit_test(pods_of_a_lost_node_are_replaced),
        cmocka_unit_test(a_long_job_costs_as_much_as_its_current_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The steps of a rollout, as numbers only. */
#include "actors/fixture.h"

#include "actors/controllers/deployment/deployment_internal.h"

static struct object *const exists = (struct object *)1; /* the plan never looks into it */

struct numbers {
    int64_t size, available;
};

/* Two replica sets, which have seen their size; their deployment had `before` replicas. */
static struct rollout two_sets(struct rollout_set sets[2], int64_t before, struct numbers old,
                               struct numbers current)
{
    struct numbers n[] = {old, current};
    for (unsigned i = 0; i < 2; i++)
        sets[i] = (struct rollout_set){.object = exists,
                                       .age = i,
                                       .size = n[i].size,
                                       .wanted = n[i].size,
                                       .pods = n[i].size,
                                       .available = n[i].available,
                                       .scaled_for = before,
                                       .scaled_max = before + 3};
    return (struct rollout){.replicas = before,
                            .surge = 3,
                            .unavailable = 2,
                            .observed = true,
                            .sets = sets,
                            .count = 2};
}

static void assert_plan(struct rollout *r, int64_t old, int64_t current)
{
    rollout_plan(r);
    assert_int_equal(r->sets[0].wanted, old);
    assert_int_equal(r->sets[1].wanted, current);
    for (unsigned i = 0; i < 2; i++)
        assert_true(r->sets[i].resized || r->sets[i].wanted == r->sets[i].size);
}

static void a_new_set_begins_with_the_surge(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 10}, (struct numbers){0, 0});
    sets[1] = (struct rollout_set){.scaled_for = -1, .scaled_max = -1};
    rollout_plan(&r);
    assert_true(r.creates);
    assert_int_equal(sets[0].wanted, 10);
    assert_int_equal(sets[1].wanted, 3);
}

static void old_pods_go_as_far_as_enough_stay_available(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 10}, (struct numbers){3, 0});
    assert_plan(&r, 8, 3);
    r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){3, 0});
    assert_plan(&r, 8, 5);
    r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){5, 0});
    assert_plan(&r, 8, 5); /* nothing moves until new pods are available */
    r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){5, 4});
    assert_plan(&r, 4, 5);
    r = two_sets(sets, 10, (struct numbers){4, 4}, (struct numbers){5, 4});
    assert_plan(&r, 4, 9);
    r = two_sets(sets, 10, (struct numbers){1, 1}, (struct numbers){10, 10});
    assert_plan(&r, 0, 10);
}

/* An old set has deleted pods, and its status does not know yet. */
static void pods_that_are_not_gone_yet_count(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){3, 0});
    sets[0].pods = 10;
    assert_plan(&r, 8, 3);
    sets[0].pods = 9;
    assert_plan(&r, 8, 4);
}

static struct object *object_of(const struct kind *kind, const char *spec, const char *status)
{
    struct ident *id = ident_new(kind, istr_of("default"), STR("x"));
    return object_new(id, fixture_doc(spec), fixture_doc(status));
}

/* A set of ten was told to have eight pods, and its status does not know yet. */
static void a_status_that_lags_is_read_with_care(void **state)
{
    (void)state;
    struct object *deployment = object_of(
        kind_deployment, "{'spec':{'replicas':10,'template':{'metadata':{'name':'new'}}}}", "{}");
    struct object *set = object_of(kind_replicaset, "{'spec':{'replicas':8,'template':{}}}",
                                   "{'replicas':10,'availableReplicas':10,'observedGeneration':1}");
    struct object_list list = {&set, 1};
    for (unsigned generation = 1; generation <= 2; generation++) {
        rollout_auto r = {0};
        set->generation = generation;
        rollout_read(&r, deployment, &list, NULL);
        assert_int_equal(r.count, 2);
        assert_int_equal(r.sets[0].pods, 10);
        assert_int_equal(r.sets[0].available, 8);
        assert_int_equal(r.observed, generation == 1);
    }
    object_unref(deployment);
    object_unref(set);
}

static void nothing_moves_before_the_last_change_was_seen(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 10}, (struct numbers){3, 3});
    r.observed = false;
    assert_plan(&r, 10, 3);
}

/* The old template never worked: its pods must not keep the new one from coming. */
static void unavailable_old_pods_go_first(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 1}, (struct numbers){3, 0});
    assert_plan(&r, 8, 3);
    r = two_sets(sets, 10, (struct numbers){10, 1}, (struct numbers){3, 3});
    assert_plan(&r, 5, 3);
    r = two_sets(sets, 10, (struct numbers){10, 9}, (struct numbers){3, 3});
    assert_plan(&r, 5, 3); /* one that is unavailable, and four more */
}

static void sets_keep_their_share_when_the_deployment_grows(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){5, 0});
    r.replicas = 30;
    assert_plan(&r, 20, 13);
    r = two_sets(sets, 30, (struct numbers){20, 20}, (struct numbers){13, 0});
    r.replicas = 10;
    assert_plan(&r, 8, 5);
    r = two_sets(sets, 10, (struct numbers){8, 8}, (struct numbers){5, 0});
    r.replicas = 0;
    assert_plan(&r, 0, 0);
}

static void rounding_goes_to_the_largest_set(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){7, 7}, (struct numbers){6, 0});
    r.replicas = 11; /* one more: both have a share of a half */
    assert_plan(&r, 8, 6);
    r = two_sets(sets, 10, (struct numbers){6, 6}, (struct numbers){7, 0});
    r.replicas = 11;
    assert_plan(&r, 6, 8);
}

static void a_single_set_gets_all_replicas_even_when_paused(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 10}, (struct numbers){0, 0});
    sets[1] = (struct rollout_set){.scaled_for = -1, .scaled_max = -1};
    r.paused = true;
    assert_plan(&r, 10, 0);
    assert_false(r.creates);
    r.replicas = 4;
    assert_plan(&r, 4, 0);
    assert_false(r.creates);
}

static void recreate_waits_for_all_old_pods(void **state)
{
    (void)state;
    struct rollout_set sets[2];
    struct rollout r = two_sets(sets, 10, (struct numbers){10, 10}, (struct numbers){0, 0});
    r.recreate = true;
    r.surge = r.unavailable = 0;
    assert_plan(&r, 0, 0);
    r = two_sets(sets, 10, (struct numbers){0, 0}, (struct numbers){0, 0});
    r.recreate = r.old_pods = true;
    assert_plan(&r, 0, 0);
    r.old_pods = false;
    assert_plan(&r, 0, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_set_begins_with_the_surge),
        cmocka_unit_test(old_pods_go_as_far_as_enough_stay_available),
        cmocka_unit_test(pods_that_are_not_gone_yet_count),
        cmocka_unit_test(a_status_that_lags_is_read_with_care),
        cmocka_unit_test(nothing_moves_before_the_last_change_was_seen),
        cmocka_unit_test(unavailable_old_pods_go_first),
        cmocka_unit_test(sets_keep_their_share_when_the_deployment_grows),
        cmocka_unit_test(rounding_goes_to_the_largest_set),
        cmocka_unit_test(a_single_set_gets_all_replicas_even_when_paused),
        cmocka_unit_test(recreate_waits_for_all_old_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The collector of finished pods. */
#include "actors/fixture.h"

#include "base/intern.h"
#include "proto/settings/setting.h"

#include <inttypes.h>

static const char succeeded[] = "{'phase':'Succeeded'}";

static struct live_settings settings;

static void set_threshold(uint32_t threshold)
{
    settings.of[SETTING_TERMINATED_POD_GC_THRESHOLD] = istr_printf("%" PRIu32, threshold);
}

static struct fixture *open_with_threshold(uint32_t threshold)
{
    set_threshold(threshold);
    return fixture_open_as(NULL, &(struct system_options){.settings = &settings});
}

static void add_pod(struct fixture *s, const char *name, const char *status)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'}}", name);
    fixture_create(s, kind_pod, text);
    fixture_set_status(s, kind_pod, name, status);
}

static void next_pass(struct fixture *s)
{
    s->now_ms += 20020;
    s->wall_ms += 20020;
    fixture_settle(s);
}

static void assert_left(struct fixture *s, const char *expected)
{
    buf_auto struct buf names = BUF_INIT;
    next_pass(s);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        buf_puts(&names, a->name);
    assert_string_equal(names.data, expected);
}

static void evicted_pods_go_first_and_then_the_oldest(void **state)
{
    (void)state;
    struct fixture *s = open_with_threshold(4);
    add_pod(s, "r", "{'phase':'Running'}");
    add_pod(s, "c", succeeded);
    add_pod(s, "b", "{'phase':'Failed'}");
    next_pass(s);
    add_pod(s, "a", succeeded);
    add_pod(s, "e", "{'phase':'Failed','reason':'Evicted'}");
    assert_left(s, "abcer");
    add_pod(s, "x", succeeded);
    assert_left(s, "abcrx");
    add_pod(s, "y", succeeded);
    assert_left(s, "acrxy");
    fixture_fail_over(s);
    add_pod(s, "z", succeeded);
    assert_left(s, "arxyz");
    fixture_close(s);
}

static void no_pod_is_deleted_in_place_of_one_with_a_finalizer(void **state)
{
    (void)state;
    struct fixture *s = open_with_threshold(2);
    s->has_short_turns = true;
    add_pod(s, "a", succeeded);
    fixture_edit(s, kind_pod, "a", "metadata.finalizers", "['a.b/c']");
    for (char name[] = "b"; *name <= 'h'; ++*name) add_pod(s, name, succeeded);
    assert_left(s, "agh");
    assert_true(fixture_get(s, kind_pod, "a")->deleted_s);
    uint64_t revision = s->world->revision;
    fixture_fail_over(s);
    assert_left(s, "agh");
    assert_int_equal(s->world->revision, revision);
    fixture_close(s);
}

static uint64_t cost_of_one_more(uint32_t threshold)
{
    enum { REPEATS = 10 };
    struct fixture *s = open_with_threshold(threshold);
    uint64_t before = 0;
    s->longest_turn = 0;
    for (uint32_t i = 0; i <= 2 * threshold + REPEATS; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        add_pod(s, name, succeeded);
        if (i >= 2 * threshold) next_pass(s);
        if (i == 2 * threshold) before = work_done();
    }
    uint64_t cost = (work_done() - before) / REPEATS;
    assert_int_equal(world_count(s->world, kind_pod), threshold);
    assert_in_range(s->longest_turn, 0, 20 * WORK_PER_MS);
    fixture_free(s);
    return cost;
}

static void a_pass_does_not_read_the_pods_that_stay(void **state)
{
    (void)state;
    uint64_t small = cost_of_one_more(500), large = cost_of_one_more(5000);
    print_message("one more finished pod: %" PRIu64 " at 500, %" PRIu64 " at 5000\n", small, large);
    assert_in_range(large, 0, small * 3 / 2);
}

static void the_threshold_changes_while_the_controller_runs(void **state)
{
    (void)state;
    struct fixture *s = open_with_threshold(0);
    add_pod(s, "a", succeeded);
    add_pod(s, "b", succeeded);
    assert_left(s, "ab");
    set_threshold(1);
    assert_left(s, "b");
    set_threshold(0);
    add_pod(s, "c", succeeded);
    assert_left(s, "bc");
    fixture_close(s);
}

static void add_kept_pod(struct fixture *s, const char *name, const char *node)
{
    struct command *c = fixture_command_on(COMMAND_CREATE, kind_pod, name);
    c->body = fixture_doc("{'metadata':{'finalizers':['a.b/c']}}");
    c->node = node ? istr_of(node) : NULL;
    assert_int_equal(fixture_send(s, c).http, 201);
}

static bool has_phase(struct fixture *s, const char *name, const char *phase)
{
    return mp_is(status_path(fixture_get(s, kind_pod, name)->status, "phase"), phase);
}

static void a_pod_that_is_deleted_before_it_has_a_node_fails(void **state)
{
    (void)state;
    for (int fails_over = 0; fails_over < 2; fails_over++) {
        struct fixture *s = open_with_threshold(0);
        add_kept_pod(s, "deleted", NULL);
        add_kept_pod(s, "waiting", NULL);
        add_kept_pod(s, "done", NULL);
        fixture_set_status(s, kind_pod, "done", succeeded);
        fixture_delete(s, kind_pod, "deleted");
        fixture_delete(s, kind_pod, "done");
        fixture_settle(s);
        assert_true(has_phase(s, "deleted", "Pending"));
        if (fails_over) fixture_fail_over(s);
        next_pass(s);
        assert_true(has_phase(s, "deleted", "Failed"));
        assert_true(has_phase(s, "waiting", "Pending"));
        assert_true(has_phase(s, "done", "Succeeded"));
        fixture_close(s);
    }
}

static void a_pod_fails_if_its_node_is_gone_or_out_of_service(void **state)
{
    (void)state;
    struct fixture *s = open_with_threshold(0);
    fixture_create(s, kind_node,
                   "{'metadata':{'name':'off'},'spec':{'taints':[{'key':"
                   "'node.kubernetes.io/out-of-service','effect':'NoExecute'}]}}");
    add_kept_pod(s, "a", "gone");
    add_kept_pod(s, "b", "off");
    fixture_advance(s, controller_times_default.gone_node_ms + 5000);
    assert_true(has_phase(s, "a", "Failed"));
    assert_true(has_phase(s, "b", "Failed"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_threshold_changes_while_the_controller_runs),
        cmocka_unit_test(evicted_pods_go_first_and_then_the_oldest),
        cmocka_unit_test(no_pod_is_deleted_in_place_of_one_with_a_finalizer),
        cmocka_unit_test(a_pass_does_not_read_the_pods_that_stay),
        cmocka_unit_test(a_pod_that_is_deleted_before_it_has_a_node_fails),
        cmocka_unit_test(a_pod_fails_if_its_node_is_gone_or_out_of_service),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

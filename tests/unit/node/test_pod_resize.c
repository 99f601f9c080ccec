/* In-place resize on a node: the allocation, the steps of the pod worker, and the status. */
#include "node/pod/pod_status.h"
#include "pod_worker_fixture.h"

#define SPEC(cpu, memory, policy)                                                                  \
    "{\"containers\":[{\"name\":\"a\",\"resources\":{\"limits\":{\"memory\":\"" memory "\"},"      \
    "\"requests\":{\"cpu\":\"" cpu "\"}},\"resizePolicy\":[{\"resourceName\":\"memory\","          \
    "\"restartPolicy\":\"" policy "\"}]}]}"

static struct mp parsed(const char *json, struct buf *out)
{
    buf_clear(out);
    assert_int_equal(json_parse(json, strlen(json), out, NULL), 0);
    return mp_read_buf(out);
}

static void run(struct fixture *f, const char *spec)
{
    fixture_open(f, spec);
    set_up_sandbox(f);
    start_container(f, 0);
    expect_step(f, STEP_NONE);
}

static void allocate(struct fixture *f, const char *spec)
{
    pod_worker_update(&f->w, parsed(spec, &f->spec));
}

static void step_succeeds(struct fixture *f)
{
    f->w.containers[0].sizes.actual = f->w.containers[0].sizes.allocated;
    pod_worker_resized(&f->w, &f->w.sizes.allocated, NULL, f->now);
}

/* The masters still hold both conditions of an earlier resize. */
static bool status_has(struct fixture *f, const char *part)
{
    buf_auto struct buf body = BUF_INIT, told = BUF_INIT, status = BUF_INIT, json = BUF_INIT;
    struct pod_info info = {.worker = &f->w, .host_ip = "192.0.2.1", .runtime = "containerd"};
    record_write(&body, RECORD(FIELD_VALUE("spec", &f->spec)));
    parsed("{\"conditions\":[{\"type\":\"PodResizePending\"},{\"type\":\"PodResizeInProgress\"}]}",
           &told);
    pod_status_put(&info, mp_read_buf(&body), mp_read_buf(&told), 7, &status);
    json_write(mp_read_buf(&status), &json);
    return strstr(json.data, part) != NULL;
}

static void a_resize_is_in_progress_until_its_step_succeeds(void **state)
{
    (void)state;
    struct fixture f;
    run(&f, SPEC("100m", "64Mi", "NotRequired"));
    allocate(&f, SPEC("200m", "32Mi", "NotRequired"));
    expect_step(&f, STEP_RESIZE);
    pod_worker_resized(&f.w, &f.w.sizes.allocated, "in use", f.now);
    assert_true(status_has(&f, "\"message\":\"in use\",\"reason\":\"Error\""));
    assert_true(status_has(&f, "\"allocatedResources\":{\"cpu\":\"200m\"}"));
    assert_true(status_has(
        &f, "\"resources\":{\"limits\":{\"memory\":\"64Mi\"},\"requests\":{\"cpu\":\"100m\"}}"));
    f.now = expect_step(&f, STEP_NONE).wake_ms;
    expect_step(&f, STEP_RESIZE);
    step_succeeds(&f);
    assert_true(status_has(
        &f, "\"resources\":{\"limits\":{\"memory\":\"32Mi\"},\"requests\":{\"cpu\":\"200m\"}}"));
    assert_false(status_has(&f, "PodResize"));
    expect_step(&f, STEP_NONE);
    fixture_close(&f);
}

static void the_totals_of_the_pod_follow_a_resize(void **state)
{
    (void)state;
    struct fixture f;
    run(&f, SPEC("100m", "64Mi", "NotRequired"));
    allocate(&f, SPEC("200m", "32Mi", "NotRequired"));
    expect_step(&f, STEP_RESIZE);
    assert_true(status_has(&f, "{\"allocatedResources\":{\"cpu\":\"200m\"},\"conditions\""));
    assert_true(status_has(&f, "\"64Mi\"},\"requests\":{\"cpu\":\"100m\"}},\"startTime\""));
    step_succeeds(&f);
    assert_true(status_has(&f, "\"32Mi\"},\"requests\":{\"cpu\":\"200m\"}},\"startTime\""));
    fixture_close(&f);
}

static void a_resize_during_the_step_causes_another_step(void **state)
{
    (void)state;
    struct fixture f;
    run(&f, SPEC("100m", "64Mi", "NotRequired"));
    allocate(&f, SPEC("200m", "64Mi", "NotRequired"));
    expect_step(&f, STEP_RESIZE);
    allocate(&f, SPEC("100m", "64Mi", "NotRequired"));
    pod_worker_resized(&f.w, &f.w.sizes.allocated, NULL, f.now);
    expect_step(&f, STEP_RESIZE);
    fixture_close(&f);
}

static void only_the_resource_with_the_policy_restarts_the_container(void **state)
{
    (void)state;
    struct fixture f;
    run(&f, SPEC("100m", "64Mi", "RestartContainer"));
    allocate(&f, SPEC("200m", "64Mi", "RestartContainer"));
    expect_step(&f, STEP_RESIZE);
    step_succeeds(&f);
    for (unsigned restarts = 1; restarts <= 2; restarts++) { /* Neither restart backs off. */
        allocate(&f, restarts == 1 ? SPEC("200m", "1Gi", "RestartContainer")
                                   : SPEC("200m", "2Gi", "RestartContainer"));
        expect_stop(&f, 1);
        stopped(&f, 0);
        expect_step(&f, STEP_RESIZE);
        pod_worker_resized(&f.w, &f.w.sizes.allocated, NULL, f.now);
        start_container(&f, 0);
        expect_step(&f, STEP_NONE);
        assert_int_equal(f.w.containers[0].restarts, restarts);
    }
    fixture_close(&f);
}

static void a_container_that_was_starting_is_resized_afterwards(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, SPEC("100m", "64Mi", "RestartContainer"));
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    allocate(&f, SPEC("100m", "1Gi", "RestartContainer"));
    pod_worker_started(&f.w, 0, "id", "image", 1, f.now);
    expect_stop(&f, 1);
    fixture_close(&f);
}

static void a_resize_waits_if_the_node_has_no_room(void **state)
{
    (void)state;
    static const struct {
        const char *desired, *reason;
        int64_t used;
    } cases[] = {
        {SPEC("600m", "1Mi", ""), NULL, 900},          {SPEC("601m", "1Mi", ""), "Deferred", 900},
        {SPEC("1001m", "1Mi", ""), "Infeasible", 500}, {SPEC("400m", "1Mi", ""), NULL, 5000},
        {SPEC("700m", "2Gi", ""), "Infeasible", 900},
    };
    buf_auto struct buf allocated = BUF_INIT, desired = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct resize_pending pending = {0};
        const struct resize_request request = {parsed(SPEC("500m", "1Mi", ""), &allocated),
                                               parsed(cases[i].desired, &desired),
                                               allocation_of_node(STR("1"), STR("1Gi")),
                                               {{cases[i].used, 1000 << 20}}};
        assert_int_equal(allocation_admits(&request, 7, &pending), !cases[i].reason);
        if (cases[i].reason) assert_string_equal(pending.reason, cases[i].reason);
    }
}

static void deferred_resizes_go_by_priority_class_and_age(void **state)
{
    (void)state;
#define WITH(priority, limit)                                                                      \
    "{\"priority\":" priority ",\"containers\":[{\"resources\":{\"requests\":{\"cpu\":\"1\","      \
    "\"memory\":\"1Mi\"},\"limits\":{\"cpu\":\"" limit "\",\"memory\":\"1Mi\"}}}]}"
    static const struct {
        const char *spec;
        uint64_t since_ms;
    } order[] = {
        {WITH("1", "2"), 4}, {WITH("0", "1"), 3}, {WITH("0", "2"), 1}, {WITH("0", "2"), 2}};
    buf_auto struct buf first = BUF_INIT, second = BUF_INIT;
    for (size_t i = 1; i < COUNT_OF(order); i++) {
        struct mp a = parsed(order[i - 1].spec, &first), b = parsed(order[i].spec, &second);
        assert_true(resize_compare_deferred(a, order[i - 1].since_ms, b, order[i].since_ms) < 0);
        assert_true(resize_compare_deferred(b, order[i].since_ms, a, order[i - 1].since_ms) > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_resize_is_in_progress_until_its_step_succeeds),
        cmocka_unit_test(the_totals_of_the_pod_follow_a_resize),
        cmocka_unit_test(a_resize_during_the_step_causes_another_step),
        cmocka_unit_test(only_the_resource_with_the_policy_restarts_the_container),
        cmocka_unit_test(a_container_that_was_starting_is_resized_afterwards),
        cmocka_unit_test(a_resize_waits_if_the_node_has_no_room),
        cmocka_unit_test(deferred_resizes_go_by_priority_class_and_age),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Tests of the status that a node reports of a pod. */
#include "node/pod_worker_fixture.h"

#include "node/pod/pod_status.h"

static void containers_of_a_pod_that_initializes_wait_for_that(void **state)
{
    (void)state;
    struct fixture f;
    struct buf buf_auto out = BUF_INIT;
    mem_auto char *spec = mem_printf(TWO_INIT_CONTAINERS, "Always");
    fixture_open(&f, spec);
    struct pod_info info = {.worker = &f.w, .host_ip = "10.0.0.1", .runtime = "containerd"};
    pod_status_put(&info, (struct mp){0}, (struct mp){0}, 7, &out);
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    for (size_t i = 0; i < 2; i++) {
        struct mp first = mp_at(mp_get(mp_read(out.data, out.len), lists[i]), 0);
        assert_true(mp_is(mp_path(first, "state.waiting.reason"), "PodInitializing"));
    }
    fixture_close(&f);
}

static void status_names_the_image_that_runs(void **state)
{
    (void)state;
    struct fixture f;
    struct error err = {0};
    const char *text = "{\"spec\":{\"containers\":[{\"name\":\"a\",\"image\":\"new\"}]}}";
    fixture_open(&f, ONE_CONTAINER);
    strcpy(f.w.containers[0].image, "old");
    struct buf buf_auto body = BUF_INIT, out = BUF_INIT;
    assert_int_equal(json_parse(text, strlen(text), &body, &err), 0);
    struct pod_info info = {.worker = &f.w, .host_ip = "10.0.0.1", .runtime = "containerd"};
    pod_status_put(&info, mp_read(body.data, body.len), (struct mp){0}, 7, &out);
    struct mp list = mp_get(mp_read(out.data, out.len), "containerStatuses");
    assert_true(mp_is(mp_get(mp_at(list, 0), "image"), "old"));
    fixture_close(&f);
}

/* Writes the status as JSON; told: what the masters hold. */
static void status_json(struct fixture *f, struct pod_info *info, const char *body,
                        const char *told, struct buf *json)
{
    struct buf buf_auto spec = BUF_INIT, old = BUF_INIT, out = BUF_INIT;
    assert_int_equal(json_parse(body, strlen(body), &spec, NULL), 0);
    assert_int_equal(json_parse(told, strlen(told), &old, NULL), 0);
    info->worker = &f->w;
    info->host_ip = "192.0.2.1";
    info->runtime = "containerd";
    info->full_name = "web_shop(UID)";
    pod_status_put(info, mp_read(spec.data, spec.len), mp_read(old.data, old.len), 7, &out);
    buf_clear(json);
    json_write(mp_read(out.data, out.len), json);
}

static void expect_text(const struct buf *json, const char *part)
{
    if (!strstr(json->data, part)) fail_msg("%s\nis not in\n%s", part, json->data);
}

#define ONE_BODY "{\"spec\":{\"containers\":[{\"name\":\"a\"}]}}"

/* A container that starts again at once shows how it ended; one that waits shows that for some seconds, then
 * that it waits. */
static void status_between_two_runs(void **state)
{
    (void)state;
    struct fixture f;
    struct pod_info info = {0};
    struct buf buf_auto json = BUF_INIT;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    start_container(&f, 0);
    exit_container(&f, 0, 3);
    expect_step(&f, STEP_START);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    expect_text(&json, "\"lastState\":{},");
    expect_text(&json, "\"restartCount\":0,\"started\":false,\"state\":{\"terminated\":{");
    pod_worker_started(&f.w, 0, "id", "image", 1, f.now);
    exit_container(&f, 0, 4);
    struct pod_step ended = expect_step(&f, STEP_NONE);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    expect_text(&json,
                "\"state\":{\"terminated\":{\"containerID\":\"containerd://id\",\"exitCode\":4,");
    expect_text(
        &json,
        "\"lastState\":{\"terminated\":{\"containerID\":\"containerd://id\",\"exitCode\":3,");
    assert_true(ended.wake_ms >= f.now + 2000);
    f.now = ended.wake_ms;
    expect_step(&f, STEP_NONE);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    expect_text(
        &json,
        "\"lastState\":{\"terminated\":{\"containerID\":\"containerd://id\",\"exitCode\":4,");
    expect_text(&json, "\"state\":{\"waiting\":{\"message\":\"back-off 10s restarting failed "
                       "container=a pod=web_shop(UID)\",\"reason\":\"CrashLoopBackOff\"}}");
    fixture_close(&f);
}

static void status_of_a_pod_that_the_node_ended(void **state)
{
    (void)state;
    struct fixture f;
    struct pod_info info = {0};
    struct buf buf_auto json = BUF_INIT;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    assert_true(pod_worker_fail(&f.w, "Evicted", "The node was low on memory", 1000, f.now));
    status_json(&f, &info, ONE_BODY, "{}", &json);
    expect_text(&json, "\"phase\":\"Failed\"");
    expect_text(&json, "\"reason\":\"Evicted\"");
    expect_text(&json, "\"reason\":\"TerminationByKubelet\",\"status\":\"True\",\"type\":"
                       "\"DisruptionTarget\"");
    expect_text(&json, "\"reason\":\"ContainerStatusUnknown\"");
    expect_text(&json, "\"status\":\"True\",\"type\":\"PodScheduled\"");
    fixture_close(&f);
}

static void containers_share_the_space_for_messages(void **state)
{
    (void)state;
    struct fixture f;
    struct pod_info info = {0};
    struct buf buf_auto json = BUF_INIT;
    char message[4001] = {0};
    for (unsigned i = 0; i < 4000; i += 2) memcpy(message + i, "\xc3\xa4", 2);
    fixture_open(&f,
                 "{\"containers\":[{\"name\":\"a\"},{\"name\":\"b\"},{\"name\":\"c\"},{\"name\":"
                 "\"d\"},{\"name\":\"e\"}]}"); /* 2457 bytes for each */
    set_up_sandbox(&f);
    start_container(&f, 0);
    const struct exit_report e = {.code = 1, .message = message, .finished_s = 1};
    pod_worker_exited(&f.w, 0, &e, f.now);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    const char *text = strstr(json.data, "\"message\":\"\xc3");
    assert_non_null(text);
    assert_int_equal(strcspn(text + 11, "\""), 2456);
    fixture_close(&f);
}

static void lost_files_do_not_reset_the_restart_count(void **state)
{
    (void)state;
    struct fixture f;
    struct pod_info info = {0};
    struct buf buf_auto json = BUF_INIT, told = BUF_INIT;
    const char *status =
        "{\"containerStatuses\":[{\"name\":\"a\",\"containerID\":\"containerd://x\","
        "\"restartCount\":4,\"state\":{\"running\":{}}}]}";
    fixture_open(&f, ONE_CONTAINER);
    assert_int_equal(json_parse(status, strlen(status), &told, NULL), 0);
    pod_worker_restore_counts(&f.w, mp_read(told.data, told.len));
    set_up_sandbox(&f);
    start_container(&f, 0);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    expect_text(&json, "\"restartCount\":5,");
    expect_text(&json, "\"exitCode\":137");
    fixture_close(&f);
}

static void status_has_the_fields_of_the_kubelet(void **state)
{
    (void)state;
    struct fixture f;
    struct buf buf_auto body = BUF_INIT, told = BUF_INIT, out = BUF_INIT, json = BUF_INIT;
    struct error err = {0};
    const char *text = "{\"spec\":{\"containers\":[{\"name\":\"a\",\"image\":\"busybox\"}]}}";
    const char *before = "{\"conditions\":[{\"type\":\"PodScheduled\",\"status\":\"True\"}],"
                         "\"qosClass\":\"Burstable\"}";
    fixture_open(&f, ONE_CONTAINER);
    assert_int_equal(json_parse(text, strlen(text), &body, &err), 0);
    assert_int_equal(json_parse(before, strlen(before), &told, &err), 0);
    set_up_sandbox(&f);
    start_container(&f, 0);
    const struct exit_report killed = {.code = 137, .reason = "OOMKilled", .finished_s = 5};
    pod_worker_exited(&f.w, 0, &killed, f.now);
    start_container(&f, 0);
    struct pod_info info = {
        .worker = &f.w, .host_ip = "192.0.2.1", .runtime = "containerd", .started_s = 1};
    pod_status_put(&info, mp_read(body.data, body.len), mp_read(told.data, told.len), 7, &out);
    json_write(mp_read(out.data, out.len), &json);
    static const char *const parts[] = {
        "{\"type\":\"PodScheduled\",\"status\":\"True\"}",
        ("\"podIP\":\"10.0.0.1\",\"podIPs\":[{\"ip\":\"10.0.0.1\"}],\"phase\":\"Running\","
         "\"qosClass\":\"Burstable\""),
        "\"lastState\":{\"terminated\":{\"containerID\":\"containerd://id\",\"exitCode\":137,",
        "\"reason\":\"OOMKilled\"",
        "\"restartCount\":1,\"started\":true,\"state\":{\"running\":{",
        "\"lastTransitionTime\":\"1970-01-01T00:00:07Z\",\"status\":\"True\",\"type\":\"Ready\"",
    };
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (!strstr(json.data, parts[i])) fail_msg("%s\nis not in\n%s", parts[i], json.data);
    }
    struct buf buf_auto again = BUF_INIT;
    pod_status_put(&info, mp_read(body.data, body.len), mp_read(told.data, told.len), 99, &again);
    assert_int_equal(again.len, out.len); /* no change: the same bytes at a later time */
    assert_memory_equal(again.data, out.data, out.len);
    info.generation = 3;
    buf_clear(&out);
    buf_clear(&json);
    pod_status_put(&info, mp_read(body.data, body.len), mp_read(told.data, told.len), 99, &out);
    json_write(mp_read(out.data, out.len), &json);
    expect_text(&json, "{\"type\":\"PodScheduled\",\"status\":\"True\",\"observedGeneration\":3}");
    expect_text(&json, "\"observedGeneration\":3,\"status\":\"True\",\"type\":\"Ready\"");
    fixture_close(&f);
}

static void status_has_the_user_and_both_addresses_of_the_node(void **state)
{
    (void)state;
    struct fixture f;
    struct pod_info info = {.other_host_ip = "2001:db8::1"};
    buf_auto struct buf json = BUF_INIT;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    start_container(&f, 0);
    status_json(&f, &info, ONE_BODY, "{}", &json);
    assert_null(strstr(json.data, "\"user\""));
    strcpy(f.w.containers[0].user, "1000 0 0 4000");
    status_json(&f, &info, "{\"spec\":{\"hostNetwork\":true}}", "{}", &json);
    expect_text(&json,
                "\"user\":{\"linux\":{\"gid\":0,\"supplementalGroups\":[0,4000],\"uid\":1000}}");
    expect_text(&json, "\"hostIPs\":[{\"ip\":\"192.0.2.1\"},{\"ip\":\"2001:db8::1\"}]");
    expect_text(&json, "\"podIPs\":[{\"ip\":\"192.0.2.1\"},{\"ip\":\"2001:db8::1\"}]");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(containers_of_a_pod_that_initializes_wait_for_that),
        cmocka_unit_test(status_names_the_image_that_runs),
        cmocka_unit_test(status_between_two_runs),
        cmocka_unit_test(status_of_a_pod_that_the_node_ended),
        cmocka_unit_test(containers_share_the_space_for_messages),
        cmocka_unit_test(lost_files_do_not_reset_the_restart_count),
        cmocka_unit_test(status_has_the_fields_of_the_kubelet),
        cmocka_unit_test(status_has_the_user_and_both_addresses_of_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

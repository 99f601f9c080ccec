/* Tests of a node with real containers, connected to a fake master. Needs root, containerd,
 * runc or crun, umoci and busybox; if one is missing, all tests are skipped with a message. */
#include "node/network/dns_program.h"
#include "node/node_fixture.h"

#include "proto/node/usage.h"
#include "proto/object/condition.h"
#include "skip_all.h"

static bool first_pod_finished(struct fixture *s)
{
    return mp_is(pod_status_field(s, 0, "phase"), "Failed") ||
           mp_is(pod_status_field(s, 0, "phase"), "Succeeded");
}

static void two_containers_share_localhost_and_a_volume(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"restartPolicy\":\"Never\",\"volumes\":[{\"name\":"
           "\"shared\",\"emptyDir\":{}}],"
           "\"containers\":[{\"name\":\"server\",\"image\":\"busybox\",\"command\":[\"sh\",\"-c\","
           "\"echo written > /shared/f; echo pong | nc -l -p 8080; echo served\"],"
           "\"volumeMounts\":[{\"name\":\"shared\",\"mountPath\":\"/shared\"}]},"
           "{\"name\":\"client\",\"image\":\"docker.io/library/"
           "busybox:latest\",\"command\":[\"sh\",\"-c\","
           "\"until nc 127.0.0.1 8080; do sleep 0.2; done; cat /shared/f; hostname; echo "
           "$(GREETING); exit 3\"],"
           "\"env\":[{\"name\":\"GREETING\",\"value\":\"hello\"}],"
           "\"volumeMounts\":[{\"name\":\"shared\",\"mountPath\":\"/shared\"}]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_finished, 120000);
    assert_true(mp_is(pod_status_field(s, 0, "phase"), "Failed"));
    assert_true(mp_is(container_status_field(s, 0, 0, "state.terminated.reason"), "Completed"));
    assert_int_equal(mp_i64(container_status_field(s, 0, 1, "state.terminated.exitCode"), -1), 3);
    assert_true(mp_is(container_status_field(s, 0, 1, "state.terminated.reason"), "Error"));
    assert_true(str_starts(mp_str(pod_status_field(s, 0, "podIP")), "10.251."));
    assert_log(s, 0, "server", 0, "stdout F served");
    assert_log(s, 0, "client", 0, "stdout F pong");
    assert_log(s, 0, "client", 0, "stdout F written");
    assert_log(s, 0, "client", 0, "stdout F hello");
}

static bool first_container_backs_off(struct fixture *s)
{
    return mp_i64(container_status_field(s, 0, 0, "restartCount"), 0) >= 1 &&
           mp_is(container_status_field(s, 0, 0, "state.waiting.reason"), "CrashLoopBackOff");
}

static void failed_container_is_restarted_and_then_backs_off(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"busybox\","
           "\"args\":[\"sh\",\"-c\",\"echo run; echo why > /dev/termination-log; exit 7\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_container_backs_off, 120000);
    assert_int_equal(mp_i64(container_status_field(s, 0, 0, "lastState.terminated.exitCode"), -1),
                     7);
    assert_true(mp_is(container_status_field(s, 0, 0, "lastState.terminated.message"), "why\n"));
    assert_log(s, 0, "main", 1, "run");
}

static bool first_pod_runs(struct fixture *s)
{
    return mp_is(pod_status_field(s, 0, "phase"), "Running") &&
           container_status_field(s, 0, 0, "state.running").type == MP_MAP;
}

static bool node_reconnected(struct fixture *s)
{
    return s->hellos == 2;
}
static bool first_pod_stopped(struct fixture *s)
{
    return s->pods[0].gone;
}

static void containers_survive_an_agent_restart_and_stop_on_sigterm(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"busybox\","
           "\"command\":"
           "[\"sh\",\"-c\",\"trap 'echo bye; exit 0' TERM; while true; do sleep 0.1; done\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    mem_auto char *id = mem_strndup(container_status_field(s, 0, 0, "containerID").s.p,
                                    container_status_field(s, 0, 0, "containerID").s.n);
    kill(s->f.child, SIGKILL);
    waitpid(s->f.child, NULL, 0);
    fixture_start_node(s);
    fixture_run_until(s, node_reconnected, 120000);
    for (int i = 0; i < 20; i++) uv_run(&s->f.loop, UV_RUN_NOWAIT), usleep(10000);
    assert_true(mp_is(container_status_field(s, 0, 0, "containerID"), id));
    assert_int_equal(mp_i64(container_status_field(s, 0, 0, "restartCount"), -1), 0);
    fixture_delete_pod(s, &s->pods[0], 100);
    uint64_t before = uv_now(&s->f.loop);
    fixture_run_until(s, first_pod_stopped, 120000);
    assert_true(uv_now(&s->f.loop) - before < 60000);
    assert_int_equal(mp_i64(container_status_field(s, 0, 0, "state.terminated.exitCode"), -1), 0);
}

static bool node_distrusts(struct fixture *s)
{
    struct mp conditions = mp_path(mp_read(s->node_status.data, s->node_status.len), "conditions");
    struct mp ready = condition_find(conditions, STR("Ready"));
    return mp_is(mp_get(ready, "status"), "False") &&
           strstr(mp_get(ready, "message").s.p, "another cluster");
}

/* Masters with empty directories have elected each other: they know no pods. */
static void a_blank_cluster_ends_no_containers(void **state)
{
    struct fixture *s = *state;
    s->cluster = "00000000-0000-4000-8000-000000000001";
    s->revision = 100;
    fixture_add_pod(s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":"
                       "\"busybox\",\"command\":[\"sleep\",\"1000\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    mem_auto char *id = mem_strndup(container_status_field(s, 0, 0, "containerID").s.p,
                                    container_status_field(s, 0, 0, "containerID").s.n);
    s->pod_count = 0;
    s->cluster = "00000000-0000-4000-8000-000000000002";
    s->revision = 3;
    link_close(s->link, E_CLOSED, "the master is replaced");
    fixture_run_until(s, node_distrusts, 120000);
    s->pod_count = 1;
    s->cluster = "00000000-0000-4000-8000-000000000001";
    s->revision = 101;
    buf_clear(&s->pods[0].status); /* so that the node reports all of it again */
    link_close(s->link, E_CLOSED, "the master is back");
    fixture_run_until(s, first_pod_runs, 120000);
    assert_true(mp_is(container_status_field(s, 0, 0, "containerID"), id));
    assert_int_equal(mp_i64(container_status_field(s, 0, 0, "restartCount"), -1), 0);
}

static void container_that_ignores_sigterm_is_killed_after_the_grace_period(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":"
                       "\"busybox\",\"command\":"
                       "[\"sh\",\"-c\",\"trap '' TERM; while true; do sleep 0.1; done\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    fixture_delete_pod(s, &s->pods[0], 1);
    fixture_run_until(s, first_pod_stopped, 120000);
    assert_int_equal(mp_i64(container_status_field(s, 0, 0, "state.terminated.exitCode"), -1), 137);
}

static void secrets_are_available_as_variables_and_files(void **state)
{
    struct fixture *s = *state;
    buf_clear(&s->needs);
    json_to_msgpack("[[\"secrets\",\"key\",{\"data\":{\"word\":\"c2VzYW1l\"}}],"
                    "[\"configmaps\",\"conf\",{\"data\":{\"a.txt\":\"alpha\"}}]]",
                    &s->needs);
    fixture_add_pod(
        s,
        "{\"metadata\":{\"labels\":{\"app\":\"x\"}},\"spec\":{\"restartPolicy\":\"Never\","
        "\"volumes\":["
        "{\"name\":\"s\",\"secret\":{\"secretName\":\"key\",\"defaultMode\":256}},"
        "{\"name\":\"c\",\"configMap\":{\"name\":\"conf\",\"items\":[{\"key\":\"a.txt\","
        "\"path\":\"d/b\"}]}},"
        "{\"name\":\"m\",\"emptyDir\":{\"medium\":\"Memory\",\"sizeLimit\":\"1Mi\"}}],"
        "\"initContainers\":[{\"name\":\"init\",\"image\":\"busybox\",\"command\":[\"sh\",\"-"
        "c\",\"echo i > /m/i\"],"
        "\"volumeMounts\":[{\"name\":\"m\",\"mountPath\":\"/m\"}]}],"
        "\"containers\":[{\"name\":\"main\",\"image\":\"busybox\",\"workingDir\":\"/"
        "tmp\",\"command\":[\"sh\",\"-c\","
        "\"echo env=$WORD app=$APP; echo $(cat /s/word); ls -lL /s/word; echo $(cat /c/d/b); cat "
        "/m/i; pwd; "
        "grep ' /m ' /proc/mounts; id -u\"],\"securityContext\":{\"runAsUser\":0},"
        "\"env\":[{\"name\":\"WORD\",\"valueFrom\":{\"secretKeyRef\":{\"name\":\"key\","
        "\"key\":\"word\"}}},"
        "{\"name\":\"APP\",\"valueFrom\":{\"fieldRef\":{\"fieldPath\":\"metadata.labels['app'"
        "]\"}}}],"
        "\"volumeMounts\":[{\"name\":\"s\",\"mountPath\":\"/s\",\"readOnly\":true},"
        "{\"name\":\"c\",\"mountPath\":\"/c\"},{\"name\":\"m\",\"mountPath\":\"/m\"}]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_finished, 120000);
    assert_true(mp_is(pod_status_field(s, 0, "phase"), "Succeeded"));
    assert_log(s, 0, "main", 0, "F env=sesame app=x");
    assert_log(s, 0, "main", 0, "F sesame");
    assert_log(s, 0, "main", 0, "F -r--------");
    assert_log(s, 0, "main", 0, "F alpha");
    assert_log(s, 0, "main", 0, "F i\n");
    assert_log(s, 0, "main", 0, "F /tmp");
    assert_log(s, 0, "main", 0, "F tmpfs /m tmpfs rw");
    mem_auto char *grep = mem_printf("grep -rqs sesame %s/pods %s/state", fixture_dir, fixture_dir);
    assert_int_not_equal(system(grep), 0); // NOLINT: the secret is not on the disk
}

static bool both_starts_failed(struct fixture *s)
{
    return mp_is(container_status_field(s, 0, 0, "state.waiting.reason"), "ErrImageNeverPull") &&
           mp_is(container_status_field(s, 1, 0, "state.terminated.reason"), "StartError");
}

static void status_has_the_reason_of_a_failed_start(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"nowhere:1\","
           "\"imagePullPolicy\":\"Never\"}]}}");
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"restartPolicy\":\"Never\",\"containers\":[{\"name\":"
           "\"main\",\"image\":\"busybox\","
           "\"command\":[\"/no/such/program\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, both_starts_failed, 120000);
    assert_true(mp_is(pod_status_field(s, 0, "phase"), "Pending"));
    assert_int_equal(mp_i64(container_status_field(s, 1, 0, "state.terminated.exitCode"), -1), 128);
}

static bool first_container_terminated(struct fixture *s)
{
    return container_status_field(s, 0, 0, "state.terminated").type == MP_MAP;
}

static void container_over_its_memory_limit_is_killed(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"restartPolicy\":\"Never\",\"containers\":[{\"name\":"
           "\"main\",\"image\":\"busybox\","
           "\"resources\":{\"limits\":{\"memory\":\"16Mi\",\"cpu\":\"500m\"}},"
           "\"command\":[\"sh\",\"-c\",\"dd if=/dev/zero of=/dev/null bs=64M count=4\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_container_terminated, 120000);
    assert_int_not_equal(mp_i64(container_status_field(s, 0, 0, "state.terminated.exitCode"), 0),
                         0);
    if (!mp_is(container_status_field(s, 0, 0, "state.terminated.reason"), "OOMKilled")) {
        print_message("the machine does not tell the runtime that memory was short\n");
    }
}

static int fetch_log(struct fixture *s, const char *query, bool as_master, struct buf *out)
{
    struct tls_config *tls;
    struct error err = {0};
    mem_auto char *crt = mem_printf("%s/m.crt", s->f.dir), *key = mem_printf("%s/m.key", s->f.dir);
    int rc = tls_config_load(&tls, as_master ? crt : NULL, as_master ? key : NULL, NULL,
                             TLS_PEER_NONE, &err);
    if (rc < 0) fail_msg("%s", err.text);
    mem_auto char *address = mem_printf("127.0.0.1:%s", s->node_port);
    mem_auto char *target =
        mem_printf("/containerLogs/default/pod-%u/main%s", s->pods[0].number, query);
    buf_clear(out);
    rc = http_fetch(address, tls, "GET", target, NULL, NULL, 0, 10000, out, &err);
    tls_config_free(tls);
    return rc;
}

static void logs_are_served_to_masters_only(void **state)
{
    struct fixture *s = *state;
    struct buf buf_auto out = BUF_INIT;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"busybox\","
           "\"command\":[\"sh\",\"-c\",\"echo one; echo two; echo three; sleep 1; echo four; "
           "exit 1\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    assert_int_equal(fetch_log(s, "?follow=true", true, &out), 200); /* ends with the container */
    assert_string_equal(out.data, "one\ntwo\nthree\nfour\n");
    fixture_run_until(s, first_container_backs_off, 120000);
    assert_int_equal(fetch_log(s, "?tailLines=2", true, &out), 200);
    assert_string_equal(out.data, "three\nfour\n");
    assert_int_equal(fetch_log(s, "?previous=true&limitBytes=5", true, &out), 200);
    assert_string_equal(out.data, "one\nt");
    assert_int_equal(fetch_log(s, "?tailLines=x", true, &out), 400);
    assert_int_equal(fetch_log(s, "", false, &out), 401);
}

static bool log_contains(struct fixture *s, const char *text)
{
    struct buf buf_auto out = BUF_INIT;
    return fetch_log(s, "", true, &out) == 200 && out.len && strstr(out.data, text);
}

static void changed_secret_reaches_the_running_container(void **state)
{
    struct fixture *s = *state;
    buf_clear(&s->needs);
    json_to_msgpack("[[\"secrets\",\"key\",{\"data\":{\"word\":\"c2VzYW1l\"}}]]", &s->needs);
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"volumes\":[{\"name\":\"s\",\"secret\":{\"secretName\":"
           "\"key\"}}],"
           "\"containers\":[{\"name\":\"main\",\"image\":\"busybox\",\"command\":[\"sh\",\"-c\","
           "\"while true; do echo $(cat /s/word); sleep 0.2; done\"],"
           "\"volumeMounts\":[{\"name\":\"s\",\"mountPath\":\"/s\"}]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    for (int i = 0; i < 1000 && !log_contains(s, "sesame\n"); i++) usleep(50000);
    assert_true(log_contains(s, "sesame\n"));
    buf_clear(&s->needs);
    json_to_msgpack("[[\"secrets\",\"key\",{\"data\":{\"word\":\"bmV3\"}}]]", &s->needs);
    fixture_send_pod(s, &s->pods[0]);
    for (int i = 0; i < 1000 && !log_contains(s, "new\n"); i++) {
        uv_run(&s->f.loop, UV_RUN_NOWAIT);
        usleep(50000);
    }
    assert_true(log_contains(s, "new\n"));
}

/* The first container computes and holds 20 MiB, the second one sleeps. */
static bool work_is_measured(struct fixture *s)
{
    static const struct uid node;
    struct uid pod = {{s->pods[0].number}};
    const struct usage_sample *f, *machine;
    struct usage_report *r = usage_read(mp_read(s->usage.data, s->usage.len));
    if (!r) return false;
    bool seen = usage_find(r, &pod, &f) == 2 && f[0].cpu > 50000 && f[1].cpu < f[0].cpu / 4 &&
                f[0].memory > 20 << 20 && f[1].memory < 20 << 20;
    seen &= usage_find(r, &node, &machine) == 1 && machine->memory > 20 << 20 && machine->cpu;
    usage_report_unref(r);
    return seen;
}

static void heartbeats_say_what_containers_use(void **state)
{
    struct fixture *s = *state;
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"busy\",\"image\":\"busybox\","
           "\"command\":[\"sh\",\"-c\",\"x=$(head -c 20971520 /dev/zero | tr '\\\\0' x); while "
           "true; do :; done\"]},{\"name\":\"idle\",\"image\":\"busybox\",\"command\":[\"sleep\","
           "\"1000\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, work_is_measured, 60000);
}

static void wipe_removes_what_a_stopped_node_left(void **state)
{
    struct fixture *s = *state;
    struct error err = {0};
    fixture_add_pod(
        s, "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":\"busybox\","
           "\"command\":[\"sleep\",\"1000\"]}]}}");
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    mem_auto char *list = mem_printf("mount | grep -q %s", fixture_dir);
    assert_int_equal(fake_stop_child(&s->f), 0);
    assert_int_equal(system(list), 0); // NOLINT: the container is still running
    assert_int_equal(node_wipe(fixture_dir, &err), 0);
    assert_int_not_equal(system(list), 0); // NOLINT
    s->pods[0].gone = true;
}

static bool second_pod_failed(struct fixture *s)
{
    return mp_is(pod_status_field(s, 1, "phase"), "Failed");
}

static bool third_pod_runs(struct fixture *s)
{
    return mp_is(pod_status_field(s, 2, "phase"), "Running");
}

static void pod_whose_host_port_is_in_use_is_refused(void **state)
{
    static const char pod[] =
        "{\"metadata\":{},\"spec\":{\"containers\":[{\"name\":\"main\",\"image\":"
        "\"busybox\",\"command\":[\"sleep\",\"1000\"],\"ports\":[{\"hostPort\":"
        "21017,\"containerPort\":21017}]}]}}";
    struct fixture *s = *state;
    fixture_add_pod(s, pod);
    fixture_start_node(s);
    fixture_run_until(s, first_pod_runs, 120000);
    fixture_add_pod(s, pod);
    fixture_run_until(s, second_pod_failed, 10000);
    assert_true(mp_is(pod_status_field(s, 1, "reason"), "NodePorts"));
    fixture_delete_pod(s, &s->pods[0], 0);
    fixture_delete_pod(s, &s->pods[1], 0);
    fixture_run_until(s, all_pods_stopped, 60000);
    fixture_add_pod(s, pod);
    fixture_run_until(s, third_pod_runs, 60000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(two_containers_share_localhost_and_a_volume),
        FIXTURE_TEST(failed_container_is_restarted_and_then_backs_off),
        FIXTURE_TEST(containers_survive_an_agent_restart_and_stop_on_sigterm),
        FIXTURE_TEST(logs_are_served_to_masters_only),
        FIXTURE_TEST(a_blank_cluster_ends_no_containers),
        FIXTURE_TEST(container_that_ignores_sigterm_is_killed_after_the_grace_period),
        FIXTURE_TEST(secrets_are_available_as_variables_and_files),
        FIXTURE_TEST(status_has_the_reason_of_a_failed_start),
        FIXTURE_TEST(container_over_its_memory_limit_is_killed),
        FIXTURE_TEST(changed_secret_reaches_the_running_container),
        FIXTURE_TEST(pod_whose_host_port_is_in_use_is_refused),
        FIXTURE_TEST(heartbeats_say_what_containers_use),
        FIXTURE_TEST(wipe_removes_what_a_stopped_node_left),
    };
    int opened = fixture_environment_open();
    if (opened == FIXTURE_SKIP)
        return skip_all(tests, COUNT_OF(tests), "real containers cannot run");
    if (opened) return 1;
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    fixture_environment_close();
    return failed;
}

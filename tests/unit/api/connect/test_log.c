/* pods/log: the log comes from the pod's node, which is a server in this test. */
#include "api/connect/fake_node.h"

static struct {
    size_t body; /* bytes of log */
    size_t sent;
    bool breaks; /* the log breaks off after them */
} answer;

static void node_continue(struct http_exchange *x)
{
    static char line[4096];
    memset(line, 'l', sizeof line);
    http_stream_on_drain(x, NULL);
    while (answer.sent < answer.body) {
        size_t left = answer.body - answer.sent, n = left < sizeof line ? left : sizeof line;
        answer.sent += n;
        if (http_stream_write(x, line, n) > 65536 && answer.sent < answer.body) {
            http_stream_on_drain(x, node_continue);
            return;
        }
    }
    (answer.breaks ? http_stream_break : http_stream_end)(x);
}

static void node_answer(struct http_exchange *x)
{
    answer.sent = 0;
    if (node.status != 200) {
        http_reply(x, node.status, "text/plain", NULL, "no such log\n", 12);
        return;
    }
    http_stream_begin(x, 200, "text/plain; charset=utf-8", NULL);
    node_continue(x);
}

static int log_setup(void **state)
{
    int rc = node_setup(state);
    node.answer = node_answer;
    answer.body = 10;
    answer.breaks = false;
    return rc;
}

static void run(struct local_cluster *c, const char *pod, const char *container_state)
{
    mem_auto char *status =
        mem_printf("{\"containerStatuses\":[{\"name\":\"c\",\"image\":\"i:1\",\"imageID\":\"\","
                   "\"ready\":true,\"restartCount\":0,%s}]}",
                   container_state);
    set_status(c, pod, status);
}

#define RUNNING "\"state\":{\"running\":{\"startedAt\":\"2026-01-01T00:00:00Z\"}}"

static void the_log_comes_from_the_node(void **state)
{
    struct local_cluster *c = *state;
    make_node(c);
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    request(c, "GET", PODS "/p/log?tailLines=5&follow=true", NULL);
    assert_int_equal(last_response->status, 200);
    assert_string_equal(last_response->body.data, "llllllllll");
    assert_string_equal(last_response->type.data, "text/plain");
    assert_string_equal(node.target, "/containerLogs/default/p/c?tailLines=5&follow=true");
}

static void a_node_with_only_an_external_address_is_called_there(void **state)
{
    struct local_cluster *c = *state;
    make_node(c);
    request_patch(
        c, "merge-patch", "/api/v1/nodes/n1/status",
        "{\"status\":{\"addresses\":[{\"type\":\"ExternalIP\",\"address\":\"127.0.0.1\"}]}}");
    assert_int_equal(last_response->status, 200);
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    request(c, "GET", PODS "/p/log", NULL);
    assert_int_equal(last_response->status, 200);
}

static void a_long_log_is_forwarded_completely(void **state)
{
    struct local_cluster *c = *state;
    answer.body = 5 * 1024 * 1024 + 17;
    make_node(c);
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    request(c, "GET", PODS "/p/log", NULL);
    assert_int_equal(last_response->body.len, answer.body);
}

static void several_containers_need_a_name(void **state)
{
    struct local_cluster *c = *state;
    make_pod(c, "p", ",{\"name\":\"d\",\"image\":\"i:1\"}");
    struct mp doc = request(c, "GET", PODS "/p/log", NULL);
    assert_refused(doc, 400, "BadRequest",
                   "a container name must be specified for pod p, choose one of: [c d]");
    doc = request(c, "GET", PODS "/p/log?container=x", NULL);
    assert_refused(doc, 400, "BadRequest", "container x is not valid for pod p");
}

static void a_waiting_container_has_no_log(void **state)
{
    struct local_cluster *c = *state;
    make_pod(c, "p", "");
    struct mp doc = request(c, "GET", PODS "/p/log", NULL);
    assert_refused(doc, 400, "BadRequest",
                   "container \"c\" in pod \"p\" is waiting to start: ContainerCreating");
    run(c, "p", "\"state\":{\"waiting\":{\"reason\":\"ImagePullBackOff\"}}");
    doc = request(c, "GET", PODS "/p/log", NULL);
    assert_refused(doc, 400, "BadRequest",
                   "container \"c\" in pod \"p\" is waiting to start: ImagePullBackOff");
    run(c, "p", RUNNING);
    doc = request(c, "GET", PODS "/p/log?previous=true", NULL);
    assert_refused(doc, 400, "BadRequest",
                   "previous terminated container \"c\" in pod \"p\" not found");
}

static void a_pod_without_a_node_has_an_empty_log(void **state)
{
    struct local_cluster *c = *state;
    request(
        c, "POST", PODS,
        "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"i:"
        "1\"}]}}");
    request(c, "GET", PODS "/p/log", NULL);
    assert_int_equal(last_response->status, 200);
    assert_int_equal(last_response->body.len, 0);
    request(c, "GET", PODS "/p", NULL); /* the connection is still usable */
    assert_int_equal(last_response->status, 200);
}

static void errors_of_the_node_are_reported(void **state)
{
    struct local_cluster *c = *state;
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    request(c, "GET", PODS "/p/log", NULL);
    assert_int_equal(last_response->status, 500);
    make_node(c);
    node.status = 404;
    struct mp doc = request(c, "GET", PODS "/p/log", NULL);
    assert_refused(doc, 404, "NotFound", "no such log");
    int reserved = lose_node(c);
    doc = request(c, "GET", PODS "/p/log", NULL);
    assert_int_equal(last_response->status, 500);
    assert_text(doc, "reason", "InternalError");
    close(reserved);
    request(c, "GET", PODS "/p/log?tailLines=-1", NULL);
    assert_int_equal(last_response->status, 422);
    request(c, "GET", PODS "/nope/log", NULL);
    assert_int_equal(last_response->status, 404);
}

static void a_log_that_breaks_off_does_not_end_as_if_complete(void **state)
{
    struct local_cluster *c = *state;
    make_node(c);
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    answer.breaks = true;
    struct response *a = request_begin(c, "GET", PODS "/p/log?follow=true", NULL, (struct str){0});
    response_wait(c, a);
    assert_string_equal(a->body.data, "llllllllll"); /* but nothing is lost */
    assert_int_not_equal(a->err.code, 0);
    response_free(c, a);
}

static void a_client_that_disconnects_cancels_the_call(void **state)
{
    struct local_cluster *c = *state;
    answer.body = 64 * 1024 * 1024;
    make_node(c);
    make_pod(c, "p", "");
    run(c, "p", RUNNING);
    struct response *a = request_begin(c, "GET", PODS "/p/log", NULL, (struct str){0});
    while (!a->done && a->body.len < 100000) uv_run(&c->loop, UV_RUN_ONCE);
    assert_false(a->done);
    response_free(c, a);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, log_setup, node_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_log_comes_from_the_node),
        TEST(a_node_with_only_an_external_address_is_called_there),
        TEST(a_long_log_is_forwarded_completely),
        TEST(several_containers_need_a_name),
        TEST(a_waiting_container_has_no_log),
        TEST(a_pod_without_a_node_has_an_empty_log),
        TEST(errors_of_the_node_are_reported),
        TEST(a_log_that_breaks_off_does_not_end_as_if_complete),
        TEST(a_client_that_disconnects_cancels_the_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

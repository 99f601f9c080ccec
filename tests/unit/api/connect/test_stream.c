/* exec, attach and portforward: the client's connection becomes one to the pod's node. */
#include "api/connect/fake_node.h"

#define UPGRADE  "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\n"
#define RUNNING  "{\"phase\":\"Running\"}"
#define PROTOCOL "X-Stream-Protocol-Version: v4.channel.k8s.io\r\n"

static struct http_raw *raw;
static bool raw_closed;

static void raw_on_bytes(struct http_raw *r, const void *bytes, size_t n)
{
    http_raw_write(r, bytes, n);
    if (n && ((const char *)bytes)[n - 1] == '.') http_raw_close(r); /* the command ends */
}

static void raw_on_closed(struct http_raw *r)
{
    (void)r;
    raw_closed = true;
}

static void node_answer(struct http_exchange *x)
{
    static const struct http_raw_events events = {.bytes = raw_on_bytes, .closed = raw_on_closed};
    raw_closed = false;
    if (node.status == 200)
        raw = http_hijack(x, UPGRADE PROTOCOL, &events, NULL);
    else
        http_reply(x, node.status, "text/plain", NULL, "container not found (\"c\")\n", 26);
}

static int stream_setup(void **state)
{
    int rc = node_setup(state);
    node.answer = node_answer;
    make_node(*state);
    make_pod(*state, "p", "");
    set_status(*state, "p", RUNNING);
    return rc;
}

/* Sends the head of a request and returns the connection; *got is what came back until `until`. */
static int dial(struct local_cluster *c, const char *line, const char *headers, const char *until,
                struct buf *got)
{
    int fd = socket_connect(api_address(c->api));
    mem_auto char *head = mem_printf("%s HTTP/1.1\r\nHost: h\r\n%s\r\n", line, headers);
    socket_send(fd, head, strlen(head));
    assert_true(socket_receive(&c->loop, fd, got, until));
    return fd;
}

static void exec_reaches_the_node_and_ends_with_the_command(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    int fd = dial(c,
                  "POST " PODS "/p/exec?command=sh&command=-c&command=echo+%2B%26x&stdin=true&"
                  "stdout=true&stderr=false&tty=true",
                  UPGRADE PROTOCOL, "\r\n\r\n", &got);
    assert_non_null(strstr(got.data, "HTTP/1.1 101 "));
    assert_non_null(strstr(got.data, UPGRADE));
    assert_non_null(strstr(got.data, PROTOCOL));
    assert_string_equal(node.target, "/exec/default/p/c?input=1&output=1&tty=1&command=sh&"
                                     "command=-c&command=echo%20%2B%26x");
    assert_non_null(strstr(node.headers, "X-Stream-Protocol-Version: v4.channel.k8s.io\n"));
    buf_clear(&got);
    socket_send(fd, "exit 3.", 7);
    assert_true(socket_receive(&c->loop, fd, &got, NULL)); /* everything, and then the end */
    assert_string_equal(got.data, "exit 3.");
    close(fd);
}

static void attach_and_port_forward_have_paths_of_their_own(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    close(dial(c, "POST " PODS "/p/attach?container=c&stdout=1", UPGRADE, "\r\n\r\n", &got));
    assert_string_equal(node.target, "/attach/default/p/c?output=1");
    close(dial(c, "GET " PODS "/p/portforward?ports=80&ports=443", UPGRADE, "\r\n\r\n", &got));
    assert_string_equal(node.target, "/portForward/default/p?port=80&port=443");
}

static void logs_go_over_websockets_too(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    set_status(c, "p",
               "{\"containerStatuses\":[{\"name\":\"c\",\"image\":\"i:1\",\"imageID\":\"\","
               "\"ready\":true,\"restartCount\":0,\"state\":{\"running\":{}}}]}");
    close(dial(c, "GET " PODS "/p/log?follow=true", "Connection: Upgrade\r\nUpgrade: websocket\r\n",
               "\r\n\r\n", &got));
    assert_non_null(strstr(got.data, "HTTP/1.1 101 "));
    assert_string_equal(node.target, "/containerLogs/default/p/c?follow=true");
}

static void the_node_learns_when_the_client_leaves(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    close(dial(c, "POST " PODS "/p/exec?command=cat&stdin=1", UPGRADE, "\r\n\r\n", &got));
    fixture_wait(&c->loop, &raw_closed, "the end at the node");
}

#define WEBSOCKET                                                                                  \
    "Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"                                    \
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

static void websockets_are_translated_passed_on_or_refused(void **state)
{
    static const struct {
        const char *verb, *offer;
        const char *node_gets; /* a header; NULL: the request is refused */
        const char *accepted;  /* by the master itself */
    } cases[] = {
        {"exec", "v5.channel.k8s.io", "Protocol-Version: v4.channel.k8s.io\n", "v5.channel.k8s.io"},
        {"attach", "v4.channel.k8s.io, v5.channel.k8s.io", "Upgrade: SPDY/3.1\n",
         "v5.channel.k8s.io"},
        {"portforward", "SPDY/3.1+portforward.k8s.io", "Protocol-Version: portforward.k8s.io\n",
         "SPDY/3.1+portforward.k8s.io"},
        {"exec", "v4.channel.k8s.io, v3.channel.k8s.io", "Upgrade: websocket\n", NULL},
        {"exec", "v4.base64.channel.k8s.io", "Upgrade: websocket\n", NULL},
        {"exec", "", "Upgrade: websocket\n", NULL},
        {"exec", "SPDY/3.1+portforward.k8s.io", NULL, NULL},
        {"portforward", "v5.channel.k8s.io", NULL, NULL},
        {"exec", "v6.channel.k8s.io", NULL, NULL},
    };
    struct local_cluster *c = *state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf got = BUF_INIT;
        mem_auto char *line = mem_printf("GET " PODS "/p/%s?command=ls&stdout=1", cases[i].verb);
        mem_auto char *headers =
            mem_printf(WEBSOCKET "Sec-WebSocket-Protocol: %s\r\n", cases[i].offer);
        unsigned before = node.requests;
        close(dial(c, line, headers, "\r\n\r\n", &got));
        assert_int_equal(strncmp(got.data, "HTTP/1.1 101", 12) == 0, cases[i].node_gets != NULL);
        assert_int_equal(node.requests - before, cases[i].node_gets != NULL);
        if (cases[i].node_gets) assert_non_null(strstr(node.headers, cases[i].node_gets));
        if (!cases[i].accepted) continue;
        mem_auto char *handshake =
            mem_printf("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"
                       "Sec-WebSocket-Protocol: %s\r\n",
                       cases[i].accepted);
        assert_non_null(strstr(got.data, handshake));
        assert_null(strstr(node.headers, "Sec-WebSocket"));
    }
}

static void a_translated_session_ends_with_either_side(void **state)
{
    static const char masked_dot[] = "\x82\x81\x01\x01\x01\x01/";
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    const char *line = "GET " PODS "/p/portforward",
               *headers = WEBSOCKET "Sec-WebSocket-Protocol: SPDY/3.1+portforward.k8s.io\r\n";
    close(dial(c, line, headers, "\r\n\r\n", &got));
    fixture_wait(&c->loop, &raw_closed, "the end at the node");
    buf_clear(&got);
    int fd = dial(c, line, headers, "\r\n\r\n", &got);
    buf_clear(&got);
    socket_send(fd, masked_dot, strlen(masked_dot));
    assert_true(socket_receive(&c->loop, fd, &got, NULL));
    assert_string_equal(got.data, "\x82\x01.\x88\x02\x03\xe8");
    close(fd);
}

static void errors_before_the_change_of_protocol_are_status_objects(void **state)
{
    struct local_cluster *c = *state;
    static const char exec[] = "/exec?command=ls&stdout=1";
    static const struct {
        const char *pod, *message;
        int code;
    } cases[] = {
        {"missing", "pods \"missing\" not found", 404},
        {"two", "a container name must be specified for pod two, choose one of: [c d]", 400},
        {"done", "cannot exec into a container in a completed pod; current phase is Succeeded",
         400},
        {"nowhere", "pod nowhere does not have a host assigned", 400},
        {"p", "Upgrade request required", 400},
    };
    make_pod(c, "two", ",{\"name\":\"d\",\"image\":\"i:1\"}");
    make_pod(c, "done", "");
    set_status(c, "done", "{\"phase\":\"Succeeded\"}");
    request(c, "POST", PODS,
            "{\"metadata\":{\"name\":\"nowhere\"},\"spec\":{\"containers\":[{\"name\":\"c\","
            "\"image\":\"i:1\"}]}}");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *path = mem_printf(PODS "/%s%s", cases[i].pod, exec);
        struct mp doc = request(c, "POST", path, "");
        assert_refused(doc, cases[i].code, cases[i].code == 404 ? "NotFound" : "BadRequest",
                       cases[i].message);
    }
    struct mp doc = request(c, "POST", PODS "/done/portforward", "");
    assert_text(doc, "message",
                "unable to forward port because pod is not running. Current status=Succeeded");
    request(c, "DELETE", PODS "/p/exec", NULL);
    assert_int_equal(last_response->status, 405);
}

static void what_the_node_refuses_becomes_a_status(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf got = BUF_INIT;
    node.status = 404;
    close(dial(c, "POST " PODS "/p/exec?command=ls&stdout=1", UPGRADE, "}\n", &got));
    assert_non_null(strstr(got.data, "HTTP/1.1 404 "));
    assert_non_null(strstr(got.data, "\"message\":\"container not found (\\\"c\\\")\""));
    int reserved = lose_node(c);
    buf_clear(&got);
    close(dial(c, "POST " PODS "/p/exec?command=ls&stdout=1", UPGRADE, "}\n", &got));
    assert_non_null(strstr(got.data, "HTTP/1.1 500 "));
    assert_non_null(strstr(got.data, "error dialing backend: 127.0.0.1:"));
    assert_non_null(strstr(got.data, "connection refused"));
    close(reserved);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, stream_setup, node_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(exec_reaches_the_node_and_ends_with_the_command),
        TEST(attach_and_port_forward_have_paths_of_their_own),
        TEST(logs_go_over_websockets_too),
        TEST(the_node_learns_when_the_client_leaves),
        TEST(websockets_are_translated_passed_on_or_refused),
        TEST(a_translated_session_ends_with_either_side),
        TEST(errors_before_the_change_of_protocol_are_status_objects),
        TEST(what_the_node_refuses_becomes_a_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

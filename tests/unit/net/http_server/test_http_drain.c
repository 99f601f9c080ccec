/* A server that lets its HTTP/1.1 requests finish. */
#include "net/http_server/http_helper.h"

static int connect_and_ask(struct fixture *s, const char *request)
{
    int fd = fixture_connect(s);
    s->is_handled = false;
    send_text(fd, request);
    fixture_wait(&s->loop, &s->is_handled, "the request");
    return fd;
}

/* Reads until the server closes the connection. */
static void expect_last_response(struct fixture *s, int fd, const char *text)
{
    buf_auto struct buf received = BUF_INIT;
    socket_receive(&s->loop, fd, &received, NULL);
    buf_reserve(&received, 1)[0] = '\0';
    expect_text(&received, text);
    close(fd);
}

static void running_and_incomplete_requests_get_their_responses(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    int incomplete =
        connect_and_ask(&s, "GET /first " H "\r\nPOST /second " H "Content-Length: 4\r\n\r\nab");
    int running = connect_and_ask(&s, "GET /hold " H "\r\n");
    for (int i = 0; i < 3; i++) assert_false(http_server_drain(s.server));
    http_reply(s.held, 201, "text/plain", NULL, "made", 4);
    expect_last_response(&s, running, "Connection: close\r\nContent-Length: 4\r\n\r\nmade");
    assert_false(http_server_drain(s.server));
    send_text(incomplete, "cd");
    expect_last_response(&s, incomplete, "body=abcd");
    fixture_drain(&s);
    fixture_end(&s);
}

static void a_stream_is_waited_for_unless_it_is_endless(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    int idle = connect_and_ask(&s, "GET /once " H "\r\n");
    int raw = connect_and_ask(&s, "GET /raw " H "\r\n");
    int stream = connect_and_ask(&s, "GET /stream " H "\r\n");
    struct http_exchange *x = s.held;
    uv_run(&s.loop, UV_RUN_NOWAIT);
    uv_sleep(300); /* Afterwards no connection counts as recently used. */
    uv_update_time(&s.loop);
    for (int i = 0; i < 3; i++) assert_false(http_server_drain(s.server));
    http_mark_endless(x);
    fixture_drain(&s);
    expect_last_response(&s, idle, "GET /once");
    close(raw);
    close(stream);
    fixture_end(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(running_and_incomplete_requests_get_their_responses),
        cmocka_unit_test(a_stream_is_waited_for_unless_it_is_endless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Valid requests, their responses, and the ends of connections. */
#include "net/http_server/http_helper.h"

static void pipelined_requests_are_answered_in_order(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    int fd = fixture_connect(&s);
    buf_auto struct buf received = BUF_INIT;
    send_text(fd, "GET /hold HTTP/1.1\r\nHost: h\r\n\r\n"
                  "GET /two?a=1%202+3&b HTTP/1.1\r\nHost: h\r\n\r\n"
                  "POST /three%2f HTTP/1.1\r\nhOST: h\r\nContent-Length: 5\r\n\r\nhello");
    fixture_wait(&s.loop, &s.is_handled, "the first request");
    for (int i = 0; i < 20; i++) uv_run(&s.loop, UV_RUN_NOWAIT);
    assert_int_equal(s.handled, 1);
    http_reply(s.held, 200, "text/plain", NULL, "first", 5);
    socket_receive(&s.loop, fd, &received, "body=hello");
    const char *first = strstr(received.data, "\r\n\r\nfirst");
    const char *second = strstr(received.data, "GET /two a=1 2 3 body=");
    const char *third = strstr(received.data, "POST /three/ a= body=hello");
    assert_true(first && second && third && first < second && second < third);
    close(fd);
    fixture_end(&s);
}

static void a_chunked_body_is_joined(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    static const char request[] = "PUT /x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: Chunked\r\n"
                                  "Connection: close\r\n\r\n"
                                  "5\r\nhello\r\n7;note=1\r\n, world\r\n0\r\nTrailer: yes\r\n\r\n";
    for (size_t piece = 1; piece <= sizeof request; piece += sizeof request - 1) {
        buf_auto struct buf received = fixture_request(&s, request, sizeof request - 1, piece);
        expect_text(&received, "HTTP/1.1 200 OK\r\n");
        expect_text(&received, "PUT /x a= body=hello, world");
    }
    fixture_end(&s);
}

static void a_body_may_begin_with_white_space(void **state)
{
    (void)state;
    static const char request[] = "PUT /x HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                                  "Content-Length: 4\r\n\r\n {}\n";
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    for (size_t piece = 1; piece <= sizeof request; piece += sizeof request - 1) {
        buf_auto struct buf received = fixture_request(&s, request, sizeof request - 1, piece);
        expect_text(&received, "PUT /x a= body= {}\n");
    }
    fixture_end(&s);
}

static void repeated_parameters_can_be_read_in_any_order(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        unsigned index;
        const char *value;
    } reads[] = {{"a", 1, "2"}, {"a", 1, "2"}, {"a", 2, "3"}, {"a", 3, NULL}, {"a", 1, "2"},
                 {"b", 1, "y"}, {"b", 0, "x"}, {"a", 2, "3"}, {"c", 1, NULL}, {"a", 0, "1"}};
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    int fd = fixture_connect(&s);
    send_text(fd, "GET /hold?a=1&b=x&a=2&c=&b=y&a=3 " H "\r\n");
    fixture_wait(&s.loop, &s.is_handled, "the request");
    for (size_t i = 0; i < COUNT_OF(reads); i++) {
        struct str value = http_param_at(s.held, reads[i].name, reads[i].index);
        assert_true(reads[i].value ? str_is(value, reads[i].value) : !value.p);
    }
    close(fd);
    fixture_end(&s);
}

static void badly_encoded_parameters_are_not_decoded(void **state)
{
    (void)state;
    static const struct {
        const char *target, *received;
    } cases[] = {{"/?a=%ff", " a=%ff body="},
                 {"/?a=x%c3%28", " a=x%c3%28 body="},
                 {"/?a=%zz+%", " a=%zz+% body="},
                 {"/?a=%c3%a4", " a=\xc3\xa4 body="}};
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf request = BUF_INIT;
        buf_printf(&request, "GET %s " H "Connection: close\r\n\r\n", cases[i].target);
        buf_auto struct buf received = fixture_request(&s, request.data, request.len, request.len);
        expect_text(&received, cases[i].received);
    }
    fixture_end(&s);
}

static void http_1_0_closes_the_connection_by_default(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    static const char plain[] = "GET /old HTTP/1.0\r\n\r\n";
    buf_auto struct buf received = fixture_request(&s, plain, sizeof plain - 1, 100);
    expect_text(&received, "Connection: close\r\n");
    expect_text(&received, "GET /old a= body=");
    int fd = fixture_connect(&s);
    buf_auto struct buf kept = BUF_INIT;
    send_text(fd, "GET /one HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
    assert_true(socket_receive(&s.loop, fd, &kept, "body="));
    expect_text(&kept, "Connection: keep-alive\r\n");
    buf_clear(&kept);
    send_text(fd, "GET /stream HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
    assert_true(socket_receive(&s.loop, fd, &kept, "\r\n\r\n"));
    http_stream_write(s.held, "all of it", 9);
    http_stream_end(s.held);
    socket_receive(&s.loop, fd, &kept, NULL);
    assert_null(strstr(kept.data, "chunked"));
    assert_string_equal(strstr(kept.data, "\r\n\r\n"), "\r\n\r\nall of it");
    close(fd);
    fixture_end(&s);
}

static void head_gets_the_length_but_no_body(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    static const char request[] = "HEAD /x HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
    buf_auto struct buf received = fixture_request(&s, request, sizeof request - 1, 1000);
    expect_text(&received, "Content-Length: 16\r\n");
    assert_true(str_ends((struct str){received.data, received.len}, "\r\n\r\n"));
    fixture_end(&s);
}

static void a_handler_can_take_the_connection_over(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){.idle_ms = 500});
    int fd = fixture_connect(&s);
    buf_auto struct buf received = BUF_INIT;
    send_text(fd, "GET /raw " H "Connection: Upgrade\r\nUpgrade: echo\r\n\r\nGET /early");
    assert_true(socket_receive(&s.loop, fd, &received, "\r\n\r\nGET /early"));
    expect_text(&received, "HTTP/1.1 101 Switching Protocols\r\n");
    usleep(600000); /* longer than idle_ms, which no longer applies */
    send_text(fd, "more\r\n\r\n");
    assert_true(socket_receive(&s.loop, fd, &received, "more"));
    assert_int_equal(s.destroyed, 1);
    http_raw_close(s.raw);
    socket_receive(&s.loop, fd, &received, NULL);
    close(fd);
    fixture_wait(&s.loop, &s.raw_closed, "the end of the taken connection");
    fixture_end(&s);
}

static void connections_over_the_limit_get_503(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){.connections_max = 1});
    int fd = fixture_connect(&s);
    buf_auto struct buf first = BUF_INIT;
    send_text(fd, "GET /a " H "\r\n");
    assert_true(socket_receive(&s.loop, fd, &first, "GET /a"));
    static const char request[] = "GET /b " H "\r\n";
    buf_auto struct buf received = fixture_request(&s, request, sizeof request - 1, 1000);
    expect_text(&received, "HTTP/1.1 503 Service Unavailable\r\n");
    expect_text(&received, "Retry-After: 1\r\n");
    send_text(fd, "GET /c " H "\r\n");
    assert_true(socket_receive(&s.loop, fd, &first, "GET /c"));
    close(fd);
    fixture_end(&s);
}

static void stopping_ends_unanswered_requests(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, (struct http_server_options){0});
    int held = fixture_connect(&s), idle = fixture_connect(&s);
    send_text(held, "GET /hold " H "\r\n");
    fixture_wait(&s.loop, &s.is_handled, "the request");
    http_server_stop(s.server, fixture_on_stopped, &s);
    buf_auto struct buf received = BUF_INIT;
    socket_receive(&s.loop, held, &received, NULL);
    socket_receive(&s.loop, idle, &received, NULL);
    close(held);
    close(idle);
    fixture_wait(&s.loop, &s.is_stopped, "the server to stop");
    assert_int_equal(s.destroyed, 1);
    assert_int_equal(received.len, 0);
    fixture_loop_end(&s.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pipelined_requests_are_answered_in_order),
        cmocka_unit_test(a_chunked_body_is_joined),
        cmocka_unit_test(a_body_may_begin_with_white_space),
        cmocka_unit_test(repeated_parameters_can_be_read_in_any_order),
        cmocka_unit_test(badly_encoded_parameters_are_not_decoded),
        cmocka_unit_test(http_1_0_closes_the_connection_by_default),
        cmocka_unit_test(head_gets_the_length_but_no_body),
        cmocka_unit_test(a_handler_can_take_the_connection_over),
        cmocka_unit_test(connections_over_the_limit_get_503),
        cmocka_unit_test(stopping_ends_unanswered_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

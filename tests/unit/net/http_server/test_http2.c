/* HTTP/2: requests side by side on one connection. The client of these tests is nghttp2's. */
#include "deadline.h"
#include "net/http_server/http_helper.h"

#include "net/http_server/http2.h"

enum { ANSWERS_MAX = 32 };

/* What came on a stream. */
struct answer {
    int status;
    unsigned fields; /* of the head, without the pseudo-header */
    struct buf body;
    bool closed;
    uint32_t code; /* of its end; 0: orderly */
};

struct client {
    struct fixture *server;
    nghttp2_session *frames;
    int fd;
    struct answer answers[ANSWERS_MAX]; /* of the streams 1, 3, 5, ... */
    bool goaway, gone;
};

static struct answer *answer_of(struct client *c, int32_t stream)
{
    assert_in_range(stream / 2, 0, ANSWERS_MAX - 1);
    return &c->answers[stream / 2];
}

static int on_header(nghttp2_session *frames, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_n, const uint8_t *value, size_t n, uint8_t flags, void *user)
{
    (void)frames, (void)flags, (void)n;
    struct answer *a = answer_of(user, frame->hd.stream_id);
    if (name_n == 7 && memcmp(name, ":status", 7) == 0)
        a->status = atoi((const char *)value);
    else
        a->fields++;
    return 0;
}

static int on_data(nghttp2_session *frames, uint8_t flags, int32_t stream, const uint8_t *bytes,
                   size_t n, void *user)
{
    (void)frames, (void)flags;
    buf_append(&answer_of(user, stream)->body, bytes, n);
    return 0;
}

static int on_closed(nghttp2_session *frames, int32_t stream, uint32_t code, void *user)
{
    (void)frames;
    struct answer *a = answer_of(user, stream);
    a->closed = true;
    a->code = code;
    return 0;
}

static int on_frame(nghttp2_session *frames, const nghttp2_frame *frame, void *user)
{
    (void)frames;
    if (frame->hd.type == NGHTTP2_GOAWAY) ((struct client *)user)->goaway = true;
    return 0;
}

/* `window`: what the server may send on a stream before it is read. */
static void client_open(struct client *c, struct fixture *s, uint32_t window)
{
    *c = (struct client){.server = s, .fd = fixture_connect(s)};
    nghttp2_session_callbacks *on;
    nghttp2_option *options;
    nghttp2_session_callbacks_new(&on);
    nghttp2_session_callbacks_set_on_header_callback(on, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(on, on_closed);
    nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session_client_new2(&c->frames, on, c, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(on);
    nghttp2_settings_entry entry = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window};
    nghttp2_submit_settings(c->frames, NGHTTP2_FLAG_NONE, &entry, 1);
    nghttp2_session_set_local_window_size(c->frames, NGHTTP2_FLAG_NONE, 0, 1 << 30);
}

static void client_close(struct client *c)
{
    close(c->fd);
    nghttp2_session_del(c->frames);
    for (size_t i = 0; i < ANSWERS_MAX; i++) buf_free(&c->answers[i].body);
}

/* One turn of both sides. */
static void client_turn(struct client *c)
{
    const uint8_t *bytes;
    ssize_t n;
    while ((n = nghttp2_session_mem_send(c->frames, &bytes)) > 0)
        socket_send(c->fd, bytes, (size_t)n);
    uv_run(&c->server->loop, UV_RUN_NOWAIT);
    static uint8_t piece[65536];
    n = recv(c->fd, piece, sizeof piece, MSG_DONTWAIT);
    if (n > 0) assert_int_equal(nghttp2_session_mem_recv(c->frames, piece, (size_t)n), n);
    c->gone = n == 0 || (n < 0 && errno == ECONNRESET);
}

static void client_wait(struct client *c, const bool *flag, const char *what)
{
    struct deadline end = deadline_new();
    while (!*flag) {
        client_turn(c);
        if (deadline_has_passed(end)) fail_msg("waited in vain for: %s", what);
    }
}

static ssize_t upload(nghttp2_session *frames, int32_t stream, uint8_t *to, size_t most,
                      uint32_t *flags, nghttp2_data_source *source, void *user)
{
    (void)frames, (void)stream, (void)user;
    struct str *left = source->ptr;
    size_t n = left->n < most ? left->n : most;
    memcpy(to, left->p, n);
    *left = (struct str){left->p + n, left->n - n};
    if (!left->n) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

/* Returns the stream. `body` must live until it is sent; NULL: none. */
static int32_t client_ask(struct client *c, const char *method, const char *path, struct str *body)
{
#define FIELD(name, value)                                                                         \
    {(uint8_t *)name, (uint8_t *)value, sizeof name - 1, strlen(value), NGHTTP2_NV_FLAG_NONE}
    nghttp2_nv head[] = {FIELD(":method", method), FIELD(":scheme", "http"),
                         FIELD(":authority", "h"), FIELD(":path", path)};
    nghttp2_data_provider data = {.source.ptr = body, .read_callback = upload};
    return nghttp2_submit_request(c->frames, NULL, head, 4, body ? &data : NULL, NULL);
}

static struct answer *client_get(struct client *c, const char *path)
{
    struct answer *a = answer_of(c, client_ask(c, "GET", path, NULL));
    client_wait(c, &a->closed, path);
    buf_reserve(&a->body, 1)[0] = '\0';
    return a;
}

static const struct http_server_options speaks_http2 = {.http2 = true};

static void requests_of_one_connection_do_not_wait_for_each_other(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    struct answer *held = answer_of(&c, client_ask(&c, "GET", "/hold", NULL));
    client_wait(&c, &s.is_handled, "the first request");
    struct http_exchange *first = s.held;
    struct str body = STR("some text");
    struct answer *posted = answer_of(&c, client_ask(&c, "POST", "/x%20y?a=b%2Fc", &body));
    client_wait(&c, &posted->closed, "the answer to the POST");
    assert_int_equal(posted->status, 200);
    assert_memory_equal(posted->body.data, "POST /x y a=b/c body=some text", 30);
    assert_false(held->closed);
    http_reply(first, 200, "text/plain", NULL, "late", 4);
    client_wait(&c, &held->closed, "the held answer");
    assert_memory_equal(held->body.data, "late", 4);
    client_close(&c);
    fixture_end(&s);
}

static void a_client_that_takes_nothing_of_one_stream_gets_the_others(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 1000);
    struct answer *large = answer_of(&c, client_ask(&c, "GET", "/stream", NULL));
    client_wait(&c, &s.is_drained, "the begin of the stream");
    mem_auto char *much = mem_zalloc(1 << 20);
    assert_int_equal(http_stream_write(s.held, much, 1 << 20), 1 << 20);
    http_stream_end(s.held);
    assert_int_equal(client_get(&c, "/other")->status, 200);
    assert_int_equal(large->body.len, 1000);
    assert_false(large->closed);
    client_close(&c);
    fixture_end(&s);
}

static struct answer *client_open_stream(struct client *c)
{
    struct answer *a = answer_of(c, client_ask(c, "GET", "/stream", NULL));
    c->server->is_drained = false;
    client_wait(c, &c->server->is_drained, "the begin of the stream");
    http_stream_on_drain(c->server->held, NULL);
    return a;
}

static void large_answers_share_their_connection_evenly(void **state)
{
    (void)state;
    enum { SIZE = 32 << 20 }; /* far more than the kernel holds */
    struct fixture s;
    struct client c;
    struct answer *large[2];
    struct http_exchange *x[2];
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 1 << 30);
    for (unsigned i = 0; i < 2; i++) {
        large[i] = client_open_stream(&c);
        x[i] = s.held;
    }
    mem_auto char *much = mem_zalloc(SIZE);
    for (unsigned i = 0; i < 2; i++) {
        http_stream_write(x[i], much, SIZE);
        http_stream_end(x[i]);
    }
    assert_int_equal(client_get(&c, "/small")->status, 200);
    assert_in_range(large[0]->body.len, 0, SIZE / 2);
    client_wait(&c, &large[0]->closed, "the end of the first answer");
    assert_in_range(large[1]->body.len, SIZE - SIZE / 16, SIZE);
    client_close(&c);
    fixture_end(&s);
}

/* Frames that nghttp2's client would not send. The head is GET /hold, by HPACK's static table. */
static void put_frame(struct buf *out, uint8_t type, uint8_t flags, uint32_t stream,
                      struct str body)
{
    const uint8_t head[] = {0,
                            0,
                            (uint8_t)body.n,
                            type,
                            flags,
                            0,
                            (uint8_t)(stream >> 16),
                            (uint8_t)(stream >> 8),
                            (uint8_t)stream};
    buf_append(out, head, sizeof head);
    buf_append(out, body.p, body.n);
}

/* Sends so many requests, each perhaps reset at once, and waits until the server has closed the connection. */
static void flood(struct fixture *s, unsigned requests, bool resets)
{
    buf_auto struct buf out = BUF_INIT;
    buf_puts(&out, NGHTTP2_CLIENT_MAGIC);
    put_frame(&out, NGHTTP2_SETTINGS, 0, 0, STR(""));
    for (unsigned i = 0; i < requests; i++) {
        put_frame(&out, NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | NGHTTP2_FLAG_END_STREAM,
                  2 * i + 1, STR("\x82\x86\x01\x01h\x04\x05/hold"));
        if (resets) put_frame(&out, NGHTTP2_RST_STREAM, 0, 2 * i + 1, STR("\0\0\0\x08"));
    }
    if (!resets) put_frame(&out, NGHTTP2_PING, 0, 1, STR("12345678")); /* a fault, which ends it */
    int fd = fixture_connect(s);
    char piece[4096];
    struct deadline end = deadline_new();
    for (size_t at = 0;;) {
        ssize_t n = send(fd, out.data + at, out.len - at, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n > 0) at += (size_t)n;
        uv_run(&s->loop, UV_RUN_NOWAIT);
        n = recv(fd, piece, sizeof piece, MSG_DONTWAIT);
        if (n == 0 || (n < 0 && errno == ECONNRESET)) break;
        if (deadline_has_passed(end)) fail_msg("the connection stays open");
    }
    close(fd);
}

static void streams_beyond_the_limit_are_not_handled(void **state)
{
    (void)state;
    struct fixture s;
    fixture_start(&s, speaks_http2);
    flood(&s, 2 * HTTP2_STREAMS_MAX, false);
    assert_int_equal(s.handled, HTTP2_STREAMS_MAX);
    fixture_end(&s);
}

static void a_client_that_resets_without_end_loses_its_connection(void **state)
{
    (void)state;
    enum { REQUESTS = 100000 }; /* what was read with the last allowed reset is still handled */
    struct fixture s;
    fixture_start(&s, speaks_http2);
    flood(&s, REQUESTS, true);
    assert_in_range(s.handled, HTTP2_STREAMS_MAX, REQUESTS / 4);
    fixture_end(&s);
}

static void a_stream_that_is_not_read_is_reset_and_its_connection_stays(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 1000);
    struct answer *stalled = client_open_stream(&c);
    static const char piece[10000];
    http_watch_client(s.held, 50);
    http_stream_write(s.held, piece, sizeof piece);
    client_wait(&c, &stalled->closed, "the reset");
    assert_int_equal(stalled->code, NGHTTP2_INTERNAL_ERROR);
    assert_int_equal(client_get(&c, "/next")->status, 200);
    client_close(&c);
    fixture_end(&s);
}

static void a_stream_tells_when_it_has_drained_and_how_it_ended(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    struct answer *whole = answer_of(&c, client_ask(&c, "GET", "/stream", NULL));
    client_wait(&c, &s.is_drained, "the begin of the stream");
    s.is_drained = false;
    http_stream_write(s.held, "one", 3);
    client_wait(&c, &s.is_drained, "the drain");
    assert_int_equal(http_stream_queued(s.held), 0);
    http_stream_end(s.held);
    client_wait(&c, &whole->closed, "its end");
    assert_int_equal(whole->code, NGHTTP2_NO_ERROR);
    struct answer *broken = answer_of(&c, client_ask(&c, "GET", "/stream", NULL));
    s.is_drained = false;
    client_wait(&c, &s.is_drained, "the second stream");
    http_stream_write(s.held, "two", 3);
    http_stream_break(s.held);
    client_wait(&c, &broken->closed, "its end");
    assert_int_equal(broken->body.len, 3);
    assert_int_equal(broken->code, NGHTTP2_INTERNAL_ERROR);
    client_close(&c);
    fixture_end(&s);
}

static void a_client_that_is_always_behind_takes_no_more_memory(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 1000);
    int32_t stream = client_ask(&c, "GET", "/stream", NULL);
    client_wait(&c, &s.is_drained, "the begin of the stream");
    static const char piece[10000];
    for (unsigned i = 0; i < 10; i++) http_stream_write(s.held, piece, sizeof piece);
    for (unsigned i = 0; i < 500; i++) {
        http_stream_write(s.held, piece, sizeof piece);
        nghttp2_submit_window_update(c.frames, NGHTTP2_FLAG_NONE, stream, sizeof piece);
        client_turn(&c);
    }
    assert_true(answer_of(&c, stream)->body.len > 4000000);
    assert_true(http_stream_queued(s.held) > 0);
    assert_in_range(s.held->stream->out.cap, 1, 1000000);
    client_close(&c);
    fixture_end(&s);
}

static void a_client_may_leave_one_request_and_go_on(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    int32_t stream = client_ask(&c, "GET", "/hold", NULL);
    client_wait(&c, &s.is_handled, "the request");
    nghttp2_submit_rst_stream(c.frames, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
    client_wait(&c, &s.is_destroyed, "the end of the exchange");
    assert_int_equal(client_get(&c, "/next")->status, 200);
    client_close(&c);
    fixture_end(&s);
}

/* As browsers do, which go to pages of pods through the API. */
static void cookies_in_several_fields_are_one_header(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    nghttp2_nv head[] = {FIELD(":method", "GET"),       FIELD(":scheme", "http"),
                         FIELD(":authority", "h"),      FIELD(":path", "/hold"),
                         FIELD("cookie", "session=1"),  FIELD("accept", "text/html"),
                         FIELD("cookie", "theme=dark"), FIELD("cookie", "lang=en")};
    nghttp2_submit_request(c.frames, NULL, head, sizeof head / sizeof *head, NULL, NULL);
    client_wait(&c, &s.is_handled, "the request");
    struct str name, value, path = http_path(s.held);
    unsigned cookies = 0;
    for (unsigned i = 0; http_header_at(s.held, i, &name, &value); i++)
        cookies += str_is(name, "cookie");
    assert_int_equal(cookies, 1);
    assert_true(str_is(http_header(s.held, "Cookie"), "session=1; theme=dark; lang=en"));
    assert_true(str_is(http_header(s.held, "Accept"), "text/html"));
    assert_true(str_is(path, "/hold"));
    client_close(&c);
    fixture_end(&s);
}

static void whitespace_around_a_value_is_dropped(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    nghttp2_nv head[] = {FIELD(":method", "GET"),           FIELD(":scheme", "http"),
                         FIELD(":authority", "h"),          FIELD(":path", "/hold"),
                         FIELD("authorization", "Bearer "), FIELD("accept", " \ta b\t")};
    nghttp2_submit_request(c.frames, NULL, head, sizeof head / sizeof *head, NULL, NULL);
    client_wait(&c, &s.is_handled, "the request");
    assert_true(str_is(http_header(s.held, "Authorization"), "Bearer"));
    assert_true(str_is(http_header(s.held, "Accept"), "a b"));
    client_close(&c);
    fixture_end(&s);
}

static void a_response_keeps_all_its_headers(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    struct answer *a = answer_of(&c, client_ask(&c, "GET", "/hold", NULL));
    client_wait(&c, &s.is_handled, "the request");
    buf_auto struct buf lines = BUF_INIT;
    for (unsigned i = 0; i < 100; i++) buf_printf(&lines, "X-Field-%u: %0700u\r\n", i, i);
    http_reply(s.held, 200, "text/plain", lines.data, "text", 4);
    client_wait(&c, &a->closed, "the response");
    assert_int_equal(a->status, 200);
    assert_int_equal(a->fields, 100 + 3); /* and Date, Content-Type, Content-Length */
    client_close(&c);
    fixture_end(&s);
}

static void a_request_that_is_too_large_or_too_slow_is_refused(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    struct http_server_options options = speaks_http2;
    options.body_max = 1000;
    options.request_ms = 50;
    fixture_start(&s, options);
    client_open(&c, &s, 65535);
    mem_auto char *much = mem_zalloc(5000);
    struct str body = {much, 5000};
    struct answer *large = answer_of(&c, client_ask(&c, "POST", "/large", &body));
    client_wait(&c, &large->closed, "the refusal");
    assert_int_equal(large->status, 413);
    struct answer *unknown = answer_of(&c, client_ask(&c, "UNKNOWN", "/", NULL));
    client_wait(&c, &unknown->closed, "the refusal");
    assert_int_equal(unknown->status, 405);
    nghttp2_nv head[] = {FIELD(":method", "POST"), FIELD(":scheme", "http"),
                         FIELD(":authority", "h"), FIELD(":path", "/slow")};
    struct answer *slow =
        answer_of(&c, nghttp2_submit_headers(c.frames, NGHTTP2_FLAG_NONE, -1, NULL, head, 4, NULL));
    client_wait(&c, &slow->closed, "the end of its time");
    assert_int_equal(slow->status, 408);
    assert_int_equal(s.handled, 0);
    client_close(&c);
    fixture_end(&s);
}

static void a_server_that_stops_sends_what_is_answered(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    struct answer *held = answer_of(&c, client_ask(&c, "GET", "/hold", NULL));
    client_wait(&c, &s.is_handled, "the request");
    http_reply(s.held, 200, "text/plain", NULL, "in time", 7);
    http_server_stop(s.server, fixture_on_stopped, &s);
    client_wait(&c, &c.gone, "the end of the connection");
    assert_true(held->closed && c.goaway);
    assert_int_equal(held->body.len, 7);
    client_close(&c);
    fixture_wait(&s.loop, &s.is_stopped, "the server to stop");
    fixture_loop_end(&s.loop);
    assert_int_equal(s.destroyed, 1);
}

static void a_client_that_expects_100_gets_it_before_its_body(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    struct str body = STR("ok");
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    nghttp2_nv head[] = {FIELD(":method", "POST"), FIELD(":scheme", "http"),
                         FIELD(":authority", "h"), FIELD(":path", "/x"),
                         FIELD("expect", "100-continue")};
    int32_t stream = nghttp2_submit_headers(c.frames, NGHTTP2_FLAG_NONE, -1, NULL, head, 5, NULL);
    struct answer *a = answer_of(&c, stream);
    client_get(&c, "/later");
    assert_int_equal(a->status, 100);
    nghttp2_data_provider data = {.source.ptr = &body, .read_callback = upload};
    nghttp2_submit_data(c.frames, NGHTTP2_FLAG_END_STREAM, stream, &data);
    client_wait(&c, &a->closed, "the answer");
    assert_int_equal(a->status, 200);
    expect_text(&a->body, "body=ok");
    client_close(&c);
    fixture_end(&s);
}

static void a_request_may_have_two_thousand_headers(void **state)
{
    (void)state;
    enum { PSEUDO = 4, FITTING = 1999 }; /* :authority becomes the header Host */
    static nghttp2_nv head[PSEUDO + FITTING + 1];
    const nghttp2_nv first[] = {FIELD(":method", "GET"), FIELD(":scheme", "http"),
                                FIELD(":authority", "h"), FIELD(":path", "/x"), FIELD("a", "b")};
    struct fixture s;
    struct client c;
    for (size_t i = 0; i < COUNT_OF(head); i++) head[i] = first[i < PSEUDO ? i : PSEUDO];
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    for (size_t more = 0; more < 2; more++) {
        struct answer *a = answer_of(
            &c, nghttp2_submit_request(c.frames, NULL, head, PSEUDO + FITTING + more, NULL, NULL));
        client_wait(&c, &a->closed, "the answer");
        assert_int_equal(a->status, more ? 431 : 200);
    }
    client_close(&c);
    fixture_end(&s);
}

static void a_server_that_drains_finishes_its_streams_and_takes_no_more(void **state)
{
    (void)state;
    struct fixture s;
    struct client c;
    fixture_start(&s, speaks_http2);
    client_open(&c, &s, 65535);
    struct answer *held = answer_of(&c, client_ask(&c, "GET", "/hold", NULL));
    client_wait(&c, &s.is_handled, "the request");
    struct answer *late = answer_of(&c, client_ask(&c, "POST", "/late", NULL));
    assert_false(http_server_drain(s.server));
    client_wait(&c, &late->closed, "the refusal of the late request");
    assert_true(c.goaway && !held->closed);
    assert_int_equal(late->code, NGHTTP2_REFUSED_STREAM);
    assert_false(http_server_drain(s.server));
    http_reply(s.held, 201, "text/plain", NULL, "made", 4);
    client_wait(&c, &c.gone, "the end of the connection");
    assert_true(held->closed && !held->code && held->status == 201);
    assert_int_equal(s.handled, 1);
    client_close(&c);
    fixture_drain(&s);
    fixture_end(&s);
}

static bool takes_held_upload(void *ctx, struct http_exchange *x)
{
    (void)ctx;
    return str_is(http_path(x), "/hold");
}

static void an_upload_waits_for_its_handler_and_other_streams_do_not(void **state)
{
    (void)state;
    enum { SIZE = 2 * HTTP2_WINDOW };
    struct fixture s;
    struct client c;
    fixture_start(&s, (struct http_server_options){
                          .http2 = true, .body_max = 1000, .takes_upload = takes_held_upload});
    client_open(&c, &s, 65535);
    mem_auto char *content = mem_alloc(SIZE);
    for (size_t i = 0; i < SIZE; i++) content[i] = (char)(i % 251);
    struct str left = {content, SIZE}, refused = {content, 1001};
    struct answer *a = answer_of(&c, client_ask(&c, "PUT", "/hold", &left));
    client_wait(&c, &s.is_handled, "the start of the upload");
    struct http_exchange *x = s.held;
    assert_int_equal(http_body(x).n, 0);
    struct answer *other = answer_of(&c, client_ask(&c, "PUT", "/other", &refused));
    client_wait(&c, &other->closed, "the refusal of the other body");
    assert_int_equal(other->status, 413);
    for (int i = 0; i < 10; i++) assert_int_equal(client_get(&c, "/other")->status, 200);
    assert_true(SIZE - left.n <= HTTP2_STREAM_WINDOW);

    buf_auto struct buf all = BUF_INIT, part = BUF_INIT;
    struct deadline end = deadline_new();
    for (bool complete = false; !complete && !deadline_has_passed(end); client_turn(&c)) {
        complete = http_upload_take(x, &part);
        buf_append(&all, part.data, part.len);
    }
    assert_int_equal(all.len, SIZE);
    assert_memory_equal(all.data, content, SIZE);
    http_reply(x, 204, NULL, NULL, NULL, 0);
    client_wait(&c, &a->closed, "the response");
    assert_int_equal(a->status, 204);
    client_close(&c);
    fixture_end(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_of_one_connection_do_not_wait_for_each_other),
        cmocka_unit_test(a_client_that_takes_nothing_of_one_stream_gets_the_others),
        cmocka_unit_test(large_answers_share_their_connection_evenly),
        cmocka_unit_test(streams_beyond_the_limit_are_not_handled),
        cmocka_unit_test(a_client_that_resets_without_end_loses_its_connection),
        cmocka_unit_test(a_stream_that_is_not_read_is_reset_and_its_connection_stays),
        cmocka_unit_test(a_stream_tells_when_it_has_drained_and_how_it_ended),
        cmocka_unit_test(a_client_that_is_always_behind_takes_no_more_memory),
        cmocka_unit_test(a_client_may_leave_one_request_and_go_on),
        cmocka_unit_test(cookies_in_several_fields_are_one_header),
        cmocka_unit_test(whitespace_around_a_value_is_dropped),
        cmocka_unit_test(a_response_keeps_all_its_headers),
        cmocka_unit_test(a_request_that_is_too_large_or_too_slow_is_refused),
        cmocka_unit_test(a_server_that_stops_sends_what_is_answered),
        cmocka_unit_test(a_server_that_drains_finishes_its_streams_and_takes_no_more),
        cmocka_unit_test(a_client_that_expects_100_gets_it_before_its_body),
        cmocka_unit_test(a_request_may_have_two_thousand_headers),
        cmocka_unit_test(an_upload_waits_for_its_handler_and_other_streams_do_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

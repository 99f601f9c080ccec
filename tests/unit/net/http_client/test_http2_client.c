/* The HTTP/2 client against our server. */
#include "net/fixture.h"

#include "net/http_client/http2_client.h"
#include "net/http_client/http_client.h"
#include "net/http_server/http_server.h"

struct peers {
    uv_loop_t loop;
    struct tls_config *server_tls, *client_tls;
    struct http_server *server;
    struct http2_client *client;
    bool held, stopped;
};

struct answer {
    int status;
    struct buf body;
    struct error err;
    bool done;
};

/* Sends the body back, if the request has its header. Other paths get no answer, or a broken one. */
static void peers_handle(void *ctx, struct http_exchange *x)
{
    struct str body = http_body(x);
    if (str_is(http_path(x), "/echo"))
        http_reply(x, str_is(http_header(x, "x-mark"), "1") ? 201 : 400, "text/plain", NULL, body.p,
                   body.n);
    else if (str_is(http_path(x), "/reset"))
        http_abort(x);
    else
        ((struct peers *)ctx)->held = true;
}

static void peers_start(struct peers *p, bool http2)
{
    *p = (struct peers){0};
    assert_int_equal(uv_loop_init(&p->loop), 0);
    p->server_tls = fixture_tls("server", TLS_PEER_REQUIRED);
    p->client_tls = fixture_tls("alice", TLS_PEER_REQUIRED);
    struct http_server_options options = {.loop = &p->loop,
                                          .address = "127.0.0.1:0",
                                          .tls = p->server_tls,
                                          .http2 = http2,
                                          .handle = peers_handle,
                                          .ctx = p};
    assert_int_equal(http_server_start(&p->server, &options, NULL), 0);
    p->client =
        http2_client_new(&p->loop, http_server_address(p->server), p->client_tls, NULL, NULL, 0);
}

static void peers_on_stopped(void *arg)
{
    ((struct peers *)arg)->stopped = true;
}

static void peers_stop_server(struct peers *p)
{
    if (!p->stopped) http_server_stop(p->server, peers_on_stopped, p);
    fixture_wait(&p->loop, &p->stopped, "the server to stop");
}

static void peers_end(struct peers *p)
{
    http2_client_close(p->client);
    peers_stop_server(p);
    fixture_loop_end(&p->loop);
    tls_config_free(p->server_tls);
    tls_config_free(p->client_tls);
}

static void answer_status(void *data, int status, struct str headers)
{
    assert_true(str_is(http_headers_find(headers, "Content-Type"), "text/plain"));
    ((struct answer *)data)->status = status;
}

static void answer_body(void *data, const void *bytes, size_t n)
{
    buf_append(&((struct answer *)data)->body, bytes, n);
}

static void answer_done(void *data, const struct error *err)
{
    struct answer *a = data;
    a->err = *err;
    a->done = true;
}

static int ask(struct peers *p, const char *target, struct str body, struct answer *a)
{
    static const struct http2_call_events events = {answer_status, answer_body, answer_done};
    const struct http2_call_request request = {"POST", target, "X-Mark: 1\r\n", body, NULL};
    *a = (struct answer){0};
    return http2_call(p->client, &request, &events, a, NULL);
}

/* More than the server takes at a time; the largest body is beyond its window. */
static void calls_pass_one_that_waits(void **state)
{
    (void)state;
    enum { CALLS = 300, LARGE = 600 * 1000 };
    static char text[LARGE];
    static struct answer answers[CALLS];
    struct answer waiting;
    struct peers p;
    for (size_t i = 0; i < LARGE; i++) text[i] = (char)(i * 7 + (i >> 10));
    peers_start(&p, true);
    assert_int_equal(ask(&p, "/hold", STR(""), &waiting), 0);
    for (size_t i = 0; i < CALLS; i++)
        assert_int_equal(ask(&p, "/echo", (struct str){text + i, i ? i : LARGE}, &answers[i]), 0);
    for (size_t i = 0; i < CALLS; i++) {
        fixture_wait(&p.loop, &answers[i].done, "an answer");
        assert_int_equal(answers[i].err.code, 0);
        assert_int_equal(answers[i].status, 201);
        assert_true(str_eq(buf_str(&answers[i].body), (struct str){text + i, i ? i : LARGE}));
        buf_free(&answers[i].body);
    }
    assert_int_equal(http2_client_calls_max(p.client), 250);
    assert_false(waiting.done);
    peers_end(&p);
    assert_int_equal(waiting.err.code, E_CLOSED);
}

static void a_reset_ends_one_call(void **state)
{
    (void)state;
    struct answer a;
    struct peers p;
    peers_start(&p, true);
    assert_int_equal(ask(&p, "/reset", STR(""), &a), 0);
    fixture_wait(&p.loop, &a.done, "the reset");
    assert_int_equal(a.err.code, E_CLOSED);
    assert_int_equal(ask(&p, "/echo", STR(""), &a), 0);
    fixture_wait(&p.loop, &a.done, "an answer");
    assert_int_equal(a.status, 201);
    peers_end(&p);
}

static void calls_end_with_the_server(void **state)
{
    (void)state;
    struct answer a;
    struct peers p;
    peers_start(&p, true);
    assert_int_equal(ask(&p, "/hold", STR(""), &a), 0);
    fixture_wait(&p.loop, &p.held, "the request");
    peers_stop_server(&p);
    fixture_wait(&p.loop, &a.done, "the end of the call");
    assert_int_not_equal(a.err.code, 0);
    assert_int_not_equal(ask(&p, "/echo", STR(""), &a), 0);
    peers_end(&p);
}

static void a_server_without_http2_gets_no_request(void **state)
{
    (void)state;
    struct answer a;
    struct peers p;
    peers_start(&p, false);
    assert_int_equal(ask(&p, "/hold", STR(""), &a), 0);
    fixture_wait(&p.loop, &a.done, "the refusal");
    assert_int_equal(a.err.code, E_INVALID);
    assert_non_null(strstr(a.err.text, "does not speak HTTP/2"));
    peers_end(&p);
    assert_false(p.held);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_pass_one_that_waits),
        cmocka_unit_test(a_reset_ends_one_call),
        cmocka_unit_test(calls_end_with_the_server),
        cmocka_unit_test(a_server_without_http2_gets_no_request),
    };
    return cmocka_run_group_tests(tests, fixture_pki, fixture_pki_remove);
}

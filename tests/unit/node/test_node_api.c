/* The node's calls to the API: from several threads at a time, and with masters that are away. */
#include "net/fixture.h"

#include "net/http_server/http_server.h"
#include "node/api/node_api.h"
#include "proto/codec/json.h"

#include <pthread.h>
#include <stdatomic.h>

/* A master's API server, on a thread of its own. */
struct master {
    uv_loop_t loop;
    uv_async_t stop;
    struct http_server *server;
    pthread_t thread;
    int status; /* that it answers with */
    atomic_uint calls;
    struct buf seen; /* of the last call */
    char address[32];
};

static void on_request(void *ctx, struct http_exchange *x)
{
    struct master *m = ctx;
    struct str method = http_method(x), target = http_target(x), body = http_body(x);
    struct str token = http_header(x, "Authorization"), type = http_header(x, "Content-Type");
    buf_auto struct buf answer = BUF_INIT;
    buf_clear(&m->seen);
    buf_printf(&m->seen, "%.*s %.*s %.*s %.*s %.*s", (int)method.n, method.p, (int)target.n,
               target.p, (int)token.n, token.p ? token.p : "", (int)type.n, type.p ? type.p : "",
               (int)body.n, body.p ? body.p : "");
    buf_puts(&answer, "{\"seen\":");
    json_write_str((struct str){m->seen.data, m->seen.len}, &answer);
    buf_putc(&answer, '}');
    m->calls++;
    http_reply(x, m->status, "application/json", NULL, answer.data, answer.len);
}

static void on_stop(uv_async_t *stop)
{
    struct master *m = stop->data;
    uv_close((uv_handle_t *)stop, NULL);
    http_server_stop(m->server, NULL, NULL);
}

static void *run(void *arg)
{
    struct master *m = arg;
    uv_run(&m->loop, UV_RUN_DEFAULT);
    return NULL;
}

static struct tls_config *server_tls, *client_tls;

static void master_start(struct master *m, int status)
{
    struct error err = {0};
    *m = (struct master){.status = status};
    uv_loop_init(&m->loop);
    uv_async_init(&m->loop, &m->stop, on_stop);
    m->stop.data = m;
    struct http_server_options o = {.loop = &m->loop,
                                    .address = "127.0.0.1:0",
                                    .tls = server_tls,
                                    .handle = on_request,
                                    .ctx = m};
    assert_int_equal(http_server_start(&m->server, &o, &err), 0);
    snprintf(m->address, sizeof m->address, "%s", http_server_address(m->server));
    assert_int_equal(pthread_create(&m->thread, NULL, run, m), 0);
}

static void master_stop(struct master *m)
{
    uv_async_send(&m->stop);
    pthread_join(m->thread, NULL);
    assert_int_equal(uv_loop_close(&m->loop), 0);
    buf_free(&m->seen);
}

static void welcome(struct node_api *api, const char *first, const char *second, const char *token)
{
    buf_auto struct buf addresses = BUF_INIT;
    mp_put_array(&addresses, 2);
    mp_put_z(&addresses, first);
    mp_put_z(&addresses, second);
    node_api_welcome(api, (struct str){addresses.data, addresses.len}, str_of(token));
}

static int call(struct node_api *api, const char *method, const char *body, struct buf *seen)
{
    buf_auto struct buf answer = BUF_INIT;
    struct error err = {0};
    int rc =
        node_api_call(api, method, "/api/v1/services?limit=5", str_of(body), 5000, &answer, &err);
    struct str text = mp_str(mp_get(mp_read(answer.data, answer.len), "seen"));
    buf_clear(seen);
    buf_append(seen, text.p, text.n);
    if (rc < 0) buf_puts(seen, err.text);
    return rc;
}

static void calls_carry_the_latest_token(void **state)
{
    struct node_api *api = node_api_new(client_tls);
    buf_auto struct buf seen = BUF_INIT;
    struct master m;
    (void)state;
    master_start(&m, 200);
    assert_int_equal(call(api, "GET", NULL, &seen), E_BUSY);
    assert_non_null(strstr(seen.data, "have not given this node access"));
    welcome(api, m.address, m.address, "one");
    assert_int_equal(call(api, "GET", NULL, &seen), 200);
    assert_string_equal(seen.data, "GET /api/v1/services?limit=5 Bearer one  ");
    welcome(api, m.address, m.address, "two");
    assert_int_equal(call(api, "POST", "{}", &seen), 200);
    assert_string_equal(seen.data, "POST /api/v1/services?limit=5 Bearer two application/json {}");
    assert_int_equal(call(api, "PATCH", "{}", &seen), 200);
    assert_non_null(strstr(seen.data, "application/merge-patch+json {}"));
    node_api_free(api);
    master_stop(&m);
}

static void another_master_answers_for_one_that_is_away(void **state)
{
    struct node_api *api = node_api_new(client_tls);
    buf_auto struct buf seen = BUF_INIT;
    struct master gone, leaderless, good;
    (void)state;
    master_start(&gone, 200);
    master_stop(&gone);
    master_start(&leaderless, 503);
    master_start(&good, 404);
    welcome(api, gone.address, good.address, "t");
    assert_int_equal(call(api, "POST", "{}", &seen), 404);
    welcome(api, leaderless.address, good.address, "t");
    assert_int_equal(call(api, "GET", NULL, &seen),
                     404); /* begins with the one that answered last */
    assert_int_equal(leaderless.calls, 0);
    welcome(api, good.address, leaderless.address, "t");
    assert_int_equal(call(api, "GET", NULL, &seen), 404);
    assert_int_equal(leaderless.calls, 1);
    /* It may have passed a write on. The next call goes elsewhere. */
    welcome(api, leaderless.address, good.address, "t");
    assert_int_equal(call(api, "POST", "{}", &seen), 503);
    assert_int_equal(call(api, "POST", "{}", &seen), 404);
    welcome(api, gone.address, gone.address, "t");
    assert_true(call(api, "GET", NULL, &seen) < 0);
    assert_non_null(strstr(seen.data, "GET /api/v1/services"));
    node_api_free(api);
    master_stop(&leaderless);
    master_stop(&good);
}

enum { THREADS = 4, CALLS = 8 };

static void *call_often(void *api)
{
    buf_auto struct buf seen = BUF_INIT;
    for (unsigned i = 0; i < CALLS; i++)
        if (call(api, "GET", NULL, &seen) != 200) return NULL;
    return api;
}

static void threads_call_while_the_token_changes(void **state)
{
    struct node_api *api = node_api_new(client_tls);
    pthread_t threads[THREADS];
    struct master m;
    (void)state;
    master_start(&m, 200);
    welcome(api, m.address, m.address, "first");
    for (unsigned i = 0; i < THREADS; i++) pthread_create(&threads[i], NULL, call_often, api);
    while (m.calls < THREADS * CALLS / 2) welcome(api, m.address, m.address, "a longer one");
    for (unsigned i = 0; i < THREADS; i++) {
        void *good;
        pthread_join(threads[i], &good);
        assert_non_null(good);
    }
    assert_int_equal(m.calls, THREADS * CALLS);
    node_api_free(api);
    master_stop(&m);
}

static int setup(void **state)
{
    if (fixture_pki(state)) return -1;
    server_tls = fixture_tls("server", TLS_PEER_OPTIONAL);
    return tls_config_client(&client_tls, fixture_file("ca.crt"), NULL);
}

static int teardown(void **state)
{
    tls_config_free(server_tls);
    tls_config_free(client_tls);
    return fixture_pki_remove(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_carry_the_latest_token),
        cmocka_unit_test(another_master_answers_for_one_that_is_away),
        cmocka_unit_test(threads_call_while_the_token_changes),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}

/* Clients that read slowly, disconnect in the middle, or request a long history. */
#include "api/local_http.h"
#include "api/server/api_internal.h"
#include "api/watch/watch.h"

/* A configmap of about 100 KB. */
static void put_big(struct local_cluster *c, const char *name, unsigned turn)
{
    buf_auto struct buf body = BUF_INIT;
    buf_printf(&body, "{\"metadata\":{\"name\":\"%s\"},\"data\":{\"turn\":\"%u\",\"k\":\"", name,
               turn);
    for (unsigned i = 0; i < 5000; i++) buf_puts(&body, "aaaaaaaaaabbbbbbbbbb");
    buf_puts(&body, "\"}}");
    mem_auto char *path = mem_printf(CONFIGMAPS "/%s", name);
    if (turn == 0)
        request(c, "POST", CONFIGMAPS, body.data);
    else
        request(c, "PUT", path, body.data);
    assert_in_range(last_response->status, 200, 201);
}

static void run_loop_for(struct local_cluster *c, unsigned ms)
{
    uint64_t until = uv_hrtime() + ms * 1000000ull;
    while (uv_hrtime() < until) uv_run(&c->loop, UV_RUN_NOWAIT);
}

static void a_slow_watch_misses_nothing_and_does_not_delay_others(void **state)
{
    enum { TURNS = 200 }; /* 20 MB: more than the socket buffers and WATCH_LAG_MAX */
    struct local_cluster *c = *state;
    struct response *slow = watch_open(c, CONFIGMAPS "?watch=true&resourceVersion=1");
    struct response *quick = watch_open(c, CONFIGMAPS "?watch=true&resourceVersion=1");
    watch_wait(c, slow, 0);
    watch_wait(c, quick, 0);
    http_call_pause(slow->call, true);
    for (unsigned i = 0; i < TURNS; i++) put_big(c, "a", i);
    watch_wait(c, quick, TURNS);
    run_loop_for(c, 1100); /* a tick or two: a slow client is not disconnected */
    http_call_pause(slow->call, false);
    watch_wait(c, slow, TURNS);
    for (unsigned i = 0; i < TURNS; i++) {
        char revision[16];
        snprintf(revision, sizeof revision, "%u", i + 2);
        assert_text(watch_event(slow, i), "object.metadata.resourceVersion", revision);
    }
    response_free(c, slow);
    response_free(c, quick);
}

/* Many changes may arrive at once, and a client that begins to watch gets them all. */
static void a_slow_watch_buffers_only_a_part_of_a_large_batch(void **state)
{
    enum { TURNS = 150 }; /* 15 MB: more than the buffers of sockets */
    struct local_cluster *c = *state;
    c->lags = true;
    for (unsigned i = 0; i < TURNS; i++) {
        mem_auto char *name = mem_printf("a%u", i);
        put_big(c, name, 0);
    }
    c->lags = false;
    local_feed_flush(c);
    run_loop_for(c, 10);
    struct response *slow = watch_open(c, CONFIGMAPS "?watch=true&resourceVersion=1");
    while (list_empty(&c->api->watches->watches)) uv_run(&c->loop, UV_RUN_ONCE);
    http_call_pause(slow->call, true);
    struct watch *w = container_of(c->api->watches->watches.next, struct watch, link);
    size_t queued = 0, before;
    do { /* until the sockets' buffers are full */
        before = queued;
        run_loop_for(c, 50);
        queued = http_stream_queued(w->request->x);
    } while (!queued || queued != before);
    assert_in_range(queued, 1, WATCH_AHEAD + 200 * 1000);
    http_call_pause(slow->call, false);
    watch_wait(c, slow, TURNS);
    response_free(c, slow);
}

static void a_long_history_is_sent_as_fast_as_the_client_reads(void **state)
{
    enum { TURNS = 100 };
    struct local_cluster *c = *state;
    for (unsigned i = 0; i < TURNS; i++) put_big(c, "a", i);
    /* The ring of a second instance has none of these changes. */
    struct api *first = c->api;
    assert_int_equal(local_cluster_listen(c, "127.0.0.1:0"), 0);
    struct api *second = c->api;
    struct response *w = watch_open(c, CONFIGMAPS "?watch=true&resourceVersion=1");
    while (!w->status) uv_run(&c->loop, UV_RUN_ONCE);
    http_call_pause(w->call, true);
    run_loop_for(c, 200);
    http_call_pause(w->call, false);
    watch_wait(c, w, TURNS);
    for (unsigned i = 0; i < TURNS; i++) {
        char revision[16];
        snprintf(revision, sizeof revision, "%u", i + 2);
        assert_text(watch_event(w, i), "object.metadata.resourceVersion", revision);
    }
    put_big(c, "a", TURNS);
    watch_wait(c, w, TURNS + 1);
    response_free(c, w);
    c->api = first;
    c->other_api = second;
}

static void a_long_list_is_sent_as_fast_as_the_client_reads(void **state)
{
    struct local_cluster *c = *state;
    for (unsigned i = 0; i < 60; i++) {
        char name[8];
        snprintf(name, sizeof name, "a%u", i);
        put_big(c, name, 0);
    }
    struct response *list = watch_open(c, CONFIGMAPS);
    while (!list->status) uv_run(&c->loop, UV_RUN_ONCE);
    http_call_pause(list->call, true);
    run_loop_for(c, 100);
    http_call_pause(list->call, false);
    response_wait(c, list);
    assert_int_equal(list->err.code, 0);
    assert_true(list->body.len > 60 * 100000);
    assert_int_equal(json_parse(list->body.data, list->body.len, &list->doc, NULL), 0);
    assert_int_equal(mp_get(mp_read(list->doc.data, list->doc.len), "items").count, 60);
    response_free(c, list);
}

static void clients_can_disconnect_at_any_time(void **state)
{
    struct local_cluster *c = *state;
    static const char *const targets[] = {CONFIGMAPS,
                                          CONFIGMAPS "?watch=true",
                                          CONFIGMAPS "?watch=true&resourceVersion=1",
                                          CONFIGMAPS
                                          "?resourceVersion=1&resourceVersionMatch=Exact",
                                          CONFIGMAPS "/a",
                                          "/readyz"};
    put_big(c, "a", 0);
    for (unsigned turns = 0; turns < 12; turns++)
        for (size_t i = 0; i < sizeof targets / sizeof *targets; i++) {
            struct response *a = watch_open(c, targets[i]);
            for (unsigned t = 0; t < turns && !a->done; t++) uv_run(&c->loop, UV_RUN_NOWAIT);
            response_free(c, a);
        }
    struct response *write =
        request_begin(c, "POST", CONFIGMAPS, NULL, STR("{\"metadata\":{\"name\":\"orphan\"}}"));
    for (unsigned t = 0; t < 6 && !write->done; t++) uv_run(&c->loop, UV_RUN_NOWAIT);
    response_free(c, write);
    run_loop_for(c, 50);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_slow_watch_misses_nothing_and_does_not_delay_others),
        TEST(a_slow_watch_buffers_only_a_part_of_a_large_batch),
        TEST(a_long_history_is_sent_as_fast_as_the_client_reads),
        TEST(a_long_list_is_sent_as_fast_as_the_client_reads),
        TEST(clients_can_disconnect_at_any_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

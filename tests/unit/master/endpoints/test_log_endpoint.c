/* The stream of the log, from a store without a master. */
#include "store/scratch.h"

#include "master/endpoints/endpoints.h"
#include "net/http_client/http_client.h"
#include "net/http_server/http_server.h"
#include "proto/log/event.h"

#include <uv.h>

/* Even a fast machine needs many time slices to read so many entries. */
enum { ENTRIES = 16000, EVENTS = 200 };

struct reader {
    int status;
    bool done;
    size_t bytes;
    unsigned turns; /* of the loop, while the answer was under way */
};

/* Each entry creates as many ConfigMaps. */
static void write_log(struct scratch *t)
{
    static const struct store_identity identity = {
        .cluster = "5f0e2c0a-0000-4000-8000-000000000001", .server_id = 1};
    struct entry_writer w = {0};
    buf_auto struct buf body = BUF_INIT, entry = BUF_INIT;
    mp_put_map(&body, 0);
    struct doc *doc = doc_from_buf(&body);
    struct event e = {.type = EVENT_CREATED,
                      .kind = kind_configmap,
                      .ns = STR("default"),
                      .name = STR("x"),
                      .body = doc};
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    for (unsigned i = 0; i < EVENTS; i++) entry_event(&w, &e);
    entry_finish(&w, 1000, 1, &entry);
    entry_free(&w);
    doc_unref(doc);
    t->options.no_sync = true;
    t->options.segment_bytes = 0;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    for (unsigned i = 1; i <= ENTRIES; i++) {
        struct record record = {.index = i,
                                .term = 1,
                                .type = 1,
                                .first_revision = 1 + (i - 1) * EVENTS,
                                .time_ms = 1000,
                                .payload = {entry.data, entry.len}};
        assert_ok(t, store_append(t->store, &record, 1, &t->err));
    }
    store_committed_set(t->store, ENTRIES);
}

static void serve(void *ctx, struct http_exchange *x)
{
    log_endpoint_stream(ctx, x, NULL);
}

static void on_status(struct http_call *c, int status, struct str type)
{
    (void)type;
    ((struct reader *)http_call_data(c))->status = status;
}

static void on_body(struct http_call *c, const void *bytes, size_t n)
{
    (void)bytes;
    ((struct reader *)http_call_data(c))->bytes += n;
}

static void on_done(struct http_call *c, const struct error *err)
{
    assert_int_equal(err->code, 0);
    ((struct reader *)http_call_data(c))->done = true;
}

static void count_turn(uv_prepare_t *prepare)
{
    struct reader *r = prepare->data;
    r->turns += r->status && !r->done;
}

static void on_stopped(void *arg)
{
    (void)arg;
}

static void others_have_their_turn_while_a_log_without_matches_is_read(void **state)
{
    static const struct http_call_events events = {on_status, on_body, on_done};
    struct scratch *t = *state;
    struct reader reader = {0};
    struct http_server *server;
    uv_loop_t loop;
    uv_prepare_t prepare;
    write_log(t);
    uv_loop_init(&loop);
    uv_prepare_init(&loop, &prepare);
    prepare.data = &reader;
    uv_prepare_start(&prepare, count_turn);
    struct endpoints edge = {.store = t->store, .loop = &loop};
    struct http_server_options options = {
        .loop = &loop, .address = "127.0.0.1:0", .handle = serve, .ctx = &edge};
    assert_ok(t, http_server_start(&server, &options, &t->err));
    struct http_client *client = http_client_new(&loop, http_server_address(server), NULL);
    http_call(client, "GET", "/logship/log?kind=secrets", NULL, NULL, 0, 0, &events, &reader);
    while (!reader.done) uv_run(&loop, UV_RUN_ONCE);
    assert_int_equal(reader.status, 200);
    assert_int_equal(reader.bytes, 0);
    assert_in_range(reader.turns, 2, 1000 * 1000);
    http_client_close(client);
    http_server_stop(server, on_stopped, NULL);
    uv_close((uv_handle_t *)&prepare, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(others_have_their_turn_while_a_log_without_matches_is_read,
                                        scratch_setup, scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* When the agent may skip a listing, and the stream of events on which that depends. */
#include "node/cri/cri_events.h"

#include "deadline.h"
#include "grpc_server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void only_an_open_stream_without_recent_news_is_quiet(void **state)
{
    (void)state;
    enum { LATER = RELIST_AFTERMATH_MS };
    static const struct {
        const char *what;
        uint64_t after_ms, news;
        bool is_closed, misses, is_quiet;
    } steps[] = {
        {.what = "no stream", .after_ms = 100 * LATER, .is_closed = true},
        {.what = "a new connection", .after_ms = LATER, .news = 1},
        {.what = "its aftermath", .after_ms = LATER - 1, .news = 1},
        {.what = "silence", .after_ms = 1, .news = 1, .is_quiet = true},
        {.what = "an event", .after_ms = 1, .news = 2},
        {.what = "silence after it", .after_ms = LATER, .news = 2, .is_quiet = true},
        {.what = "an exit without an event", .after_ms = 1, .news = 2, .misses = true},
        {.what = "long after that exit", .after_ms = 100 * LATER, .news = 2},
        {.what = "the next event", .after_ms = 1, .news = 3},
        {.what = "silence after that", .after_ms = LATER, .news = 3, .is_quiet = true},
        {.what = "a broken stream", .after_ms = 1, .news = 3, .is_closed = true},
        {.what = "long after the break", .after_ms = 100 * LATER, .news = 3, .is_closed = true},
        {.what = "a reconnection", .after_ms = LATER, .news = 4},
        {.what = "silence at last", .after_ms = LATER, .news = 4, .is_quiet = true},
        {.what = "a break and a reconnection between two calls", .after_ms = 1, .news = 5},
    };
    struct relist r = {0};
    uint64_t now_ms = 0;
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        const struct relist_stream stream = {.is_open = !steps[i].is_closed, .news = steps[i].news};
        now_ms += steps[i].after_ms;
        r.has_missed |= steps[i].misses;
        if (relist_is_quiet(&r, stream, now_ms) != steps[i].is_quiet) fail_msg("%s", steps[i].what);
    }
}

/* The server ends each stream after one event, so the fourth news is the event of a second connection. */
static void each_runtime_is_followed_again_after_its_stream_ends(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"containerd://1.7.24", ":path: /containerd.services.events.v1.Events/Subscribe\n"},
        {"containerd://v2.2.0", ":path: /runtime.v1.RuntimeService/GetContainerEvents\n"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct grpc_server s = {.status = "0"};
        grpc_server_answer(&s, "any", 3);
        grpc_server_start(&s, false);
        struct cri *cri = cri_new(s.address);
        struct cri_events *e = cri_events_start(cri, cases[i][0]);
        for (struct deadline d = deadline_new();; usleep(1000)) {
            struct relist_stream stream = cri_events_state(e);
            if (stream.news >= 4 && !stream.is_open) break;
            assert_false(deadline_has_passed(d));
        }
        cri_events_stop(e);
        grpc_server_end(&s);
        cri_free(cri);
        assert_non_null(strstr(s.headers, cases[i][1]));
    }
    assert_false(cri_events_state(NULL).is_open);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_open_stream_without_recent_news_is_quiet),
        cmocka_unit_test(each_runtime_is_followed_again_after_its_stream_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

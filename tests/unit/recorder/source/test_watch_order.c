/* Tests how the events of many watches are read, ordered and thinned out. */
#include "client/watch_stream.h"
#include "recorder/source/heartbeats.h"
#include "recorder/source/reorder.h"
#include "recorder/source/responses.h"

#include "base/mem.h"
#include "client/list_pager.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct doc *parse_quoted(const char *text)
{
    mem_auto char *json = mem_strdup(text);
    buf_auto struct buf packed = BUF_INIT;
    for (char *c = json; (c = strchr(c, '\''));) *c = '"';
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    return doc_from_buf(&packed);
}

enum { WATCHES = 5, CHANGES = 2000, HOLD = 50 };

/* Change i happens at time i. Each watch delays its changes at random, but keeps their order. */
static void check_delays(unsigned seed, int delay_max)
{
    struct reorder_queue q = {0};
    int watch[CHANGES], arrival[CHANGES], busy[WATCHES] = {0};
    uint64_t next_of[WATCHES] = {0}, next = 0;
    size_t total = 0, count;
    for (int i = 0; i < CHANGES; i++) {
        int w = watch[i] = rand_r(&seed) % WATCHES, at = i + rand_r(&seed) % delay_max;
        arrival[i] = busy[w] = at > busy[w] ? at : busy[w];
    }
    for (int now = 0; now < CHANGES + delay_max + HOLD; now++) {
        for (int i = now > delay_max ? now - delay_max : 0; i <= now && i < CHANGES; i++)
            if (arrival[i] == now)
                reorder_add(&q,
                            (struct reorder_item){.seen = {.object = doc_empty(), .time_ms = now},
                                                  .arrived_ms = now,
                                                  .order = (uint64_t)i + (watch[i] ? 0 : 1000000),
                                                  .is_apart = !watch[i],
                                                  .position = (uint64_t)i});
        mem_auto struct reorder_item *taken = reorder_take(&q, now - HOLD, &count);
        for (size_t k = 0; k < count; k++, total++) {
            uint64_t i = taken[k].position;
            assert_true(i >= next_of[watch[i]]);
            assert_true(delay_max > HOLD || !watch[i] || i >= next);
            assert_true(now <= arrival[i] + HOLD);
            assert_in_range(taken[k].seen.time_ms, i, arrival[i]);
            assert_true(!k || taken[k].seen.time_ms >= taken[k - 1].seen.time_ms);
            next_of[watch[i]] = i + 1;
            if (watch[i]) next = i + 1;
            doc_unref(taken[k].seen.object);
        }
    }
    assert_int_equal(total, CHANGES);
    assert_int_equal(q.bytes, 0);
    mem_free(q.items);
}

static void short_delays_are_sorted_out_and_no_watch_is_reordered(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    check_delays(seed, HOLD);
    check_delays(seed, 4 * HOLD);
}

static void estimated_times_follow_the_versions_and_precede_the_arrival(void **state)
{
    (void)state;
    const int64_t estimated[] = {20, 5, 30, 900}, expected[] = {20, 20, 30, 100};
    struct reorder_queue q = {0};
    size_t count;
    for (size_t i = COUNT_OF(estimated); i--;)
        reorder_add(&q,
                    (struct reorder_item){.seen = {.object = doc_empty(), .time_ms = estimated[i]},
                                          .arrived_ms = 100,
                                          .order = i});
    mem_auto struct reorder_item *taken = reorder_take(&q, 100, &count);
    assert_int_equal(count, COUNT_OF(expected));
    for (size_t i = 0; i < COUNT_OF(expected); i++) {
        assert_int_equal(taken[i].order, i);
        assert_int_equal(taken[i].seen.time_ms, expected[i]);
        doc_unref(taken[i].seen.object);
    }
    mem_free(q.items);
}

static bool renew(struct heartbeats *h, const char *holder, int now_ms)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'l','resourceVersion':'%d'},'spec':{'"
                                     "holderIdentity':'%s','renewTime':%d}}",
                                     now_ms, holder, now_ms);
    doc_auto struct doc *lease = parse_quoted(text);
    return heartbeats_hold(
        h, &(struct observation){.kind = kind_lease, .object = lease, .is_deleted = !*holder},
        now_ms);
}

static void only_the_last_renewal_is_recorded(void **state)
{
    (void)state;
    struct heartbeats h = {0};
    buf_auto struct buf out = BUF_INIT;
    assert_false(renew(&h, "a", 1));
    assert_true(renew(&h, "a", 2));
    assert_false(renew(&h, "b", 3));
    assert_int_equal(h.held, 0);
    assert_true(renew(&h, "b", 4));
    assert_true(renew(&h, "b", 5));
    heartbeats_release(&h, 4 + HEARTBEAT_QUIET_MS, &out);
    assert_int_equal(out.len, 0);
    heartbeats_release(&h, 5 + HEARTBEAT_QUIET_MS, &out);
    assert_int_equal(out.len, sizeof(struct observation));
    doc_auto struct doc *last = ((struct observation *)(void *)out.data)->object;
    assert_int_equal(doc_path(last, "spec.renewTime").i, 5);
    assert_false(renew(&h, "b", HEARTBEAT_EVERY_MS));
    assert_true(renew(&h, "b", 2 * HEARTBEAT_EVERY_MS - 1));
    assert_false(renew(&h, "b", 2 * HEARTBEAT_EVERY_MS));
    assert_true(renew(&h, "b", 2 * HEARTBEAT_EVERY_MS + 1));
    assert_false(renew(&h, "", 2 * HEARTBEAT_EVERY_MS + 2));
    assert_int_equal(h.held + h.objects.count, 0);
    heartbeats_free(&h);
}

static void errors_are_never_taken_for_objects(void **state)
{
    (void)state;
    buf_auto struct buf packed = BUF_INIT;
    doc_auto struct doc *status = parse_quoted("{'kind':'Status'}"),
                        *nameless = parse_quoted("{'items':[{}]}");
    struct watch_line line;
    list_pager_auto struct list_pager pager = {0};
    struct list_page page;
    assert_int_equal(watch_stream_parse(STR("{\"type\":\"ERROR\",\"object\":{\"code\":410}}"),
                                        &packed, &line, NULL),
                     E_GONE);
    assert_int_equal(
        watch_stream_parse(STR("{\"type\":\"ADDED\",\"object\":{}}"), &packed, &line, NULL),
        E_INVALID);
    assert_int_equal(watch_stream_parse(STR("<html>"), &packed, &line, NULL), E_INVALID);
    assert_int_equal(list_pager_take(&pager, doc_root(status), &page, NULL), E_INVALID);
    assert_int_equal(list_pager_take(&pager, doc_root(nameless), &page, NULL), E_INVALID);
}

static void a_deletion_is_dated_at_the_start_of_its_grace_period(void **state)
{
    (void)state;
    doc_auto struct doc *pod = parse_quoted(
        "{'metadata':{'deletionTimestamp':'1970-01-01T00:00:50Z','deletionGracePeriodSeconds':30,"
        "'managedFields':[{'time':'1970-01-01T00:00:10Z'}]}}");
    assert_int_equal(observation_written_ms(doc_root(pod)), 20000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_delays_are_sorted_out_and_no_watch_is_reordered),
        cmocka_unit_test(estimated_times_follow_the_versions_and_precede_the_arrival),
        cmocka_unit_test(only_the_last_renewal_is_recorded),
        cmocka_unit_test(errors_are_never_taken_for_objects),
        cmocka_unit_test(a_deletion_is_dated_at_the_start_of_its_grace_period),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Tests where a node looks for another site, and when it moves there. */
#include "node/identity/site_search.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct mp answer_of(const char *branch, const char *silent, struct buf *packed)
{
    mem_auto char *json = mem_printf("{\"masters\":[{\"api\":\"a:1\"},{\"api\":\"b:1\"}],"
                                     "\"sites\":{\"branch\":\"%s\",\"silent\":[%s]}}",
                                     branch, silent);
    buf_clear(packed);
    assert_int_equal(json_parse(json, strlen(json), packed, NULL), 0);
    return mp_read_buf(packed);
}

static void only_silent_masters_are_polled_and_only_a_successor_wins(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    struct site_search s = {0};
    site_search_note_welcome(&s, &(struct branch_path){0}, false);
    site_search_note_answer(&s, "a:1", answer_of("7 0 7", "", &b));
    assert_int_equal(site_search_targets(&s)->count, 0);
    site_search_note_answer(&s, "a:1", answer_of("7 0 7", "\"b:1\"", &b));
    assert_string_equal(site_search_targets(&s)->at[0], "b:1");
    assert_false(site_search_wants(&s, answer_of("7 0 7", "", &b)));
    assert_false(site_search_wants(&s, answer_of("9 1 9 8", "", &b)));
    assert_true(site_search_wants(&s, answer_of("7 1 7 8", "", &b)));
    assert_null(s.found);
    site_search_note_answer(&s, "b:1", mp_read_buf(&b));
    assert_string_equal(s.found, "b:1");
}

static void a_node_at_a_restored_copy_looks_for_its_own_site(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    const struct branch_path own = {7, 1, 2, {7, 8}};
    struct site_search s = {0};
    site_search_note_welcome(&s, &own, false);
    site_search_note_answer(&s, "b:1", answer_of("7 1 7 8", "", &b));
    s.is_connected = false;
    site_search_note_answer(&s, "a:1", answer_of("", "", &b));
    assert_int_equal(site_search_targets(&s)->count, 0);
    site_search_note_welcome(&s, &own, true);
    assert_int_equal(site_search_targets(&s)->count, 2);
    assert_false(site_search_wants(&s, answer_of("7 0 7", "", &b)));
    assert_false(site_search_wants(&s, answer_of("7 1 7 9", "", &b)));
    assert_true(site_search_wants(&s, answer_of("7 1 7 8", "", &b)));
    site_search_note_answer(&s, "b:1", mp_read_buf(&b));
    assert_string_equal(s.found, "b:1");
    site_search_note_welcome(&s, &own, false);
    assert_null(s.found);
    assert_int_equal(site_search_targets(&s)->count, 0);
}

static void a_follower_does_not_prove_that_its_branch_has_a_leader(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    const char json[] = "{\"sites\":{\"branch\":\"7 0 7\",\"follows\":true}}";
    assert_int_equal(json_parse(json, strlen(json), &b, NULL), 0);
    const struct mp answer = mp_read_buf(&b);
    struct site_search s = {0};
    assert_false(site_search_prefers_voter(&s, answer));
    site_search_note_welcome(&s, &(struct branch_path){0}, false);
    assert_true(site_search_prefers_voter(&s, answer));
    site_search_note_answer(&s, "b:1", answer);
    assert_int_equal(s.obeyed.origin, 0);
    site_search_note_welcome(&s, &(struct branch_path){7, 0, 1, {7}}, true);
    assert_false(site_search_wants(&s, answer));
    site_search_note_answer(&s, "b:1", answer);
    assert_null(s.found);
}

static void the_nodes_of_a_large_cluster_poll_less_often(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    const char json[] = "{\"sites\":{\"slowdown\":10}}";
    assert_int_equal(json_parse(json, strlen(json), &b, NULL), 0);
    struct site_search s = {0};
    assert_int_equal(site_search_pause_ms(&s), 3000);
    site_search_note_answer(&s, "a:1", mp_read_buf(&b));
    site_search_note_answer(&s, "a:1", answer_of("", "", &b));
    assert_int_equal(site_search_pause_ms(&s), 33000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_silent_masters_are_polled_and_only_a_successor_wins),
        cmocka_unit_test(a_node_at_a_restored_copy_looks_for_its_own_site),
        cmocka_unit_test(a_follower_does_not_prove_that_its_branch_has_a_leader),
        cmocka_unit_test(the_nodes_of_a_large_cluster_poll_less_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

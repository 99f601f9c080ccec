/* The notes of damage, the list of holes, and the findings of a check. */
#include "store/small_log.h"

#include "store/findings.h"

static void a_place_has_one_note_which_only_an_update_replaces(void **state)
{
    struct scratch *t = *state;
    const struct error first = {E_IO, "first"}, second = {E_CORRUPT, "second"};
    empty_log(t);
    assert_string_equal(store_dir(t->store), t->dir);
    store_note_damage(t->store, DAMAGE_SEGMENT, 1, &first);
    store_note_damage(t->store, DAMAGE_SEGMENT, 1, &second);
    store_note_damage(t->store, DAMAGE_KEYFRAME, 1, &second);
    store_clear_damage(t->store, DAMAGE_KEYFRAME, 1);
    store_clear_damage(t->store, DAMAGE_SEGMENT, 2);
    assert_string_equal(take_notes(t), "s1");
    assert_string_equal(t->err.text, "first");
    store_note_damage(t->store, DAMAGE_KEYFRAME, 1, &(struct error){0});
    assert_string_equal(take_notes(t), "k1");
    assert_string_equal(t->err.text, "data is damaged");
    for (unsigned i = 0; i < 8; i++) {
        store_update_damage(
            t->store, &(struct store_damage){.place = i & 4 ? DAMAGE_BEGINNING : DAMAGE_SEGMENT,
                                             .number = i / 4,
                                             .why = second,
                                             .is_confirmed = i & 1,
                                             .is_lost = i & 2});
        assert_int_equal(store_check_gap(t->store, &t->err), i == 5 ? E_BUSY : 0);
    }
    assert_string_equal(t->err.text, "second");
    assert_string_equal(take_notes(t), "s0 b1");
}

/* A final hole ends with an exclamation mark. */
static void expect_holes(struct scratch *t, const char *expected)
{
    buf_auto struct buf text = BUF_INIT;
    struct log_holes holes;
    memset(&holes, 1, sizeof holes);
    store_holes_get(t->store, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++)
        buf_printf(&text, " %" PRIu64 "-%" PRIu64 "%s", h->entries.first, h->entries.last,
                   h->is_final ? "!" : "");
    assert_string_equal(text.len ? text.data + 1 : "", expected);
}

static void holes_are_replaced_within_a_scope_and_stay_final(void **state)
{
    struct scratch *t = *state;
    const struct {
        struct log_range scope, hole;
        bool is_final;
        const char *holes;
        uint64_t lost;
    } steps[] = {
        {{1, 30}, {5, 15}, false, "5-15", 0},
        {{8, 12}, {9, 11}, true, "5-7 9-11! 13-15", 11},
        {{6, 14}, {9, 11}, false, "5-5 9-11! 15-15", 11},
        {{0, 14}, {10, 10}, false, "10-10! 15-15", 10},
        {{15, UINT64_MAX}, {25, 35}, true, "10-10! 25-30!", 30},
        {{20, 30}, {24, 26}, false, "10-10! 24-26", 10},
        {{1, 20}, {10, 11}, false, "10-11 24-26", 0},
    };
    small_log(t);
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        for (int is_new = 1; is_new >= 0; is_new--) {
            record_calls("rename *");
            assert_ok(t, store_holes_set(t->store, steps[i].scope, &steps[i].hole, 1,
                                         steps[i].is_final, &t->err));
            if (steps[i].hole.last <= 30) assert_int_equal(recorded_calls(), is_new);
        }
        expect_holes(t, steps[i].holes);
        assert_int_equal(store_lost_until(t->store), steps[i].lost);
    }
    small_reopen(t);
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    expect_holes(t, "11-11 24-26");
    t->options.repairs = true;
    small_reopen(t);
    assert_string_equal(take_notes(t), "s11 s21");
    assert_ok(t, store_holes_set(t->store, (struct log_range){1, 30}, NULL, 0, false, &t->err));
    assert_false(files_exists(path_of(t, "holes")));
}

static void the_last_hole_covers_those_that_do_not_fit(void **state)
{
    struct scratch *t = *state;
    struct log_range ranges[LOG_HOLES_MAX + 2];
    struct log_holes holes;
    empty_log(t);
    scratch_append(t, 1, 140, 1, 140);
    for (size_t i = 0; i < COUNT_OF(ranges); i++)
        ranges[i] = (struct log_range){2 * i + 1, 2 * i + 1};
    assert_ok(t, store_holes_set(t->store, (struct log_range){1, 140}, ranges, COUNT_OF(ranges),
                                 true, &t->err));
    store_holes_get(t->store, &holes);
    assert_int_equal(holes.count, LOG_HOLES_MAX);
    assert_true(log_holes_has_final(&holes, (struct log_range){127, 131}));
    holes.count--;
    assert_false(log_holes_has_final(&holes, (struct log_range){127, 131}));
}

static void a_refresh_forgets_only_dropped_segments(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    store_note_damage(t->store, DAMAGE_SEGMENT, 1, NULL);
    store_note_damage(t->store, DAMAGE_KEYFRAME, 2, NULL);
    store_note_damage(t->store, DAMAGE_SEGMENT, 11, NULL);
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    fail_always("stat *", EIO);
    store_refresh_damage(t->store);
    assert_string_equal(take_notes(t), "k2 s11");
}

static void the_worst_finding_is_the_first_damage_or_else_the_first_error(void **state)
{
    (void)state;
    const struct {
        int code;
        const char *text, *worst;
    } steps[] = {{0, "a", ""},          {E_IO, "b", "b"},      {E_FULL, "c", "b"},
                 {E_CORRUPT, "d", "d"}, {E_CORRUPT, "e", "d"}, {E_IO, "f", "d"}};
    struct store_findings f = {0};
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        store_findings_add(&f, steps[i].code, steps[i].text);
        assert_string_equal(f.worst.text, steps[i].worst);
        assert_int_equal(f.count, i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(a_place_has_one_note_which_only_an_update_replaces),
        small_story(holes_are_replaced_within_a_scope_and_stay_final),
        small_story(the_last_hole_covers_those_that_do_not_fit),
        small_story(a_refresh_forgets_only_dropped_segments),
        cmocka_unit_test(the_worst_finding_is_the_first_damage_or_else_the_first_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

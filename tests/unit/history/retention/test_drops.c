/* When a drop is due, what its base keyframe retains, and what remains if the disk fails meanwhile. */
#include "history/leader_log.h"

#include "history/replay/kept_past.h"
#include "history/retention/base_keyframe.h"
#include "history/retention/make_room.h"

#define INPUT(...) ((struct retention_input){__VA_ARGS__})

static uint64_t planned(struct leader_log *l, const char *policy, struct retention_input in)
{
    struct past_drop d;
    assert_ok(l->t, leader_plan_drop(l, policy, in, &d));
    return d.revision;
}

/* Lists the base's callers and changes. A change has "<" with a version before it, and ">" with one after it. */
static const char *retained(struct leader_log *l)
{
    struct kept_past base;
    struct kept_change c;
    struct mp caller;
    uint64_t revision;
    const char *text = "";
    assert_ok(l->t, kept_past_open(&base, l->t->store, &l->t->err));
    while (!kept_past_next_caller(&base, &revision, &caller, NULL))
        text = leader_text(l, "%s%.*s@%d ", text, STR_ARGS(mp_str(mp_get(caller, "user"))),
                           (int)revision);
    while (!kept_past_next(&base, &c, NULL))
        text = leader_text(l, "%s%s%d%s ", text, c.before.type == MP_NIL ? "" : "<",
                           (int)c.revision, c.after.type == MP_NIL ? "" : ">");
    kept_past_close(&base);
    return text;
}

static int check(struct leader_log *l)
{
    buf_clear(&l->report);
    return drop_check(l->t->store, leader_note, l, &l->t->err);
}

static void a_drop_is_due_after_the_slack_and_covers_only_committed_entries(void **state)
{
    struct leader_log *l = *state;
    assert_int_equal(planned(l, "8s", INPUT(.now_ms = 99000, .committed = 1)), 0);
    leader_change(l, 5);
    assert_int_equal(planned(l, "8s", INPUT(.now_ms = 10000)), 0);
    assert_int_equal(planned(l, "8s", INPUT(.now_ms = 10001)), 2);
    assert_int_equal(planned(l, "8s,1Gi", INPUT(.now_ms = 10001)), 2);
    for (uint64_t index = 1; index <= 6; index++)
        assert_int_equal(planned(l, "8s", INPUT(.now_ms = 99000, .committed = index)), index - 1);
    assert_int_equal(planned(l, "forever", INPUT(.stuck = 2)), 0);
    assert_int_equal(planned(l, "1y", INPUT(.stuck = 2)), 2);
}

static void a_cut_rule_stays_cut_only_under_the_same_size_limit(void **state)
{
    struct leader_log *l = *state;
    static const struct {
        const char *last, *now;
        int64_t cut_ms, since_ms;
    } rows[] = {{"2s,1Mi,cm=4s", "2s,1Mi,cm=4s", 2500, 2500},
                {"2s,1Mi,cm=4s", "2s,1Mi,cm=4s", 1500, 2000},
                {"2s,1Mi,cm=4s", "2s,2Mi,cm=4s", 2500, 2000},
                {"2s,cm=4s", "2s,cm=4s", 2500, 2000},
                {"", "2s,ev=1s,cm=1y", 0, 0}};
    struct past_drop d;
    leader_change(l, 6);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        strcpy(l->drop.policy, rows[i].last);
        l->drop.rules[0].since_ms = rows[i].cut_ms;
        assert_ok(l->t, leader_plan_drop(l, rows[i].now, INPUT(0), &d));
        assert_int_equal(d.rule_count, 1);
        assert_string_equal(d.rules[0].what, "configmaps");
        assert_int_equal(d.rules[0].since_ms, rows[i].since_ms);
    }
}

static enum drop_delay delay_at(struct leader_log *l, const char *text, int64_t now_ms)
{
    const struct keep_policy policy = parsed_policy(text);
    enum drop_delay delay = DROP_OVERDUE;
    assert_ok(l->t,
              drop_find_delay(&INPUT(.store = l->t->store, .policy = &policy, .now_ms = now_ms),
                              &delay, &l->t->err));
    return delay;
}

static void a_delay_is_reported_two_minutes_after_the_age(void **state)
{
    struct leader_log *l = *state;
    assert_int_equal(delay_at(l, "10s", 999000), DROP_ON_TIME);
    l->time_ms = 499000;
    leader_change(l, 1);
    assert_int_equal(delay_at(l, "10s", 630000), DROP_ON_TIME);
    assert_int_equal(delay_at(l, "10s", 630001), DROP_OVERDUE);
    assert_int_equal(delay_at(l, "1Gi", 999000), DROP_ON_TIME);
    l->time_ms = 0;
    leader_change(l, 1);
    assert_int_equal(delay_at(l, "10s", 130999), DROP_ON_TIME);
    assert_int_equal(delay_at(l, "10s", 131000), DROP_IN_FUTURE);
    assert_int_equal(delay_at(l, "ev=10s", 131000), DROP_ON_TIME);
    assert_int_equal(delay_at(l, "10s", 500000), DROP_ON_TIME);
}

static void a_base_retains_what_the_rules_select(void **state)
{
    struct leader_log *l = *state;
    static const char *const rows[][2] = {{"1s", ""},
                                          {"1s,people=1y", "1> <2> 3 "},
                                          {"1s,cm=1y", "1> <2> 3 <5> <6 "},
                                          {"1s,cm=5s", "<2> 3 <5> <6 "},
                                          {"1s,secrets=1y,people=4s", "3 4> "}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        leader_reset(l);
        leader_change(l, 2);
        leader_erase(l, (struct erasure_plan){0});
        l->user = "system:x";
        l->batches = true;
        leader_put(l, kind_secret, "shop/s", "", 0);
        leader_change(l, 1);
        leader_commit(l);
        leader_remove(l, kind_configmap, "shop/c");
        l->user = "dave";
        leader_change(l, 1);
        leader_drop(l, rows[i][0]);
        assert_string_equal(retained(l), leader_text(l, "carol@1 system:x@4 %s", rows[i][1]));
    }
}

static void a_new_rule_does_not_claim_what_an_earlier_drop_has_removed(void **state)
{
    struct leader_log *l = *state;
    struct kept_past base;
    leader_change(l, 4);
    leader_drop(l, "1s,cm=3s");
    leader_change(l, 2);
    leader_drop(l, "1s,ns=1y,cm=1y");
    assert_string_equal(retained(l), "carol@1 system:keep-past@5 <2> <3> <4> <6> ");
    assert_ok(l->t, kept_past_open(&base, l->t->store, &l->t->err));
    assert_int_equal(base.drop.rules[0].since_ms, 3001);
    assert_int_equal(base.drop.rules[1].since_ms, 1500);
    kept_past_close(&base);
}

static void a_base_forgets_callers_that_no_later_entry_can_name(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 1);
    l->user = "dave";
    leader_change(l, 2);
    leader_drop(l, "1s");
    leader_commit_at(l, CALLER_DISTANCE_MAX + 2);
    leader_change(l, 2);
    leader_drop(l, "1s");
    assert_string_equal(retained(l), "dave@2 system:keep-past@4 ");
}

static void the_size_limit_cuts_the_oldest_change_that_does_not_fit(void **state)
{
    struct leader_log *l = *state;
    struct past_drop d = {
        .revision = 3, .rules = {{"configmaps", 1000}, {"pods", 2500}}, .rule_count = 2};
    uint64_t bare, all, fewer;
    leader_change(l, 3);
    assert_ok(l->t, base_keyframe_measure(l->t->store, &d, 4, &bare, &l->t->err));
    assert_int_equal(bare, replay_state_bytes(l->world));
    d.kept_bytes = UINT64_MAX;
    assert_ok(l->t, base_keyframe_measure(l->t->store, &d, 4, &all, &l->t->err));
    d.kept_bytes = all - bare;
    assert_ok(l->t, base_keyframe_measure(l->t->store, &d, 4, NULL, &l->t->err));
    assert_int_equal(d.rules[0].since_ms, 1000);
    d.kept_bytes--;
    assert_ok(l->t, base_keyframe_measure(l->t->store, &d, 4, &fewer, &l->t->err));
    assert_int_equal(d.rules[0].since_ms, 1001);
    assert_int_equal(d.rules[1].since_ms, 2500);
    assert_in_range(fewer, bare + 1, all - 1);
    strcpy(d.rules[1].what, "novelties");
    assert_fails(l->t, base_keyframe_measure(l->t->store, &d, 4, NULL, &l->t->err), E_UNSUPPORTED,
                 "does not know the kind novelties");
}

static void write_after_a_drop(struct leader_log *l)
{
    leader_change(l, 1);
    l->user = "dave";
    leader_change(l, 1);
    leader_drop(l, "1s,cm=1y");
    l->user = "erin";
    leader_change(l, 2);
}

static void a_failed_read_gives_no_other_plan_or_verdict(void **state)
{
    struct leader_log *l = *state;
    struct past_drop d;
    write_after_a_drop(l);
    for (struct call_sweep s = {.pattern = STORE_STEPS, .tolerated = STORE_LOOKUPS};
         sweep_next(&s);) {
        int rc = SWEEP(&s, leader_plan_drop(l, "1s,1Mi", INPUT(.low_disk_free_bytes = 1), &d));
        assert_int_equal(d.revision, rc ? 0 : 4);
    }
    for (struct call_sweep s = {.pattern = STORE_STEPS}; sweep_next(&s);)
        assert_int_not_equal(SWEEP(&s, check(l)), E_CORRUPT);
    assert_true(str_starts(buf_str(&l->report), "the history up to revision 1 of"));
}

static void a_drop_that_fails_anywhere_loses_nothing_and_can_be_repeated(void **state)
{
    struct leader_log *l = *state;
    for (struct call_sweep s = {.pattern = STORE_STEPS, .tolerated = STORE_LOOKUPS};
         sweep_next(&s);) {
        if (!s.round || leader_count_files(l, "keyframes/*4.mdb")) {
            leader_reset(l);
            write_after_a_drop(l);
            leader_decide_drop(l, "1s,cm=1y");
        }
        int rc = SWEEP(&s, leader_apply_drop(l));
        /* Until the new base exists, nothing has changed, and the next round is the repetition. */
        if (rc && !leader_count_files(l, "keyframes/*4.mdb")) {
            assert_int_equal(leader_count_files(l, "keyframes/*"), 1);
            continue;
        }
        if (rc) assert_ok(l->t, leader_apply_drop(l));
        assert_int_equal(store_bounds(l->t->store).first_index, 6);
        assert_int_equal(leader_count_files(l, "keyframes/*"), 1);
        assert_string_equal(retained(l), "carol@1 dave@2 system:keep-past@3 erin@4 1> <2> <4> ");
        leader_expect_replay(l, 4);
    }
}

/* Only the first entry holds the caller, and the drop must look it up for the second. */
static void a_failed_read_costs_no_kept_change_its_author(void **state)
{
    struct leader_log *l = *state;
    for (struct call_sweep s = {.pattern = "mdb_txn_begin */log/*", .tolerated = "*"};
         sweep_next(&s);) {
        struct kept_past base;
        struct kept_change c;
        leader_reset(l);
        leader_change(l, 3);
        leader_decide_drop(l, "1s,cm=1y");
        if (SWEEP(&s, leader_apply_drop(l))) assert_ok(l->t, leader_apply_drop(l));
        assert_ok(l->t, kept_past_open(&base, l->t->store, &l->t->err));
        for (uint64_t revision = 1; revision <= 2; revision++) {
            assert_ok(l->t, kept_past_next(&base, &c, &l->t->err));
            assert_true(mp_is(mp_get(entry_caller(c.entry, revision), "user"), "carol"));
        }
        kept_past_close(&base);
    }
}

static void an_ordinary_keyframe_at_the_cut_is_replaced_even_if_damaged(void **state)
{
    struct leader_log *l = *state;
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        leader_reset(l);
        leader_change(l, 2);
        leader_keyframe(l);
        fixture_append(l->t, (struct record){.type = RAFT_BARRIER});
        leader_change(l, 1);
        assert_ok(l->t, check(l));
        assert_int_equal(l->report.len, 0);
        leader_decide_drop(l, "1s,cm=1y");
        if (is_damaged) leader_damage(l, "keyframes", 2, "<value");
        assert_ok(l->t, leader_apply_drop(l));
        assert_string_equal(retained(l), "carol@1 1> <2> ");
        assert_int_equal(store_bounds(l->t->store).first_index, 5);
    }
}

static void a_lost_base_is_reported_and_nothing_more_is_dropped(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 3);
    leader_keyframe(l);
    leader_drop(l, "1s");
    assert_ok(l->t, keyframe_drop_before(l->t->store, 3, &l->t->err));
    assert_fails(l->t, leader_apply_drop(l), DROP_BASE_LOST,
                 "the snapshot before entry 4 is missing");
    assert_fails(l->t, check(l), DROP_BASE_LOST, "history up to revision 3");
    /* A log that begins right after an ordinary keyframe is what a backup without history has. */
    assert_ok(l->t, store_drop_before(l->t->store, 5, &l->t->err));
    assert_ok(l->t, check(l));
    assert_ok(l->t, leader_apply_drop(l));
}

static void a_base_must_match_its_decision_if_the_log_has_that(void **state)
{
    struct leader_log *l = *state;
    enum { REVISION, TIME, STATE, NOT_RECEIVED };
    for (int wrong = REVISION; wrong <= NOT_RECEIVED; wrong++) {
        leader_reset(l);
        leader_change(l, 3);
        assert_ok(l->t, leader_plan_drop(l, "1s", INPUT(0), &l->drop));
        struct past_drop recorded = l->drop;
        recorded.revision += wrong == REVISION;
        recorded.time_ms += wrong == TIME;
        recorded.state.lane[0] += wrong == STATE;
        leader_record_drop(l, &recorded);
        l->drop.decided += wrong == NOT_RECEIVED;
        assert_ok(l->t, leader_apply_drop(l));
        assert_int_equal(check(l), wrong == NOT_RECEIVED ? 0 : E_CORRUPT);
    }
}

static void a_pending_erasure_reaches_the_base_only_if_its_record_is_dropped(void **state)
{
    struct leader_log *l = *state;
    for (unsigned later = 0; later < 2; later++) {
        leader_reset(l);
        leader_change(l, 2);
        leader_decide_erasure(l, (struct erasure_plan){0});
        leader_change(l, later);
        leader_drop(l, "1s,cm=1y");
        assert_int_equal(leader_stores(l, "<value 1>"), !later);
        leader_finish_erasures(l);
        assert_false(leader_stores(l, "<value 1>"));
    }
}

static void write_shrinking_state(struct leader_log *l, size_t bytes)
{
    leader_reset(l);
    leader_change(l, 1);
    leader_keyframe(l);
    mem_auto char *zeros = mem_zalloc(bytes);
    leader_write(l, kind_configmap, "shop/c",
                 (struct event){.body = RECORD_DOC(FIELD_BYTES("data", zeros, bytes))});
    leader_keyframe(l);
    leader_change(l, 1);
}

static void only_a_clearly_smaller_keyframe_replaces_the_newest(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 1);
    assert_ok(l->t, make_room(l->t->store, 1, 2, &l->t->err));
    assert_int_equal(leader_count_files(l, "keyframes/*"), 0);
    write_shrinking_state(l, 200 << 10);
    assert_ok(l->t, make_room(l->t->store, 3, 4, &l->t->err));
    assert_true(leader_count_files(l, "keyframes/*") == 1 &&
                leader_count_files(l, "keyframes/*2.mdb"));
    write_shrinking_state(l, 300 << 10);
    store_committed_set(l->t->store, 3);
    for (struct call_sweep s = {.pattern = "@(mdb_env_open|rename) */keyframes/*"};
         sweep_next(&s);) {
        int rc = SWEEP(&s, make_room(l->t->store, 3, 4, &l->t->err));
        assert_int_equal(leader_count_files(l, "keyframes/*2.mdb"), rc != 0);
    }
    assert_true(leader_count_files(l, "keyframes/*") == 1 &&
                leader_count_files(l, "keyframes/*3.mdb"));
    write_shrinking_state(l, 300 << 10);
    leader_drop(l, "1s");
    assert_ok(l->t, make_room(l->t->store, 4, 5, &l->t->err));
    assert_int_equal(leader_count_files(l, "keyframes/*"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(a_drop_is_due_after_the_slack_and_covers_only_committed_entries),
        leader_story(a_cut_rule_stays_cut_only_under_the_same_size_limit),
        leader_story(a_delay_is_reported_two_minutes_after_the_age),
        leader_story(a_base_retains_what_the_rules_select),
        leader_story(a_new_rule_does_not_claim_what_an_earlier_drop_has_removed),
        leader_story(a_base_forgets_callers_that_no_later_entry_can_name),
        leader_story(the_size_limit_cuts_the_oldest_change_that_does_not_fit),
        leader_story(a_failed_read_gives_no_other_plan_or_verdict),
        leader_story(a_drop_that_fails_anywhere_loses_nothing_and_can_be_repeated),
        leader_story(a_failed_read_costs_no_kept_change_its_author),
        leader_story(an_ordinary_keyframe_at_the_cut_is_replaced_even_if_damaged),
        leader_story(a_lost_base_is_reported_and_nothing_more_is_dropped),
        leader_story(a_base_must_match_its_decision_if_the_log_has_that),
        leader_story(a_pending_erasure_reaches_the_base_only_if_its_record_is_dropped),
        leader_story(only_a_clearly_smaller_keyframe_replaces_the_newest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

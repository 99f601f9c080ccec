/* The small files of a data directory: what they return, and how they react to damage and to a failing disk. */
#include "store/sweep.h"

#include "proto/log/features.h"
#include "store/small_files.h"
#include "store/state/ages.h"
#include "store/state/horizon.h"
#include "store/state/state_internal.h"

static int write_all(struct scratch *t)
{
    static struct age_record ages;
    static const struct store_incarnations starts = {7, STORE_INCARNATIONS_MAX, {11, 12}};
    if (!ages.count) age_record_begin(&ages, 10, 5000, 3, 0);
    int rc = store_members_set(t->store, STR("abc"), &t->err);
    if (!rc) rc = store_incarnations_set(t->store, &starts, &t->err);
    if (!rc) rc = store_ages_set(t->store, &ages, &t->err);
    if (!rc) rc = store_erased_set(t->store, 9, &t->err);
    if (!rc) rc = store_backfill_begin(t->store, 8, &t->err);
    if (!rc) rc = store_floor_set(t->store, (struct log_position){2, 6}, &t->err);
    if (!rc) rc = store_text_set(t->store, "text", STR("words"), &t->err);
    return rc ? rc : store_horizon_set(t->store, (struct store_horizon){1, 2, 3}, &t->err);
}

static int read_all(struct scratch *t)
{
    buf_auto struct buf text = BUF_INIT;
    struct store_incarnations starts = {0};
    struct age_record ages;
    struct store_horizon horizon;
    struct log_position floor;
    uint64_t last;
    int rc = store_members_get(t->store, &text, &t->err);
    if (!rc && !(rc = store_text_get(t->store, "text", &text, &t->err)))
        assert_string_equal(text.data, "abcwords");
    if (!rc && !(rc = store_incarnations_get(t->store, &starts, &t->err)))
        assert_true(starts.incarnation == 7 && starts.start_ids[1] == 12);
    if (!rc && !(rc = store_ages_get(t->store, &ages, &t->err)))
        assert_int_equal(ages.wall_ms, 5000);
    if (!rc && !(rc = store_backfill_get(t->store, &last, &t->err))) assert_int_equal(last, 8);
    if (!rc && !(rc = store_floor_get(t->store, &floor, &t->err)))
        assert_true(floor.term == 2 && floor.index == 6);
    if (!rc && !(rc = store_horizon_get(t->store, &horizon, &t->err)))
        assert_int_equal(horizon.branch, 3);
    return rc;
}

static void all_files(struct scratch *t)
{
    if (!t->store) empty_log(t);
    assert_marks(backfill_noted, 1, assert_ok(t, write_all(t)));
}

static int remove_some(struct scratch *t)
{
    int rc = store_backfill_end(t->store, &t->err);
    if (!rc) rc = store_text_set(t->store, "text", STR(""), &t->err);
    return rc ? rc : store_floor_set(t->store, (struct log_position){0}, &t->err);
}

static void check_removed(struct scratch *t, bool has_succeeded)
{
    if (has_succeeded)
        assert_string_equal(
            listing(t, "."),
            "ages committed erased horizon identity keyframes lives lock log members slots");
}

static void every_failure_of_the_disk_is_reported(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    sweep(t, .run = write_all);
    assert_calls_in_order("fsync */members.tmp", "rename */members",
                          "fsync */logship-store-??????");
    sweep(t, .run = read_all);
    sweep(t, .prepare = all_files, .run = remove_some, .check = check_removed);
    assert_calls_in_order("unlink */backfill", "fsync *", "unlink */text", "fsync *",
                          "unlink */floor", "fsync *");
    record_calls("@(unlink|fsync) *");
    assert_ok(t, remove_some(t));
    assert_int_equal(recorded_calls(), 0);
}

static void a_changed_or_shortened_file_is_damaged(void **state)
{
    struct scratch *t = *state;
    const char *const names[] = {"members", "lives", "ages", "backfill"};
    all_files(t);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        buf_auto struct buf good = file_bytes(path_of(t, names[i]));
        mem_auto char *words = mem_printf("%s is damaged", names[i]);
        scratch_flip(path_of(t, names[i]), good.len / 2, 1);
        assert_fails(t, read_all(t), E_CORRUPT, words);
        file_put(path_of(t, names[i]), good.data, good.len - 1);
        assert_fails(t, read_all(t), E_CORRUPT, words);
        file_put(path_of(t, names[i]), good.data, 3);
        assert_fails(t, read_all(t), E_CORRUPT, words);
        file_put(path_of(t, names[i]), good.data, good.len);
    }
    assert_ok(t, store_incarnations_set(
                     t->store, &(struct store_incarnations){.count = STORE_INCARNATIONS_MAX + 1},
                     &t->err));
    assert_fails(t, read_all(t), E_CORRUPT, "lives is damaged");
    assert_int_equal(store_erased_get(t->store), 9);
    scratch_flip(path_of(t, "erased"), 0, 2);
    assert_int_equal(store_erased_get(t->store), 0);
}

static void missing_files_yield_empty_values(void **state)
{
    struct scratch *t = *state;
    buf_auto struct buf text = BUF_INIT;
    struct age_record ages = {.count = 1};
    struct store_horizon horizon = {1, 1, 1};
    uint64_t last = 1;
    empty_log(t);
    assert_int_equal(store_members_get(t->store, &text, &t->err), E_NOTFOUND);
    assert_int_equal(store_ages_get(t->store, &ages, &t->err), E_NOTFOUND);
    assert_ok(t, store_horizon_get(t->store, &horizon, &t->err));
    assert_ok(t, store_backfill_get(t->store, &last, &t->err));
    assert_ok(t, store_text_get(t->store, "text", &text, &t->err));
    assert_ok(t, store_members_set(t->store, STR(""), &t->err));
    assert_ok(t, store_members_get(t->store, &text, &t->err));
    assert_false(ages.count || horizon.index || last || text.len || store_erased_get(t->store));
    all_files(t);
    scratch_flip(path_of(t, "horizon"), 1, 1);
    assert_ok(t, store_horizon_get(t->store, &horizon, &t->err));
    assert_int_equal(horizon.index, 0);
}

static void a_damaged_floor_is_replaced_once_by_the_current_term(void **state)
{
    struct scratch *t = *state;
    struct log_position floor;
    all_files(t);
    scratch_flip(path_of(t, "floor"), 0, 1);
    for (uint64_t term = 4; term <= 5; term++) {
        assert_ok(t, store_hard_state_set(t->store, term, 0, &t->err));
        assert_ok(t, store_floor_get(t->store, &floor, &t->err));
        assert_true(floor.term == 4 && floor.index == UINT64_MAX);
    }
    assert_ok(t, store_floor_set(t->store, (struct log_position){0, 3}, &t->err));
    assert_ok(t, store_floor_get(t->store, &floor, &t->err));
    assert_int_equal(floor.index, 3);
}

static uint64_t term_before;

static int vote(struct scratch *t)
{
    uint64_t voted;
    store_hard_state_get(t->store, &term_before, &voted);
    return store_hard_state_set(t->store, term_before + 1, 2, &t->err);
}

static void check_vote(struct scratch *t, bool has_succeeded)
{
    uint64_t term, voted;
    store_hard_state_get(t->store, &term, &voted);
    assert_int_equal(term, term_before + has_succeeded);
}

static int load_votes(struct scratch *t)
{
    return hard_state_open(t->store, &t->err);
}

static void each_copy_of_the_vote_is_synced_before_the_next_is_written(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    sweep(t, .run = vote, .check = check_vote);
    assert_calls_in_order("pwrite */slots", "fdatasync */slots", "pwrite */slots",
                          "fdatasync */slots");
    sweep(t, .run = load_votes);
    assert_false(strstr(failing_calls_record(), "pwrite"));
    assert_fails(t, store_hard_state_set(t->store, 0, 0, &t->err), E_INVALID,
                 "term 0 is behind the stored term");
    assert_ok(t, store_forget_votes(t->dir, 9, &t->err));
    small_reopen(t);
    assert_true(t->store->hard_state.term == 9 && !t->store->hard_state.vote);
}

/* Puts one of the two copies in a file back to what it was. */
static void restore_copy(const char *path, const struct buf *old, size_t copy)
{
    buf_auto struct buf now = file_bytes(path);
    memcpy(now.data + copy * now.len / 2, old->data, now.len / 2);
    file_put(path, now.data, now.len);
}

static void the_later_copy_wins_wherever_it_is(void **state)
{
    struct scratch *t = *state;
    struct stale_disk_evidence e = {.count = STORE_PEERS_MAX};
    empty_log(t);
    for (uint64_t n = 1; n <= 4; n++) {
        if (n <= 2) assert_ok(t, store_stale_disk_set(t->store, &e, 1, &t->err));
        if (n <= 2) assert_ok(t, vote(t));
        buf_auto struct buf past = file_bytes(path_of(t, "past")),
                            slots = file_bytes(path_of(t, "slots"));
        e.incarnation = n;
        assert_ok(t, store_stale_disk_set(t->store, &e, 2, &t->err));
        assert_ok(t, store_stale_disk_set(t->store, &(struct stale_disk_evidence){0}, 2, &t->err));
        assert_ok(t, vote(t));
        restore_copy(path_of(t, "past"), &past, n % 2);
        restore_copy(path_of(t, "slots"), &slots, n % 2);
        assert_marks(slot_write_finished, 1, small_reopen(t));
        check_vote(t, true);
        assert_marks(past_replaced, 0, assert_ok(t, store_stale_disk_get(t->store, &e, &t->err)));
        assert_int_equal(e.incarnation, n);
    }
    scratch_flip(path_of(t, "past"), 20, 1);
    scratch_flip(path_of(t, "slots"), 20, 1);
    assert_marks(past_replaced, 1, assert_ok(t, store_stale_disk_get(t->store, &e, &t->err)));
    assert_marks(slot_replaced, 1, small_reopen(t));
}

static int restore_files(struct scratch *t)
{
    return store_restore_files(t->store, &t->err);
}

/* After the reopening, the store knows the files only from reading them. */
static void lost_and_changed_files_are_written_again(void **state)
{
    struct scratch *t = *state;
    const char *const names[] = {"slots",    "past",  "identity", "members",
                                 "backfill", "floor", "horizon"};
    all_files(t);
    small_reopen(t);
    assert_ok(t, read_all(t));
    assert_ok(t, store_identity_get(t->store, &(struct store_identity){0}, &t->err));
    assert_ok(t, store_stale_disk_set(t->store, &(struct stale_disk_evidence){0}, 1, &t->err));
    record_calls("@(pwrite|rename) *");
    assert_ok(t, restore_files(t));
    assert_int_equal(recorded_calls(), 0);
    for (size_t i = 0; i < 4 * COUNT_OF(names); i++) {
        const char *path = path_of(t, names[i / 4]);
        buf_auto struct buf good = file_bytes(path);
        if (i % 4 == 0) unlink(path);
        if (i % 4 == 1) file_put(path, good.data, good.len - 1);
        if (i % 4 == 2) file_put(path, good.data, good.len + 1);
        if (i % 4 == 3) scratch_flip(path, good.len / 2, 1);
        fail_once("rename *", EROFS);
        assert_fails(t, restore_files(t), E_DENIED, names[i / 4]);
        failing_calls_end();
        assert_ok(t, restore_files(t));
        buf_auto struct buf now = file_bytes(path);
        assert_true(str_eq(buf_str(&now), buf_str(&good)));
    }
    assert_ok(t, remove_some(t));
    assert_ok(t, restore_files(t));
    assert_false(files_exists(path_of(t, "floor")) || files_exists(path_of(t, "backfill")));
}

static void later_votes_reach_the_file_that_a_start_reads(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    for (int is_copied = 0; is_copied < 2; is_copied++) {
        buf_auto struct buf copy = file_bytes(path_of(t, "slots"));
        unlink(path_of(t, "slots"));
        if (is_copied) file_put(path_of(t, "slots"), copy.data, copy.len);
        assert_ok(t, restore_files(t));
        assert_ok(t, vote(t));
        small_reopen(t);
        check_vote(t, true);
    }
}

static int begin_evidence(struct scratch *t)
{
    return store_stale_disk_begin(t->store, 17, &t->err);
}

static void new_evidence_keeps_only_the_count_of_starts(void **state)
{
    struct scratch *t = *state;
    struct stale_disk_evidence e = {.incarnation = 4, .start_id = 5, .count = 1, .refused = 1};
    const struct stale_disk_evidence begun = {
        .incarnation = 4, .slot_entry = 17, .slot_entry_applied = 1};
    empty_log(t);
    assert_fails(t, store_stale_disk_get(t->store, &e, &t->err), E_NOTFOUND, "has not connected");
    assert_ok(t, begin_evidence(t));
    assert_ok(t, store_stale_disk_set(t->store, &e, 1, &t->err));
    small_reopen(t);
    sweep(t, .run = begin_evidence);
    assert_calls_in_order("pwrite */past", "fdatasync */past", "pwrite */past", "fdatasync */past");
    assert_ok(t, store_stale_disk_get(t->store, &e, &t->err));
    assert_memory_equal(&e, &begun, sizeof e);
    file_put(path_of(t, "past"), "short", 5);
    assert_marks(past_lost, 1, assert_ok(t, begin_evidence(t)));
    assert_ok(t, store_stale_disk_get(t->store, &e, &t->err));
    assert_int_equal(e.incarnation, 0);
}

static int change_identity(struct scratch *t)
{
    int rc = store_identity_set(t->store, &(struct store_identity){"cluster", 1}, &t->err);
    if (!rc) rc = identity_set_compressed(t->store, true, &t->err);
    if (!rc) rc = store_identity_raise_format(t->store, LEVEL_NEWEST, &t->err);
    return rc ? rc : store_identity_renumber(t->store, 7, &t->err);
}

static void changes_of_the_identity_keep_its_other_parts(void **state)
{
    struct scratch *t = *state;
    struct store_identity id;
    sweep(t, .prepare = empty_log, .run = change_identity);
    assert_ok(t, store_identity_get(t->store, &id, &t->err));
    assert_int_equal(id.server_id, 7);
    assert_string_equal(id.cluster, "cluster");
    assert_true(identity_is_compressed(t->store));
    t->store->no_sync = false;
    record_calls("@(rename|fsync) *");
    assert_ok(t, store_identity_raise_format(t->store, 2, &t->err));
    assert_ok(t, identity_set_compressed(t->store, true, &t->err));
    assert_int_equal(recorded_calls(), 1);
    assert_ok(t, identity_set_compressed(t->store, false, &t->err));
    assert_false(identity_is_compressed(t->store));
    assert_ok(t, store_identity_raise_format(t->store, LEVEL_NEWEST + 1, &t->err));
    assert_fails(t, store_identity_get(t->store, &id, &t->err), E_UNSUPPORTED, "another format");
    assert_true(identity_is_compressed(t->store));
}

static void an_identity_must_be_complete_and_intact(void **state)
{
    struct scratch *t = *state;
    struct store_identity bad[] = {{"", 1}, {"abc", 0}, {"abc", 1ull << 63}},
                          id = {"abc", INT64_MAX};
    scratch_open(t);
    assert_fails(t, store_identity_get(t->store, &id, &t->err), E_NOTFOUND, "no identity file yet");
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        assert_fails(t, store_identity_set(t->store, &bad[i], &t->err), E_INVALID,
                     "needs a cluster");
    assert_ok(t, store_identity_set(t->store, &id, &t->err));
    assert_fails(t,
                 store_identity_set(t->store, &(struct store_identity){"abd", INT64_MAX}, &t->err),
                 E_CONFLICT, "of cluster abc");
    file_substitute(path_of(t, "identity"), "abc", "abd", 3);
    assert_fails(t, store_identity_set(t->store, &id, &t->err), E_CORRUPT, "checksum mismatch");
    assert_int_equal(truncate(path_of(t, "identity"), 5), 0);
    assert_fails(t, store_identity_get(t->store, &id, &t->err), E_CORRUPT, "the file is damaged");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(every_failure_of_the_disk_is_reported),
        small_story(a_changed_or_shortened_file_is_damaged),
        small_story(missing_files_yield_empty_values),
        small_story(a_damaged_floor_is_replaced_once_by_the_current_term),
        small_story(each_copy_of_the_vote_is_synced_before_the_next_is_written),
        small_story(the_later_copy_wins_wherever_it_is),
        small_story(lost_and_changed_files_are_written_again),
        small_story(later_votes_reach_the_file_that_a_start_reads),
        small_story(new_evidence_keeps_only_the_count_of_starts),
        small_story(changes_of_the_identity_keep_its_other_parts),
        small_story(an_identity_must_be_complete_and_intact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

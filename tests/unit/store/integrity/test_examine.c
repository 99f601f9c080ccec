/* Finds out what a damaged segment has lost, reads around that, and patches it. */
#include "store/small_log.h"

static struct segment_state examined;

/* Returns the holes and the flags, such as "13-14 rewrite". The first problem is left in t->err. */
static const char *examine(struct scratch *t, uint64_t index)
{
    static char text[200];
    int n = 0;
    text[1] = 0;
    assert_ok(t, store_examine(t->store, index, &examined, &t->err));
    for (size_t i = 0; i < examined.hole_count; i++)
        n += sprintf(text + n, " %" PRIu64 "-%" PRIu64, examined.holes[i].first,
                     examined.holes[i].last);
    sprintf(text + n, "%s%s%s", examined.is_file_damaged ? " rewrite" : "",
            examined.has_read_errors ? " unreadable" : "", examined.is_newest ? " newest" : "");
    mem_free(examined.holes);
    t->err = examined.why;
    assert_int_equal(examined.generation, store_generation(t->store));
    return text + 1;
}

static int patch(struct scratch *t, uint64_t first, uint64_t last, uint64_t from, size_t count)
{
    const struct log_patch p = {.scope = {first, last},
                                .links = link_of(from),
                                .count = count,
                                .base_term = 9,
                                .generation = store_generation(t->store)};
    return store_patch(t->store, &p, &t->err);
}

static void expect_repaired(struct scratch *t)
{
    expect_log(t, 1, 30);
    assert_ok(t, store_verify(t->store, NULL, NULL, &t->err));
}

/* Reading backward through [low, high] must yield `count` entries that end with `last`. */
static void expect_run(struct scratch *t, uint64_t low, uint64_t high, size_t bytes, uint64_t last,
                       size_t count)
{
    struct log_run run;
    assert_ok(t,
              store_read_backward(t->store, (struct log_range){low, high}, bytes, &run, &t->err));
    assert_int_equal(run.count, count);
    for (size_t i = 0; i < count; i++) {
        const struct chain_link *l = link_of(last + 1 - count + i);
        assert_true(entry_same(&run.links[i].record, &l->record));
        assert_true(digest_equal(&run.links[i].chain, &l->chain) &&
                    digest_equal(&run.links[i].previous, &l->previous));
    }
    log_run_free(&run);
    assert_null(run.links);
}

static void only_sealed_segments_of_the_log_are_examined(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    compress_segment(t, 1);
    assert_string_equal(examine(t, 1), "");
    assert_string_equal(examine(t, 15), "");
    assert_true(examined.scope.first == 11 && examined.scope.last == 20 &&
                examined.file_last == 20 && !examined.why.code);
    assert_fails(t, store_examine(t->store, 21, &examined, &t->err), E_BUSY, "still being written");
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    assert_fails(t, store_examine(t->store, 10, &examined, &t->err), E_GONE, "it begins at 11");
    expect_run(t, 1, 12, SIZE_MAX, 12, 2);
    expect_run(t, 1, 10, SIZE_MAX, 0, 0);
    assert_string_equal(take_notes(t), "");
}

static void damaged_entries_become_holes_until_they_are_patched(void **state)
{
    struct scratch *t = *state;
    const uint64_t damaged[] = {11, 14, 15, 17, 20};
    buf_auto struct buf payload = BUF_INIT;
    small_log(t);
    for (size_t i = 0; i < COUNT_OF(damaged); i++) damage_entry(t, damaged[i], BAD_CHECKSUM);
    assert_false(store_read_damaged(t->store, 13, &payload));
    assert_marks(segment_salvaged, 1, assert_true(store_read_damaged(t->store, 14, &payload)));
    assert_int_equal(payload.len, link_of(14)->record.payload.n);
    assert_memory_equal(payload.data, link_of(14)->record.payload.p, payload.len - 1);
    assert_string_equal(examine(t, 11), "11-11 14-15 17-17 20-20 rewrite");
    assert_string_equal(strchr(t->err.text, ' '),
                        " entry 11: checksum mismatch; also damaged: 14, 15, 17, 20");
    assert_int_equal(examined.file_last, 19);
    assert_string_equal(take_notes(t), "s11");
    assert_marks(record_damaged, 1,
                 assert_fails(t, read_entry(t, 14), E_CORRUPT, "entry 14: missing or damaged"));
    assert_fails(t, read_entry(t, 20), E_CORRUPT, "entries 20 to 20 are missing");
    assert_fails(t, segment_compress(t->store, 11, 30, &t->err), E_BUSY, "repaired first");
    assert_marks(segment_patched, 1, assert_ok(t, patch(t, 11, 20, 14, 4)));
    assert_string_equal(examine(t, 11), "11-11 20-20 rewrite");
    assert_ok(t, patch(t, 11, 20, 11, 1));
    assert_string_equal(examine(t, 11), "20-20");
    assert_says(t, "entries 20 to 20 are missing");
    assert_ok(t, patch(t, 11, 20, 20, 1));
    assert_int_equal(store_generation(t->store), 3);
    assert_marks(segment_salvaged, 0, expect_repaired(t));
}

static void of_two_records_that_disagree_the_earlier_one_is_the_hole(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t index;
        const char *found, *words;
    } rows[] = {{11, "11-11 rewrite", "entry 12: does not continue"},
                {20, "20-20 rewrite", "entry 21: does not continue"}};
    for (size_t i = 0; i < 2 * COUNT_OF(rows); i++) {
        const uint64_t index = rows[i / 2].index;
        small_log(t);
        damage_entry(t, index, OTHER_PAYLOAD);
        if (i % 2) expect_run(t, 1, 22, SIZE_MAX, 22, 22 - index);
        if (i == 3) compress_segment(t, 11);
        if (i == 1)
            assert_fails(t, segment_compress(t->store, 11, 30, &t->err), E_CORRUPT, rows[0].words);
        if (i == 1)
            assert_fails(t, store_rewrite(t->store, 11, keep_payloads, NULL, &t->err), E_CORRUPT,
                         rows[0].words);
        assert_string_equal(examine(t, 11), rows[i / 2].found);
        assert_says(t, rows[i / 2].words);
        assert_ok(t, patch(t, 11, 20, index, 1));
        expect_repaired(t);
    }
}

static void a_wrong_base_is_repaired_without_another_copy(void **state)
{
    struct scratch *t = *state;
    struct record_base bases[] = {base_of(10), base_of(10), base_of(9), base_of(10)};
    const char *const words[] = {"chain of the previous segment", "entry 11: does not continue",
                                 "its first entry is 10", "its first page is damaged"};
    bases[0].term++;
    bases[1].chain = link_of(9)->chain;
    for (size_t i = 0; i < COUNT_OF(bases); i++) record_base_seal(&bases[i]);
    bases[3].crc++;
    for (size_t i = 0; i < COUNT_OF(bases); i++) {
        small_log(t);
        replace_base(t, 11, bases[i]);
        assert_ok(t, read_entry(t, 12));
        assert_string_equal(take_notes(t), i < 2 ? "" : "s11");
        if (i >= 2) assert_says(t, words[i]);
        assert_string_equal(examine(t, 11), "rewrite");
        assert_says(t, words[i]);
        assert_ok(t, patch(t, 11, 20, 1, 0));
        expect_repaired(t);
    }
}

static void the_base_of_the_first_segment_comes_from_its_file_or_else_from_the_patch(void **state)
{
    struct scratch *t = *state;
    uint64_t term;
    struct digest chain;
    small_log(t);
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    assert_ok(t, patch(t, 11, 20, 11, 1));
    assert_ok(t, store_term_at(t->store, 10, &term, &t->err));
    assert_int_equal(term, 1);
    for (size_t count = 0; count < 2; count++) {
        small_log(t);
        assert_ok(t, store_drop_before(t->store, 11, &t->err));
        replace_base(t, 11, (struct record_base){0});
        assert_fails(t, store_term_at(t->store, 10, &term, &t->err), E_CORRUPT,
                     "first page is damaged");
        if (count) assert_int_equal(unlink(segment_file(t, 11)), 0);
        assert_string_equal(examine(t, 11), count ? "11-20 rewrite" : "rewrite");
        assert_ok(t, patch(t, 11, 20, 11, count));
        assert_ok(t, store_term_at(t->store, 10, &term, &t->err));
        assert_ok(t, store_chain_at(t->store, 10, &chain, &t->err));
        assert_true(term == 9 && digest_equal(&chain, &link_of(10)->chain));
    }
}

static void damaged_pages_cost_no_entry(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    damage_pages(t, 1);
    assert_marks(segment_salvaged, 1, expect_log(t, 1, 30));
    assert_string_equal(take_notes(t), "s1");
    assert_says(t, "the meta page is damaged");
    assert_string_equal(examine(t, 1), "rewrite");
    assert_ok(t, patch(t, 1, 10, 1, 0));
    expect_repaired(t);
}

static void a_compressed_segment_loses_whole_blocks(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    compress_segment(t, 11);
    const uint64_t size = scratch_size(segment_file(t, 11)),
                   in_block = size - sizeof(struct block_trailer) - 90;
    scratch_flip(segment_file(t, 11), in_block, 1);
    assert_marks(
        record_damaged, 1,
        assert_fails(t, read_entry(t, 15), E_CORRUPT, "entries 11 to 20: their compressed block"));
    assert_marks(segment_salvaged, 0, assert_string_equal(examine(t, 11), "11-20 rewrite"));
    expect_run(t, 9, 15, SIZE_MAX, 10, 2);
    assert_false(store_read_damaged(t->store, 15, &BUF_INIT));
    scratch_flip(segment_file(t, 11), in_block, 1);
    scratch_flip(segment_file(t, 11), size - 20, 1);
    assert_string_equal(examine(t, 11), "rewrite");
    assert_says(t, "trailer is damaged");
    small_reopen(t);
    assert_marks(segment_salvaged, 1, expect_log(t, 1, 30));
}

static void a_file_that_comes_back_is_read_again(void **state)
{
    struct scratch *t = *state;
    struct segment *held;
    small_log(t);
    assert_int_equal(rename(segment_file(t, 11), path_of(t, "away")), 0);
    store_refresh_damage(t->store);
    assert_string_equal(take_notes(t), "s11");
    assert_says(t, "11.mdb: the file was deleted");
    assert_ok(t, segment_hold(t->store, 11, &held, &t->err));
    assert_string_equal(examine(t, 11), "11-20 rewrite");
    assert_says(t, "the file was deleted");
    file_put(segment_file(t, 11), "", 0);
    assert_string_equal(examine(t, 11), "11-20 rewrite");
    assert_int_equal(rename(path_of(t, "away"), segment_file(t, 11)), 0);
    assert_fails(t, store_examine(t->store, 11, &examined, &t->err), E_TIMEOUT, "has come back");
    segment_release(t->store, held);
    assert_string_equal(examine(t, 11), "");
    expect_repaired(t);
}

static void a_missing_segment_is_a_hole_after_the_previous_one(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_int_equal(unlink(segment_file(t, 11)), 0);
    small_reopen(t);
    expect_run(t, 8, 15, SIZE_MAX, 10, 3);
    expect_run(t, 11, 15, SIZE_MAX, 0, 0);
    assert_string_equal(examine(t, 15), "11-20");
    assert_true(examined.scope.first == 1 && examined.file_last == 10);
    const struct log_patch stale = {.scope = {11, 20}, .generation = 7};
    assert_fails(t, store_patch(t->store, &stale, &t->err), E_BUSY, "modified during the repair");
    assert_false(files_exists(segment_file(t, 11)) || files_exists(path_of(t, "log/patch.tmp")));
    assert_ok(t, patch(t, 11, 20, 11, 10));
    expect_repaired(t);
}

static void an_error_that_is_no_damage_ends_the_examination(void **state)
{
    struct scratch *t = *state;
    struct log_run run;
    small_log(t);
    compress_segment(t, 1);
    for (unsigned after = 0;; after++) {
        store_unmap_pages(t->store);
        failing_calls_begin((struct failing_calls){
            .pattern = "@(open|pread) *01.mdb", .after = after, .error = EACCES});
        int rc = store_examine(t->store, 1, &examined, &t->err);
        assert_int_equal(rc, failing_calls_end() ? E_DENIED : 0);
        if (!rc) break;
    }
    store_unmap_pages(t->store);
    fail_always("pread *01.mdb", EIO);
    assert_string_equal(examine(t, 1), "1-10 rewrite unreadable");
    assert_fails(t, store_read_backward(t->store, (struct log_range){1, 10}, 1, &run, &t->err),
                 E_IO, "cannot read");
    expect_run(t, 1, 12, SIZE_MAX, 12, 2);
    fail_always("mdb_txn_begin *11.mdb", EACCES);
    assert_fails(t, store_read_backward(t->store, (struct log_range){1, 12}, 1, &run, &t->err),
                 E_DENIED, "cannot read");
    assert_fails(t, patch(t, 11, 20, 11, 1), E_DENIED, "cannot read");
    fail_once("mdb_txn_begin *11.mdb", EIO);
    assert_fails(t, read_entry(t, 12), E_IO, "cannot read");
    assert_string_equal(examine(t, 11), "");
    assert_marks(segment_salvaged, 0, expect_repaired(t));
}

static void an_entry_is_not_given_up_while_the_disk_fails_to_read_its_file(void **state)
{
    struct scratch *t = *state;
    struct log_run run;
    struct segment *held;
    small_log(t);
    damage_entry(t, 15, BAD_CHECKSUM);
    assert_int_equal(truncate(segment_file(t, 11), (1 << 20) + 4096), 0);
    assert_int_equal(read_entry(t, 15), E_CORRUPT);
    failing_calls_begin((struct failing_calls){"pread *11.mdb", 1, EIO, true});
    assert_ok(t, segment_hold(t->store, 11, &held, &t->err));
    failing_calls_end();
    assert_fails(t, store_read_backward(t->store, (struct log_range){1, 15}, 1, &run, &t->err),
                 E_IO, "the disk fails to read it");
    expect_run(t, 1, 17, SIZE_MAX, 17, 2);
    assert_string_equal(examine(t, 11), "15-15 rewrite unreadable");
    segment_release(t->store, held);
    expect_run(t, 14, 15, SIZE_MAX, 14, 1);
}

static void reading_backward_skips_damage_only_at_its_start(void **state)
{
    struct scratch *t = *state;
    struct digest chain;
    for (int repairs = 0; repairs < 2; repairs++) {
        const size_t two = link_of(20)->record.payload.n + link_of(21)->record.payload.n;
        t->options.repairs = repairs;
        small_log(t);
        expect_run(t, 0, 1000, SIZE_MAX, 30, 30);
        expect_run(t, 1, 21, two, 21, 2);
        expect_run(t, 1, 21, two - 1, 21, 1);
        expect_run(t, 5, 5, 0, 5, 1);
        damage_entry(t, 11, BAD_CHECKSUM);
        damage_entry(t, 15, BAD_CHECKSUM);
        damage_entry(t, 25, BAD_CHECKSUM);
        assert_marks(segment_salvaged, repairs, expect_run(t, 1, 15, SIZE_MAX, 14, 3));
        expect_run(t, 1, 25, SIZE_MAX, 24, 9);
        expect_run(t, 15, 15, SIZE_MAX, 0, 0);
        expect_run(t, 1, 11, SIZE_MAX, 10, 10);
        for (uint64_t index = 10; index <= 11; index++) {
            assert_ok(t, store_chain_after(t->store, index, &chain, &t->err));
            assert_true(digest_equal(&chain, &link_of(index)->chain));
        }
        assert_fails(t, store_chain_after(t->store, 14, &chain, &t->err), E_CORRUPT, "entry 15");
    }
}

static void a_rewrite_leaves_out_only_what_is_lost_for_good(void **state)
{
    struct scratch *t = *state;
    for (uint64_t index = 15; index <= 20; index += 5) {
        const struct log_range hole = {index, index};
        small_log(t);
        damage_entry(t, index, BAD_CHECKSUM);
        assert_int_equal(store_rewrite(t->store, 11, keep_payloads, NULL, &t->err), E_CORRUPT);
        assert_ok(t, store_holes_set(t->store, hole, &hole, 1, false, &t->err));
        assert_int_equal(store_rewrite(t->store, 11, keep_payloads, NULL, &t->err), E_CORRUPT);
        assert_ok(t, store_holes_set(t->store, hole, &hole, 1, true, &t->err));
        assert_ok(t, store_rewrite(t->store, 11, keep_payloads, NULL, &t->err));
        scratch_expect(t, 1, index - 1, 1);
        scratch_expect(t, index + 1, 30, 1);
    }
}

static void the_log_can_begin_after_damaged_entries(void **state)
{
    struct scratch *t = *state;
    const struct record_base inside = base_of(14), joint = base_of(20), newest = base_of(22);
    small_log(t);
    damage_entry(t, 14, BAD_CHECKSUM);
    assert_fails(t, store_begin_after(t->store, &newest, &t->err), E_BUSY, "still being written");
    assert_ok(t, store_begin_after(t->store, &inside, &t->err));
    assert_string_equal(listing(t, "log"), "15.mdb 21.mdb");
    expect_log(t, 15, 30);
    assert_ok(t, store_begin_after(t->store, &joint, &t->err));
    expect_log(t, 21, 30);
    assert_fails(t, store_begin_after(t->store, &inside, &t->err), E_GONE, "begins at 21");
}

static void a_wrong_entry_after_a_damaged_one_joins_its_hole(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    damage_entry(t, 12, BAD_CHECKSUM);
    damage_entry(t, 19, BAD_CHECKSUM);
    damage_entry(t, 20, OTHER_PAYLOAD);
    assert_string_equal(examine(t, 11), "12-12 19-20 rewrite");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(only_sealed_segments_of_the_log_are_examined),
        repair_story(damaged_entries_become_holes_until_they_are_patched),
        repair_story(of_two_records_that_disagree_the_earlier_one_is_the_hole),
        repair_story(a_wrong_base_is_repaired_without_another_copy),
        repair_story(the_base_of_the_first_segment_comes_from_its_file_or_else_from_the_patch),
        repair_story(damaged_pages_cost_no_entry),
        repair_story(a_compressed_segment_loses_whole_blocks),
        repair_story(a_file_that_comes_back_is_read_again),
        repair_story(a_missing_segment_is_a_hole_after_the_previous_one),
        repair_story(an_error_that_is_no_damage_ends_the_examination),
        repair_story(an_entry_is_not_given_up_while_the_disk_fails_to_read_its_file),
        small_story(reading_backward_skips_damage_only_at_its_start),
        repair_story(a_rewrite_leaves_out_only_what_is_lost_for_good),
        repair_story(the_log_can_begin_after_damaged_entries),
        repair_story(a_wrong_entry_after_a_damaged_one_joins_its_hole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How much a cursor reads at once, and how it and a reader get past damage. */
#include "store/small_log.h"

#include "store/lookup.h"

static struct store_cursor *cursor_at(struct scratch *t, uint64_t index)
{
    struct store_cursor *c;
    assert_ok(t, store_cursor_open(t->store, index, &c, &t->err));
    return c;
}

/* Reads the small log, which must fail at `lost` and go on with `resumed` after a skip. */
static void expect_gap(struct scratch *t, uint64_t lost, uint64_t resumed, const char *words,
                       const char *notes)
{
    struct store_cursor *c = cursor_at(t, 1);
    struct record r;
    take_notes(t);
    for (uint64_t i = 1; i < lost; i++) assert_ok(t, store_cursor_next(c, &r, &t->err));
    assert_fails(t, store_cursor_next(c, &r, &t->err), E_CORRUPT, words);
    assert_string_equal(take_notes(t), notes);
    store_cursor_skip(c);
    cursor_expect(t, c, resumed, 30, 1);
    assert_fails(t, store_cursor_next(c, &r, &t->err), E_NOTFOUND, "ends before entry 31");
    store_cursor_close(c);
}

static void a_skip_passes_all_that_is_lost_together(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    damage_entry(t, 14, BAD_CHECKSUM);
    damage_entry(t, 15, BAD_CHECKSUM);
    expect_gap(t, 14, 16, "entry 14: missing or damaged", "s11");
    unlink(segment_file(t, 11));
    small_reopen(t);
    expect_gap(t, 11, 21, "entries 11 to 20 are missing after", "s1");
    small_log(t);
    damage_entry(t, 14, OTHER_PAYLOAD);
    t->options.repairs = false;
    small_reopen(t);
    expect_gap(t, 15, 16, "entry 15: does not continue", "s11");
    for (uint64_t first = 10; first <= 14; first++) {
        struct store_cursor *few = cursor_at(t, first);
        store_cursor_read_few(few);
        for (uint64_t i = first; i <= 14; i++) {
            assert_ok(t, store_cursor_next(few, &(struct record){0}, &t->err));
            if (first == 13) store_cursor_release_buffer(few);
        }
        assert_int_equal(store_cursor_next(few, &(struct record){0}, &t->err), E_CORRUPT);
        store_cursor_close(few);
    }
    struct store_cursor *c = cursor_at(t, 14);
    store_cursor_trust_chain(c);
    store_cursor_release_buffer(c);
    assert_ok(t, store_cursor_next(c, &(struct record){0}, &t->err));
    cursor_expect(t, c, 15, 30, 1);
    store_cursor_close(c);
}

static void a_wrong_base_puts_both_segments_under_suspicion(void **state)
{
    struct scratch *t = *state;
    struct record_base base = {.index = 10, .term = 1};
    small_log(t);
    record_base_seal(&base);
    replace_base(t, 11, base);
    expect_gap(t, 11, 12, "entry 11: does not continue", "s1 s11");
}

/* Changes LMDB's key of an entry, or the size in its node, in a segment whose pages have been checked. */
static void change_node(struct scratch *t, uint64_t index, uint64_t key, uint32_t size)
{
    struct {
        uint32_t size;
        uint16_t flags, key_size;
        uint64_t key;
    } old = {record_size(&link_of(index)->record), 0, 8, index}, changed = old;
    changed.key = key;
    if (size) changed.size = size;
    file_substitute(segment_file(t, 11), &old, &changed, sizeof old);
}

static void a_reader_distrusts_keys_and_sizes(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t key;
        uint32_t size;
        const char *words;
    } rows[] = {{20, 1 << 24, "entry 20: longer than the file"},
                {9, 0, "its last entry 9 comes before"},
                {1 << 30, 0, "entry 20: missing"}};
    for (size_t i = 0; i < 2 * COUNT_OF(rows); i++) {
        t->options.repairs = i < COUNT_OF(rows);
        small_log(t);
        assert_ok(t, read_entry(t, 11));
        change_node(t, 20, rows[i % 3].key, rows[i % 3].size);
        if (t->options.repairs)
            scratch_expect(t, 20, 21, 1);
        else
            assert_fails(t, read_entry(t, 20), E_CORRUPT, rows[i % 3].words);
    }
    change_node(t, 19, 1 << 29, 0);
    assert_fails(t, read_entry(t, 11), E_CORRUPT, "its last page is damaged");
    assert_fails(t, read_entry(t, 31), E_NOTFOUND, "no entry 31");
}

static void every_form_of_a_segment_has_the_same_records(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    compress_segment(t, 1);
    damage_pages(t, 11);
    for (uint64_t first = 1; first < 30; first += 10) {
        buf_auto struct buf copy = BUF_INIT;
        struct reader r;
        struct record record;
        struct digest previous;
        assert_ok(t, reader_begin(t->store, first, &r, &t->err));
        assert_true(r.limit > 0);
        for (uint64_t step = 0; step < 10; step++) {
            const struct chain_link *l = link_of(first + step * 3 % 10);
            assert_ok(t, reader_get(&r, l->record.index, &record, &previous, &t->err));
            assert_true(entry_same(&record, &l->record) && digest_equal(&previous, &l->previous));
            if (r.compressed) continue;
            assert_ok(t, reader_copy(&r, l->record.index, &copy, &record, NULL, &t->err));
            assert_ptr_equal(record.payload.p + record.payload.n, copy.data + copy.len);
        }
        assert_fails(t, reader_get(&r, first + 10, &record, NULL, &t->err), E_NOTFOUND, "no entry");
        if (r.compressed) assert_int_equal(reader_get(&r, 0, &record, NULL, &t->err), E_NOTFOUND);
        assert_int_equal(reader_damage_end(&r, first + 9), first + 9);
        assert_int_equal(reader_damage_end(&r, first + 10), first + 10);
        reader_end(&r);
        reader_end(&r);
    }
    struct store_cursor *c = cursor_at(t, 1);
    for (uint64_t i = 1; i < 30; i += 2) {
        cursor_expect(t, c, i, i + 1, 1);
        store_cursor_release_buffer(c);
    }
    store_cursor_close(c);
}

static void append_records(struct scratch *t, size_t count, size_t size)
{
    mem_auto char *zeros = mem_zalloc(size);
    mem_auto struct record *r = mem_alloc(count * sizeof *r);
    for (size_t i = 0; i < count; i++)
        r[i] = (struct record){.index = store_bounds(t->store).last_index + 1 + i,
                               .payload = {zeros, size - sizeof(struct record_header)}};
    assert_ok(t, store_append(t->store, r, count, &t->err));
}

static void batches_grow_up_to_a_limit(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    append_records(t, 130, 8 << 10);
    for (int is_large = 0; is_large < 2; is_large++) {
        buf_auto struct buf starts = BUF_INIT;
        struct store_cursor *c = cursor_at(t, 1);
        if (is_large) store_cursor_use_large_batches(c);
        for (int i = 0; i < 130; i++) {
            record_calls("mdb_txn_begin *");
            assert_ok(t, store_cursor_next(c, &(struct record){0}, &t->err));
            if (recorded_calls()) buf_printf(&starts, " %d", i);
        }
        assert_string_equal(starts.data,
                            is_large ? " 0 2 6 14 30 62 126" : " 0 2 6 14 30 62 94 126");
        store_cursor_close(c);
    }
}

static void a_long_record_is_read_without_the_map_if_possible(void **state)
{
    struct scratch *t = *state;
    MDB_stat stat;
    empty_log(t);
    mdb_env_stat(t->store->segments[0]->env, &stat);
    append_records(t, 1, 4 * stat.ms_psize - 1);
    append_records(t, 1, 4 * stat.ms_psize);
    for (int fails = 0; fails < 2; fails++) {
        struct store_cursor *c = cursor_at(t, 1);
        fail_always("pread *", fails ? EIO : 0);
        for (int i = 0; i < 2; i++)
            assert_ok(t, store_cursor_next(c, &(struct record){0}, &t->err));
        assert_int_equal(recorded_calls(), 1);
        store_cursor_close(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(a_skip_passes_all_that_is_lost_together),
        small_story(a_wrong_base_puts_both_segments_under_suspicion),
        small_story(a_reader_distrusts_keys_and_sizes),
        repair_story(every_form_of_a_segment_has_the_same_records),
        small_story(batches_grow_up_to_a_limit),
        small_story(a_long_record_is_read_without_the_map_if_possible),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

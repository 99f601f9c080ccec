/* A stopped log is repaired from other stores. The entries are barriers with payloads, so that nothing needs to
 * fold. */
#include "store/scratch.h"

#include "base/files.h"
#include "failing_calls.h"
#include "history/repair/repair.h"
#include "store/compression/compressor.h"
#include "store/integrity/scrub.h"

enum { LAST = 900, BARRIER = 2, PAGE = 4096 };

struct pair {
    struct scratch *own, *other;
    struct repair_situation situation;
};

static void barrier_make(struct entry *e, uint64_t index, uint64_t term)
{
    entry_make(e, index, term);
    e->record.type = BARRIER;
    e->record.first_revision = 0;
    e->record.time_ms = 0;
}

/* The entries from `fork` on have the given term, and the earlier ones the term 1. */
static void log_make(struct scratch *t, uint64_t fork, uint64_t term, bool compresses)
{
    struct entry e;
    t->options.no_sync = t->options.no_fork = t->options.repairs = true;
    t->options.segment_bytes = 128 << 10;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &(struct store_identity){"cluster", 1}, &t->err));
    assert_ok(t, store_hard_state_set(t->store, term, 0, &t->err));
    for (uint64_t i = 1; i <= LAST; i++) {
        barrier_make(&e, i, i < fork ? 1 : term);
        assert_ok(t, store_append(t->store, &e.record, 1, &t->err));
    }
    store_committed_set(t->store, LAST);
    struct compressor *c = compressor_new(t->store, 0);
    for (int i = 0; compresses && i < 2; i++) assert_ok(t, compressor_compress(c, false, &t->err));
    compressor_free(c);
}

static int pair_setup(void **state)
{
    struct pair *p = *state = mem_new(struct pair);
    p->situation = (struct repair_situation){.sources[0] = {SOURCE_SITE, "the other"},
                                             .source_count = 1,
                                             .voters = 1,
                                             .now_ms = 1,
                                             .piece_bytes = 16 << 10,
                                             .segment_bytes = 64 << 10};
    return scratch_setup((void **)&p->own) || scratch_setup((void **)&p->other);
}

static int pair_teardown(void **state)
{
    mem_auto struct pair *p = *state;
    return scratch_teardown((void **)&p->own) || scratch_teardown((void **)&p->other);
}

static int repair_from_other(struct pair *p)
{
    struct scratch *t = p->own;
    scratch_open(t);
    assert_ok(t, repair_close_end(t->store, &t->err));
    struct scrub *scrub = scrub_new(t->store);
    while (scrub_step(scrub)) continue;
    scrub_free(scrub);
    return repair_offline(t->store, &p->other->store, &p->situation, true, &t->err);
}

static void fail_on_damage(void *ctx, bool damage, const char *line)
{
    (void)ctx;
    if (damage) fail_msg("%s", line);
}

static void expect_whole_log(struct pair *p)
{
    struct scratch *t = p->own;
    const struct log_bounds own = store_bounds(t->store), other = store_bounds(p->other->store);
    assert_int_equal(own.first_index, 1);
    assert_int_equal(own.last_index, LAST);
    assert_true(digest_equal(&own.chain, &other.chain));
    scratch_close(t);
    assert_ok(t, store_open(&t->store, &(struct store_options){.dir = t->dir, .check_only = true},
                            &t->err));
    assert_ok(t, store_verify(t->store, fail_on_damage, NULL, &t->err));
    scratch_close(t);
}

static void damage_random_file(struct scratch *t, uint64_t *seed)
{
    static const char zeros[PAGE];
    mem_auto char *dir = mem_printf("%s/log", t->dir);
    mem_auto uint64_t *firsts = NULL;
    size_t n;
    assert_ok(t, files_numbers(dir, ".mdb", &firsts, &n, &t->err));
    mem_auto char *path =
        n ? mem_printf("%s/%020" PRIu64 ".mdb", dir, firsts[dice(seed, n)]) : NULL;
    if (!path || !scratch_size(path)) return;
    const uint64_t at = dice(seed, 1 + dice(seed, scratch_size(path))), how = dice(seed, 4);
    int fd = open(path, O_RDWR);
    if (how == 0) scratch_flip(path, at, (uint8_t)(1 << dice(seed, 8)));
    if (how == 1) assert_int_equal(pwrite(fd, zeros, PAGE, (off_t)(at / PAGE * PAGE)), PAGE);
    if (how == 2) assert_int_equal(ftruncate(fd, (off_t)at), 0);
    if (how == 3) assert_int_equal(unlink(path), 0);
    close(fd);
}

static void damage_entry(struct scratch *t, uint64_t index, uint64_t term)
{
    mem_auto char *dir = mem_printf("%s/log", t->dir);
    mem_auto uint64_t *firsts = NULL;
    buf_auto struct buf bytes = BUF_INIT;
    struct record_header h;
    size_t n;
    assert_ok(t, files_numbers(dir, ".mdb", &firsts, &n, &t->err));
    while (firsts[n - 1] > index) n--;
    mem_auto char *path = mem_printf("%s/%020" PRIu64 ".mdb", dir, firsts[n - 1]);
    assert_ok(t, files_read_all(path, &bytes, &t->err));
    for (size_t at = 0; at + sizeof h < bytes.len; at += 2) {
        memcpy(&h, bytes.data + at, sizeof h);
        if (h.index == index && h.term == term && h.type == BARRIER)
            scratch_flip(path, at + sizeof h, 1);
    }
}

static void any_damage_is_repaired(void **state)
{
    struct pair *p = *state;
    uint64_t seed = scratch_seed();
    log_make(p->other, 1, 1, true);
    for (int trial = scratch_trials(40); trial > 0; trial--) {
        if (trial % 4 == 0 || !files_exists(p->own->dir) ||
            p->own->options.segment_bytes > 128 << 10) {
            scratch_remove(p->own->dir);
            log_make(p->own, 1, 1, trial % 8 == 0);
            scratch_close(p->own);
        }
        for (uint64_t n = 1 + dice(&seed, 4); n > 0; n--) damage_random_file(p->own, &seed);
        assert_ok(p->own, repair_from_other(p));
        expect_whole_log(p);
    }
}

static void only_the_damaged_entries_are_copied(void **state)
{
    struct pair *p = *state;
    struct repair_record record;
    log_make(p->own, 1, 1, false);
    log_make(p->other, 1, 1, false);
    scratch_close(p->own);
    damage_entry(p->own, 50, 1);
    damage_entry(p->own, LAST - 1, 1);
    damage_entry(p->other, 51, 1);
    assert_ok(p->own, repair_from_other(p));
    repair_record_load(p->own->store, &record);
    assert_int_equal(record.entries, 2);
    expect_whole_log(p);
}

static void a_filled_gap_overwrites_the_texts_of_the_index(void **state)
{
    struct pair *p = *state;
    struct scratch *t = p->own;
    mem_auto char *dir = mem_printf("%s/past-index", t->dir),
                  *path = mem_printf("%s/0.vitals", dir),
                  *first = mem_printf("%s/log/%020d.mdb", t->dir, 1);
    log_make(t, 1, 1, false);
    log_make(p->other, 1, 1, false);
    scratch_close(t);
    assert_ok(t, files_remove(first, &t->err));
    assert_ok(t, files_make_dir(dir, &t->err));
    assert_ok(t, files_update(path, STR("a value"), 0600, &t->err));
    failing_calls_begin((struct failing_calls){.pattern = "* *.vitals*"});
    assert_ok(t, repair_from_other(p));
    failing_calls_end();
    assert_false(files_exists(dir));
    assert_calls_in_order("pwrite *", "fdatasync *");
    expect_whole_log(p);
}

static void a_copy_from_another_history_is_refused(void **state)
{
    struct pair *p = *state;
    log_make(p->own, 1, 1, false);
    log_make(p->other, 40, 2, false);
    scratch_close(p->own);
    damage_entry(p->own, 50, 1);
    assert_ok(p->own, repair_from_other(p));
    assert_int_equal(store_bounds(p->own->store).last_index, 49);
}

static void a_lost_end_leaves_a_floor(void **state)
{
    struct pair *p = *state;
    struct scratch *t = p->own;
    struct log_position floor;
    log_make(t, 100, 7, false);
    scratch_close(t);
    damage_entry(t, LAST, 7);
    scratch_open(t);
    assert_ok(t, repair_close_end(t->store, &t->err));
    scratch_reopen(t);
    assert_int_equal(store_bounds(t->store).last_index, LAST - 1);
    assert_ok(t, store_floor_get(t->store, &floor, &t->err));
    assert_false(log_position_is_before(floor, (struct log_position){7, LAST}));
    assert_int_equal(repair_check_start(t->store, 3, true, &t->err), E_CORRUPT);
}

static void repairs_in_close_succession_are_one_incident(void **state)
{
    const int64_t day_ms = 24 * 3600 * 1000, now_ms = 1000 * day_ms;
    struct repair_record r = {0};
    (void)state;
    for (int i = 0; i < 10; i++) repair_record_count(&r, 1, true, now_ms + i * 1000);
    repair_record_count(&r, 1, false, now_ms + day_ms);
    repair_record_count(&r, 1, true, now_ms + 2 * day_ms);
    assert_int_equal(repair_record_frequency(&r, now_ms + 2 * day_ms), 0);
    repair_record_count(&r, 1, true, now_ms + 3 * day_ms);
    assert_int_equal(repair_record_frequency(&r, now_ms + 3 * day_ms), 3);
    assert_int_equal(repair_record_frequency(&r, now_ms + 8 * day_ms), 0);
    assert_int_equal(r.repairs, 13);
}

#define pair_story(name) cmocka_unit_test_setup_teardown(name, pair_setup, pair_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        pair_story(any_damage_is_repaired),
        pair_story(only_the_damaged_entries_are_copied),
        pair_story(a_filled_gap_overwrites_the_texts_of_the_index),
        pair_story(a_copy_from_another_history_is_refused),
        pair_story(a_lost_end_leaves_a_floor),
        cmocka_unit_test(repairs_in_close_succession_are_one_incident),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

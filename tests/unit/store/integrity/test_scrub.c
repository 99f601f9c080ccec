/* Scrubbing finds damage in old data while the store is in use. */
#include "store/scratch.h"

#include "base/files.h"
#include "store/integrity/scrub.h"
#include "store/marks.h"
#include "store/repair.h"

enum { ENTRIES = 1500 };

static char *first_segment(struct scratch *t)
{
    return mem_printf("%s/log/%020d.mdb", t->dir, 1);
}

static void log_make(struct scratch *t)
{
    t->options.no_sync = true;
    scratch_open(t);
    scratch_append(t, 1, ENTRIES, 1, 50);
}

static void keyframe_make(struct scratch *t, uint64_t revision)
{
    struct keyframe_writer *w;
    struct keyframe_meta meta = {.revision = revision, .index = 10, .term = 1, .record_count = 1};
    assert_ok(t, store_chain_at(t->store, 10, &meta.chain, &t->err));
    assert_ok(t, keyframe_create(t->store, &meta, &w, &t->err));
    assert_ok(t, keyframe_add(w, STR("all there is"), &t->err));
    assert_ok(t, keyframe_finish(w, &t->err));
}

struct findings {
    uint64_t segments, keyframes;
    unsigned count;
    char text[4][sizeof((struct error *)0)->text];
};

/* Takes the notes that a second look confirms out of the store, as the repair would. */
static struct findings *findings_take(struct store *s)
{
    static struct findings f;
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(s, &count);
    f = (struct findings){0};
    for (size_t i = 0; i < count; i++) {
        struct segment_state v = {0};
        bool is_sound = notes[i].place == DAMAGE_SEGMENT &&
                        !store_examine(s, notes[i].number, &v, NULL) && !v.why.code;
        mem_free(v.holes);
        if (!is_sound) memcpy(f.text[f.count++], notes[i].why.text, sizeof f.text[0]);
        store_clear_damage(s, notes[i].place, notes[i].number);
    }
    return &f;
}

/* Runs one round, and checks that no step reads too much. */
static const struct findings *scrub_round_of(struct scrub *c, struct store *s)
{
    uint64_t rounds = scrub_report(c)->rounds;
    for (unsigned steps = 0; scrub_step(c); steps++) assert_true(steps < 1000);
    assert_int_equal(scrub_report(c)->rounds, rounds + 1);
    assert_string_equal(scrub_report(c)->last.unread.text, "");
    struct findings *f = findings_take(s);
    f->segments = scrub_report(c)->last.segments;
    f->keyframes = scrub_report(c)->last.keyframes;
    return f;
}
#define scrub_round(c) scrub_round_of(c, t->store)

static void undamaged_data_yields_no_findings(void **state)
{
    struct scratch *t = *state;
    log_make(t);
    keyframe_make(t, 30);
    struct scrub *c = scrub_new(t->store);
    for (int i = 0; i < 3; i++) {
        const struct findings *f = scrub_round(c);
        assert_int_equal(f->count, 0);
        assert_int_equal(f->keyframes, 1);
        assert_int_equal(f->segments, scratch_count(t, "log", ".mdb") - 1);
        scratch_append(t, ENTRIES + 1 + i * 300u, ENTRIES + (i + 1) * 300u, 1, 50);
    }
    scrub_free(c);
}

static void a_page_damaged_under_an_open_store_is_found_and_not_served(void **state)
{
    struct scratch *t = *state;
    struct store_cursor *reader;
    struct record r;
    log_make(t);
    scratch_expect(t, 1, ENTRIES, 1); /* LMDB has it mapped */
    struct scrub *c = scrub_new(t->store);
    mem_auto char *path = first_segment(t);
    for (uint64_t page = 2; page < scratch_size(path) / 4096; page++)
        scratch_flip(path, page * 4096 + 10, 0x40); /* the flags in the page head */
    const struct findings *f = scrub_round(c);
    assert_int_equal(f->count, 1);
    assert_non_null(strstr(f->text[0], "log/00000000000000000001.mdb: page "));
    int rc = store_cursor_open(t->store, 1, &reader, &t->err);
    if (!rc) {
        rc = store_cursor_next(reader, &r, &t->err);
        store_cursor_close(reader);
    }
    assert_int_equal(rc, E_CORRUPT);
    scratch_expect(t, ENTRIES - 100, ENTRIES, 1);
    for (uint64_t page = 2; page < scratch_size(path) / 4096; page++)
        scratch_flip(path, page * 4096 + 10, 0x40);
    assert_int_equal(scrub_round(c)->count, 0); /* the damage is repaired, so the report is empty */
    scratch_expect(t, 1, ENTRIES, 1);
    scrub_free(c);
}

/* LMDB would follow the offsets of these pages out of its map. */
static void the_next_segment_is_not_read_before_its_pages_are_checked(void **state)
{
    struct scratch *t = *state;
    uint64_t *firsts;
    size_t count;
    log_make(t);
    scratch_expect(t, 1, ENTRIES, 1);
    mem_auto char *log = mem_printf("%s/log", t->dir);
    assert_ok(t, files_numbers(log, ".mdb", &firsts, &count, &t->err));
    assert_true(count > 2);
    mem_auto char *second = mem_printf("%s/%020llu.mdb", log, (unsigned long long)firsts[1]);
    for (uint64_t page = 2; page < scratch_size(second) / 4096; page++)
        scratch_flip(second, page * 4096 + 13, 0x70); /* the count of its nodes */
    struct scrub *c = scrub_new(t->store);
    const struct findings *f = scrub_round(c);
    assert_int_equal(f->count, 1);
    assert_non_null(strstr(f->text[0], ".mdb: page "));
    scrub_free(c);
    mem_free(firsts);
}

/* Makes the meta page that LMDB does not use older than it is: only a check of the pages finds it. */
static void age_meta_page(const char *path)
{
    enum { PAGE = 4096, TXN = 144 };
    uint64_t txn[2];
    int fd = open(path, O_RDONLY);
    for (int i = 0; i < 2; i++)
        assert_int_equal(pread(fd, &txn[i], sizeof txn[i], i * PAGE + TXN), sizeof txn[i]);
    close(fd);
    int older = txn[0] > txn[1];
    assert_true(txn[older] > 0);
    scratch_flip(path, (uint64_t)older * PAGE + TXN + (uint64_t)__builtin_ctzll(txn[older]) / 8,
                 (unsigned char)(1 << __builtin_ctzll(txn[older]) % 8));
}

/* Only a walk through all pages notices this, because LMDB needs no count of entries to read them. */
static void miscount_entries(const char *path)
{
    enum { PAGE = 4096, ENTRY_COUNT = 120 };
    for (uint64_t i = 0; i < 2; i++) scratch_flip(path, i * PAGE + ENTRY_COUNT, 1);
}

/* Only so many stay open. To look at all pages whenever one is needed again would take longer than to read it. */
static void pages_are_checked_once_and_then_by_rounds(void **state)
{
    struct scratch *t = *state;
    enum { MANY = 20000 };
    t->options.no_sync = true;
    scratch_open(t);
    for (uint64_t i = 0; i < MANY; i += ENTRIES) scratch_append(t, i + 1, i + ENTRIES, 1, 50);
    assert_true(scratch_count(t, "log", ".mdb") > 20);
    scratch_expect(t, 1, MANY, 1);
    mem_auto char *path = first_segment(t);
    miscount_entries(path);
    scratch_expect(t, 1, 10, 1);
    struct scrub *c = scrub_new(t->store);
    const struct findings *f = scrub_round(c);
    assert_int_equal(f->count, 1);
    assert_non_null(strstr(f->text[0], "page or entry count does not match its header"));
    scrub_free(c);

    /* The meta pages are checked each time the file is opened, since LMDB's opening is not guarded. */
    struct store_cursor *cursor;
    miscount_entries(path);
    scratch_expect(t, 1, MANY, 1);
    age_meta_page(path);
    assert_int_equal(store_cursor_open(t->store, 1, &cursor, &t->err), E_CORRUPT);
    assert_says(t, "the two meta pages are inconsistent");
}

static void a_damaged_record_is_found_and_the_round_goes_on(void **state)
{
    struct scratch *t = *state;
    log_make(t);
    keyframe_make(t, 30);
    scratch_reopen(t);
    mem_auto char *log = first_segment(t),
                  *keyframe = mem_printf("%s/keyframes/%020d.mdb", t->dir, 30);
    uint64_t size = scratch_size(log);
    scratch_flip(log, size - size / 4 - size / 4 % 4096 + 3000, 1);
    scratch_flip(keyframe, 5000, 1);
    struct scrub *c = scrub_new(t->store);
    const struct findings *f = scrub_round(c);
    assert_int_equal(f->count, 2);
    assert_non_null(strstr(f->text[0], "log/00000000000000000001.mdb: "));
    assert_non_null(strstr(f->text[1], "00030.mdb: checksum mismatch"));
    assert_int_equal(f->segments, scratch_count(t, "log", ".mdb") - 1);
    assert_int_equal(scrub_round(c)->count, 2);
    scrub_free(c);
}

static void the_committed_records_of_the_newest_segment_are_checked(void **state)
{
    struct scratch *t = *state;
    t->options.no_sync = true;
    scratch_open(t);
    scratch_append(t, 1, 100, 1, 100);
    store_committed_set(t->store, 100);
    struct scrub *c = scrub_new(t->store);
    assert_int_equal(scrub_round(c)->count, 0);
    mem_auto char *path = first_segment(t);
    scratch_flip(path, 12 * 4096 + 3000, 1);
    const struct findings *f = scrub_round(c);
    assert_int_equal(f->count, 1);
    assert_non_null(strstr(f->text[0], "log/00000000000000000001.mdb: entry "));
    scrub_free(c);
}

static void truncating_the_log_during_a_round_is_no_damage(void **state)
{
    struct scratch *t = *state;
    uint64_t seed = scratch_seed(), last = ENTRIES, term = 1;
    log_make(t);
    struct scrub *c = scrub_new(t->store);
    for (unsigned i = 0; i < 300; i++) {
        scrub_step(c);
        if (i % 3) continue;
        uint64_t from = last - dice(&seed, 700);
        assert_ok(t, store_truncate(t->store, from, &t->err));
        last = from - 1 + dice(&seed, 900);
        if (last < ENTRIES / 2) last = ENTRIES;
        scratch_append(t, from, last, ++term, 100);
        assert_int_equal(findings_take(t->store)->count, 0);
    }
    assert_true(scrub_report(c)->rounds > 1);
    scrub_free(c);
}

static void a_segment_truncated_while_it_is_scrubbed_is_skipped(void **state)
{
    struct scratch *t = *state;
    log_make(t);
    struct scrub *c = scrub_new(t->store);
    uint64_t before = store_marked(STORE_MARK_scrub_gave_way);
    assert_true(scrub_step(c) > 0); /* the first step checks the pages, the next its records */
    assert_ok(t, store_truncate(t->store, 10, &t->err));
    assert_int_equal(scrub_round(c)->count, 0);
    assert_int_equal(store_marked(STORE_MARK_scrub_gave_way), before + 1);
    scrub_free(c);
}

static void files_that_cannot_be_checked_are_reported(void **state)
{
    struct scratch *t = *state;
    log_make(t);
    struct scrub *c = scrub_new(t->store);
    mem_auto char *dir = mem_printf("%s/keyframes", t->dir), *away = mem_printf("%s/away", t->dir);
    assert_int_equal(rename(dir, away), 0);
    while (scrub_step(c)) continue;
    assert_non_null(strstr(scrub_report(c)->last.unread.text, "keyframes"));
    assert_int_equal(rename(away, dir), 0);
    assert_int_equal(scrub_round(c)->count, 0);
    scrub_free(c);
}

static unsigned count_new_files(struct scrub *c)
{
    unsigned files = 0;
    while (scrub_step_new(c)) files += !scrub_is_within_file(c);
    return files;
}

static void a_position_beyond_the_log_hides_no_new_file(void **state)
{
    struct scratch *t = *state;
    const struct scrub_pass far = {1ull << 40, 1ull << 40, 1};
    log_make(t);
    struct scrub *c = scrub_new(t->store);
    scrub_resume(c, &(struct scrub_position){.round = far, .new_files = far});
    assert_int_equal(scrub_files_left(c), 0);
    assert_int_equal(scrub_step(c), 0);
    const unsigned before = scratch_count(t, "log", ".mdb");
    assert_int_equal(scrub_files_left(c), before);
    scratch_append(t, ENTRIES + 1, 2ull * ENTRIES, 1, 50);
    keyframe_make(t, 30);
    assert_int_equal(count_new_files(c), scratch_count(t, "log", ".mdb") - before + 1);
    assert_int_equal(count_new_files(c), 0);
    assert_int_equal(scrub_round(c)->keyframes, 1);
    scrub_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(undamaged_data_yields_no_findings),
        story(a_page_damaged_under_an_open_store_is_found_and_not_served),
        story(pages_are_checked_once_and_then_by_rounds),
        story(the_next_segment_is_not_read_before_its_pages_are_checked),
        story(a_damaged_record_is_found_and_the_round_goes_on),
        story(the_committed_records_of_the_newest_segment_are_checked),
        story(truncating_the_log_during_a_round_is_no_damage),
        story(a_segment_truncated_while_it_is_scrubbed_is_skipped),
        story(files_that_cannot_be_checked_are_reported),
        story(a_position_beyond_the_log_hides_no_new_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Compression of segments and keyframes: the log stays the same through every operation, crash and damage. */
#include "store/scratch.h"

#include "store/compression/compressor.h"
#include "store/integrity/scrub.h"
#include "store/log/log_internal.h"
#include "store/repair.h"

#include <signal.h>
#include <sys/wait.h>

enum { LAST = 900, REVISION = 30, RECORDS = 700 };

static char *first_segment(struct scratch *t)
{
    return mem_printf("%s/log/%020d.mdb", t->dir, 1);
}

static char *the_keyframe(struct scratch *t)
{
    return mem_printf("%s/keyframes/%020d.mdb", t->dir, REVISION);
}

static void begin(struct scratch *t)
{
    const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    t->options.no_sync = t->options.no_fork = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
}

/* Writes a committed log of several sealed segments, and an empty newest one. */
static void begin_with_log(struct scratch *t)
{
    begin(t);
    scratch_append(t, 1, LAST, 1, 50);
    store_committed_set(t->store, LAST);
    assert_ok(t, store_roll(t->store, &t->err));
}

static struct compression_inventory convert_all(struct scratch *t, bool compress)
{
    struct compressor *c = compressor_new(t->store, 0);
    int rc = 0;
    while (!rc)
        rc = compress ? compressor_compress(c, true, &t->err) : compressor_expand(c, &t->err);
    struct compression_inventory inventory = compressor_inventory(c);
    compressor_free(c);
    assert_ok(t, rc == E_NOTFOUND ? 0 : rc);
    return inventory;
}

static void note_damage(void *ctx, bool damage, const char *line)
{
    if (damage) snprintf(ctx, sizeof((struct error *)0)->text, "%s", line);
}

static int verify(struct scratch *t)
{
    return store_verify(t->store, note_damage, t->err.text, NULL);
}

static unsigned scrub_findings(struct scratch *t)
{
    struct scrub *scrub = scrub_new(t->store);
    while (scrub_step(scrub)) continue;
    scrub_free(scrub);
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(t->store, &count);
    for (size_t i = 0; i < count; i++)
        store_clear_damage(t->store, notes[i].place, notes[i].number);
    return (unsigned)count;
}

/* The records of the keyframe range from empty ones to some that take several pages. */
static struct str keyframe_record(char *place, uint64_t n)
{
    size_t size = n % 50 ? n * 97 % 700 : n * 20 % 14000;
    for (size_t i = 0; i < size; i++) place[i] = (char)(n + i * 3);
    return (struct str){place, size};
}

static void add_keyframe(struct scratch *t)
{
    static char place[14000];
    struct keyframe_writer *w;
    struct keyframe_meta meta = {.revision = REVISION, .index = 10, .configuration = STR("voters")};
    store_chain_at(t->store, meta.index, &meta.chain, NULL);
    assert_ok(t, keyframe_create(t->store, &meta, &w, &t->err));
    for (uint64_t n = 1; n <= RECORDS; n++) {
        assert_ok(t, keyframe_add(w, keyframe_record(place, n), &t->err));
        if (n % 300 == 0) assert_ok(t, keyframe_flush(w, &t->err));
    }
    assert_ok(t, keyframe_finish(w, &t->err));
}

static void expect_records(struct scratch *t, struct keyframe *k)
{
    static char place[14000];
    struct str record;
    for (uint64_t n = 1; n <= RECORDS; n++) {
        assert_ok(t, keyframe_next(k, &record, &t->err));
        assert_true(str_eq(record, keyframe_record(place, n)));
    }
    assert_int_equal(keyframe_next(k, &record, &t->err), E_NOTFOUND);
    assert_true(str_is(keyframe_meta(k)->configuration, "voters"));
}

static void expect_keyframe(struct scratch *t)
{
    struct keyframe *k;
    assert_ok(t, keyframe_open(t->store, UINT64_MAX, &k, &t->err));
    expect_records(t, k);
    keyframe_close(k);
}

struct lookup {
    struct digest chain;
    uint64_t by_revision, by_time;
};

static struct lookup look_up(struct scratch *t, uint64_t i)
{
    struct lookup l = {0};
    assert_ok(t, store_chain_at(t->store, i, &l.chain, &t->err));
    assert_ok(t, store_find_revision(t->store, i * 3 + i % 3, &l.by_revision, &t->err));
    store_find_time(t->store, (int64_t)(1000000 + i * 10 + i % 2), &l.by_time, NULL);
    return l;
}

static void a_compressed_log_gives_the_same_answers(void **state)
{
    struct scratch *t = *state;
    static struct lookup before[LAST + 1];
    begin_with_log(t);
    uint64_t bytes = store_log_bytes(t->store);
    for (uint64_t i = 0; i <= LAST; i++) before[i] = look_up(t, i);
    struct compression_inventory inventory = convert_all(t, true);
    assert_true(inventory.marked && inventory.compressed_files > 1);
    assert_int_equal(inventory.compressed_files, scratch_count(t, "log", ".mdb") - 1);
    assert_true(inventory.disk_bytes * 3 < inventory.uncompressed_bytes);
    assert_int_equal(store_log_bytes(t->store), bytes);
    scratch_reopen(t);
    for (uint64_t i = 0; i <= LAST; i++) {
        struct lookup after = look_up(t, i);
        assert_memory_equal(&after, &before[i], sizeof after);
    }
    for (uint64_t from = 1; from <= LAST; from += 97) scratch_expect(t, from, LAST, 1);
    assert_ok(t, verify(t));
    assert_int_equal(scrub_findings(t), 0);
}

static void a_backfill_is_compressed_at_once_and_can_be_taken_back(void **state)
{
    struct scratch *t = *state;
    begin(t);
    for (uint64_t first = 1; first < LAST; first += 50) {
        if (first % 100 == 1) assert_ok(t, store_roll(t->store, &t->err));
        scratch_append(t, first, first + 49, 1, 50);
        store_compress_filled(t->store);
    }
    assert_int_equal(convert_all(t, true).compressed_files, scratch_count(t, "log", ".mdb") - 1);
    assert_int_equal(store_truncate(t->store, 1, &t->err), E_INVALID);
    assert_ok(t, store_backfill_begin(t->store, 1, &t->err));
    static const uint64_t cuts[] = {801, 730, 501, 300, 2};
    for (size_t i = 0; i < COUNT_OF(cuts); i++) {
        assert_ok(t, store_truncate(t->store, cuts[i], &t->err));
        scratch_append(t, cuts[i], cuts[i] + 5, 1, 50);
        scratch_reopen(t);
        scratch_expect(t, 1, cuts[i] + 5, 1);
    }
    assert_ok(t, verify(t));
}

/* The records have random sizes, types and timestamps, and some are larger than a block. */
static void any_records_survive_compression(void **state)
{
    enum { COUNT = 300, LONGEST = 100000 };
    struct scratch *t = *state;
    static struct record records[COUNT];
    static char bytes[2 * LONGEST];
    uint64_t seed = scratch_seed();
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (char)('a' + dice(&seed, 2));
    for (size_t i = 0; i < COUNT; i++)
        records[i] = (struct record){
            .index = i + 1,
            .term = 1 + i / 70,
            .type = (uint8_t)dice(&seed, 256),
            .first_revision = dice(&seed, 4) ? dice(&seed, UINT64_MAX) : 0,
            .time_ms = (int64_t)dice(&seed, UINT64_MAX),
            .payload = {bytes + dice(&seed, LONGEST), dice(&seed, i % 40 ? 4 << i % 10 : LONGEST)}};
    begin(t);
    assert_ok(t, store_append(t->store, records, COUNT, &t->err));
    assert_ok(t, store_roll(t->store, &t->err));
    store_committed_set(t->store, COUNT);
    assert_int_equal(convert_all(t, true).compressed_files, 1);
    for (int trusting = 0; trusting < 2; trusting++) {
        struct store_cursor *c;
        struct record r;
        uint64_t from = 1 + dice(&seed, COUNT / 4);
        assert_ok(t, store_cursor_open(t->store, from, &c, &t->err));
        if (trusting) store_cursor_trust_chain(c);
        for (; from <= COUNT; from++) {
            assert_ok(t, store_cursor_next(c, &r, &t->err));
            assert_true(entry_same(&r, &records[from - 1]));
        }
        store_cursor_close(c);
    }
}

static void only_committed_segments_are_compressed(void **state)
{
    struct scratch *t = *state;
    begin(t);
    scratch_append(t, 1, 200, 1, 50);
    assert_ok(t, store_roll(t->store, &t->err));
    store_committed_set(t->store, 199);
    assert_false(convert_all(t, true).marked);
    assert_int_equal(segment_compress(t->store, 1, store_committed_get(t->store), &t->err), E_BUSY);
    store_committed_set(t->store, 200);
    assert_int_equal(convert_all(t, true).compressed_files, 1);
}

static void a_compressed_segment_is_never_written_again(void **state)
{
    struct scratch *t = *state;
    begin_with_log(t);
    convert_all(t, true);
    scratch_append(t, LAST + 1, LAST + 400, 1, 50);
    store_committed_set(t->store, 0); /* A power loss can undo this unsynced file. */
    assert_int_equal(store_truncate(t->store, LAST, &t->err), E_INVALID);
    assert_int_equal(store_bounds(t->store).last_index, LAST + 400);
    assert_ok(t, store_truncate(t->store, LAST + 1, &t->err));
    scratch_close(t);
    mem_auto char *empty = mem_printf("%s/log/%020d.mdb", t->dir, LAST + 1);
    assert_int_equal(unlink(empty), 0);
    scratch_open(t);
    scratch_append(t, LAST + 1, LAST + 5, 2, 5);
    scratch_expect(t, 1, LAST, 1);
    scratch_expect(t, LAST + 1, LAST + 5, 2);
    assert_ok(t, verify(t));
}

static void the_start_of_a_compressed_log_can_be_dropped(void **state)
{
    struct scratch *t = *state;
    uint64_t before, after;
    begin_with_log(t);
    assert_ok(t, store_find_bytes(t->store, 200 << 10, &before, &t->err));
    convert_all(t, true);
    assert_ok(t, store_find_bytes(t->store, 200 << 10, &after, &t->err));
    assert_int_equal(after, before);
    assert_ok(t, store_drop_before(t->store, after + 1, &t->err));
    scratch_reopen(t);
    assert_int_equal(store_bounds(t->store).first_index, after + 1);
    scratch_expect(t, after + 1, LAST, 1);
    assert_ok(t, verify(t));
}

static void a_compressed_keyframe_is_read_and_sent_as_the_original(void **state)
{
    struct scratch *t = *state;
    struct keyframe *k;
    mem_auto char *path = the_keyframe(t);
    buf_auto struct buf original = BUF_INIT, sent = BUF_INIT;
    begin(t);
    add_keyframe(t);
    assert_ok(t, files_read_all(path, &original, &t->err));
    convert_all(t, true);
    assert_true(scratch_size(path) * 4 < original.len);
    expect_keyframe(t);
    assert_ok(t, keyframe_open(t->store, UINT64_MAX, &k, &t->err));
    for (size_t n = 1; n; sent.len += n)
        assert_ok(t,
                  keyframe_file_read(k, sent.len, buf_reserve(&sent, 70001), 70001, &n, &t->err));
    keyframe_close(k);
    assert_true(str_eq(buf_str(&sent), buf_str(&original)));
    convert_all(t, false);
    buf_clear(&sent);
    assert_ok(t, files_read_all(path, &sent, &t->err));
    assert_true(str_eq(buf_str(&sent), buf_str(&original)));
}

static void expansion_restores_the_format_of_older_versions(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = mem_printf("%s/identity", t->dir), *segment = first_segment(t);
    buf_auto struct buf before = BUF_INIT, marked = BUF_INIT, after = BUF_INIT;
    begin_with_log(t);
    assert_ok(t, store_identity_raise_format(t->store, 5, &t->err));
    assert_ok(t, files_read_all(path, &before, &t->err));
    convert_all(t, true);
    assert_ok(t, store_identity_raise_format(t->store, 5, &t->err));
    assert_ok(t, files_read_all(path, &marked, &t->err));
    assert_false(str_eq(buf_str(&marked), buf_str(&before)));
    /* Older versions check the pages before they read the identity. */
    assert_ok(t, segment_pages_check(segment, "segment", &t->err));
    struct compression_inventory inventory = convert_all(t, false);
    assert_false(inventory.marked || inventory.compressed_files);
    assert_ok(t, files_read_all(path, &after, &t->err));
    assert_true(str_eq(buf_str(&after), buf_str(&before)));
    scratch_expect(t, 1, LAST, 1);
    assert_ok(t, verify(t));
}

/* Reads the whole log, skips what is damaged, and returns the number of entries that were lost. */
static uint64_t count_lost_entries(struct scratch *t)
{
    struct store_cursor *c;
    struct record r;
    struct entry e;
    uint64_t read = 0;
    int rc = store_cursor_open(t->store, 1, &c, NULL);
    if (rc) return LAST;
    for (int damaged = 0; damaged < 2 && (rc = store_cursor_next(c, &r, NULL)) != E_NOTFOUND;) {
        if (rc) {
            assert_int_equal(rc, E_CORRUPT);
            damaged++;
            store_cursor_skip(c);
            continue;
        }
        entry_make(&e, r.index, 1);
        assert_true(entry_same(&r, &e.record));
        read++;
    }
    store_cursor_close(c);
    return LAST - read;
}

static void a_flipped_bit_anywhere_is_reported_and_never_served(void **state)
{
    struct scratch *t = *state;
    uint64_t seed = scratch_seed(), partial_losses = 0;
    mem_auto char *segment = first_segment(t), *keyframe = the_keyframe(t);
    begin_with_log(t);
    add_keyframe(t);
    convert_all(t, true);
    scratch_close(t);
    t->options.check_only = true;
    for (int trial = 0; trial < scratch_trials(60); trial++) {
        const char *path = trial % 3 ? segment : keyframe;
        /* Half of the trials hit the table or the trailer at the end of the file. */
        uint64_t size = scratch_size(path), at = size - 1 - dice(&seed, trial % 2 ? size : 400);
        uint8_t mask = (uint8_t)(1 << dice(&seed, 8));
        scratch_flip(path, at, mask);
        scratch_open(t);
        assert_int_equal(verify(t), E_CORRUPT);
        assert_says(t, path + strlen(t->dir) + 1);
        assert_int_equal(scrub_findings(t), 1);
        uint64_t lost = count_lost_entries(t);
        partial_losses += lost && lost < 100;
        scratch_close(t);
        scratch_flip(path, at, mask);
    }
    assert_true(partial_losses > 0); /* A damaged block does not take its neighbors with it. */
}

static void a_damaged_segment_is_left_alone(void **state)
{
    struct scratch *t = *state;
    struct entry e;
    mem_auto char *path = first_segment(t);
    buf_auto struct buf bytes = BUF_INIT;
    begin_with_log(t);
    entry_make(&e, 77, 1);
    assert_ok(t, files_read_all(path, &bytes, &t->err));
    /* Pages that LMDB has replaced may hold further copies of the entry. */
    for (size_t at = 0; at + e.record.payload.n <= bytes.len; at++)
        if (memcmp(bytes.data + at, e.payload, e.record.payload.n) == 0) scratch_flip(path, at, 1);
    struct compressor *c = compressor_new(t->store, 0);
    assert_int_equal(compressor_compress(c, true, &t->err), E_CORRUPT);
    assert_int_equal(scratch_size(path), bytes.len);
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(t->store, &count);
    assert_true(count == 1 && notes->place == DAMAGE_SEGMENT && notes->number == 1);
    assert_ok(t, compressor_compress(c, true, &t->err));
    assert_int_equal(compressor_inventory(c).compressed_files, 1);
    assert_int_equal(scratch_count(t, "log", ".tmp"), 0);
    compressor_free(c);
}

static void the_old_file_is_overwritten_after_its_last_reader(void **state)
{
    struct scratch *t = *state;
    struct keyframe *k;
    char byte = 1;
    mem_auto char *path = the_keyframe(t);
    begin(t);
    add_keyframe(t);
    /* This descriptor keeps the old file alive without counting as a reader. */
    int witness = open(path, O_PATH);
    mem_auto char *old = mem_printf("/proc/self/fd/%d", witness);
    assert_ok(t, keyframe_open(t->store, UINT64_MAX, &k, &t->err));
    assert_int_equal(convert_all(t, true).compressed_files, 1);
    expect_records(t, k);
    keyframe_close(k);
    convert_all(t, true);
    buf_auto struct buf bytes = BUF_INIT;
    assert_ok(t, files_read_all(old, &bytes, &t->err));
    close(witness);
    for (size_t i = 0; i < bytes.len && !(byte = bytes.data[i]); i++) continue;
    assert_int_equal(byte, 0);
}

/* Compresses and expands for ever, and writes a byte after each file. */
static void child_converts(struct scratch *t, int out)
{
    scratch_is_child = true;
    scratch_open(t);
    struct compressor *c = compressor_new(t->store, 0);
    for (bool compress = true;;) {
        int rc = compress ? compressor_compress(c, true, &t->err) : compressor_expand(c, &t->err);
        compress ^= rc == E_NOTFOUND;
        assert_ok(t, rc == E_NOTFOUND ? 0 : rc);
        if (write(out, "", 1) != 1) _exit(1);
    }
}

static void readers_and_crashes_at_any_step_find_the_whole_log(void **state)
{
    struct scratch *t = *state;
    uint64_t seed = scratch_seed();
    begin_with_log(t);
    add_keyframe(t);
    for (int round = 0; round < scratch_trials(6); round++) {
        int pipes[2], status;
        char byte;
        scratch_close(t);
        assert_int_equal(pipe(pipes), 0);
        pid_t child = fork();
        if (child == 0) child_converts(t, pipes[1]);
        close(pipes[1]);
        for (uint64_t n = 1 + dice(&seed, 8); n; n--) assert_int_equal(read(pipes[0], &byte, 1), 1);
        t->options.read_only = true;
        scratch_open(t);
        scratch_expect(t, 1, LAST, 1);
        expect_keyframe(t);
        assert_ok(t, verify(t));
        kill(child, SIGKILL);
        waitpid(child, &status, 0);
        close(pipes[0]);
        assert_true(WIFSIGNALED(status));
        t->options.read_only = false;
        scratch_reopen(t);
        struct compressor *c = compressor_new(t->store, 0);
        struct compression_inventory inventory = compressor_inventory(c);
        compressor_free(c);
        assert_true(inventory.marked || !inventory.compressed_files);
        scratch_expect(t, 1, LAST, 1);
        expect_keyframe(t);
        assert_ok(t, verify(t));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(a_compressed_log_gives_the_same_answers),
        story(a_backfill_is_compressed_at_once_and_can_be_taken_back),
        story(any_records_survive_compression),
        story(only_committed_segments_are_compressed),
        story(a_compressed_segment_is_never_written_again),
        story(the_start_of_a_compressed_log_can_be_dropped),
        story(a_compressed_keyframe_is_read_and_sent_as_the_original),
        story(expansion_restores_the_format_of_older_versions),
        story(a_flipped_bit_anywhere_is_reported_and_never_served),
        story(a_damaged_segment_is_left_alone),
        story(the_old_file_is_overwritten_after_its_last_reader),
        story(readers_and_crashes_at_any_step_find_the_whole_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

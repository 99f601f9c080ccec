/* A backup is whole or does not exist, whatever the stream and the disk do. */
#include "history/backup/single/backup_fixture.h"

#include "base/files.h"
#include "history/backup/single/backup_internal.h"
#include "store/compression/compressor.h"
#include "store/state/state_internal.h"

static char *beside(const struct scratch *t, const char *name)
{
    return mem_printf("%s/%s", t->dir, name);
}

static void no_backup(const char *path)
{
    mem_auto char *partial = mem_printf("%s.partial", path);
    assert_false(files_exists(path));
    assert_false(files_exists(partial));
}

static void a_backup_has_the_state_and_the_past(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_info info, loaded;
    struct digest a, b;
    fixture_master(t, 1, 20);
    fixture_stream(t, 0, &stream);
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 7, &info, &t->err));
    assert_int_equal(info.revision, 20);
    assert_int_equal(info.time_ms, NOW_MS + 20);
    assert_ok(t, backup_info_load(path, &loaded, &t->err));
    assert_memory_equal(&info, &loaded, sizeof info);
    scratch_close(t);
    for (uint64_t revision = 1; revision <= 20; revision += 6) {
        assert_ok(t, fixture_state(t, t->dir, revision, &a, NULL));
        assert_ok(t, fixture_state(t, path, revision, &b, NULL));
        assert_memory_equal(&a, &b, sizeof a);
    }
    assert_memory_equal(&info.chain, &loaded.chain, sizeof a);
}

static void a_backup_that_was_cut_short_does_not_exist(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_info info;
    uint64_t seed = scratch_seed();
    fixture_master(t, 1, 5);
    fixture_stream(t, 0, &stream);
    for (int i = 0; i < scratch_trials(60); i++) {
        struct str part = {stream.data, dice(&seed, stream.len)};
        assert_int_not_equal(fixture_backup(path, part, 1 << 20, &info, &t->err), 0);
        no_backup(path);
    }
}

/* Bits of what is not compared (the time and the keys in the description) may change it. */
static void an_altered_stream_gives_no_other_state(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy");
    buf_auto struct buf stream = BUF_INIT;
    struct digest good;
    uint64_t seed = scratch_seed();
    unsigned refused = 0, trials = (unsigned)scratch_trials(300);
    fixture_master(t, 1, 5);
    fixture_stream(t, 0, &stream);
    scratch_close(t);
    (void)fixture_state(t, t->dir, UINT64_MAX, &good, NULL);
    for (unsigned i = 0; i < trials; i++) {
        struct backup_writer *w;
        size_t at = dice(&seed, stream.len);
        char mask = (char)(1 << dice(&seed, 8));
        stream.data[at] ^= mask;
        assert_ok(t, backup_writer_open(&w, path, &t->err));
        int rc = backup_writer_write(w, stream.data, stream.len, &t->err);
        if (!rc) rc = backup_writer_complete(w, &t->err);
        stream.data[at] ^= mask;
        bool other_cluster = strcmp(w->info.cluster, CLUSTER) != 0; /* objects have other uids */
        assert_true(rc || other_cluster || digest_equal(&good, &w->info.state));
        refused += rc != 0;
        backup_writer_abandon(w);
        no_backup(path);
    }
    assert_true(refused > trials / 2);
}

static void a_state_that_the_master_does_not_have_is_refused(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_reader *r;
    fixture_master(t, 1, 5);
    struct backup_info info = fixture_info(t);
    info.revision = 5;
    info.state.lane[0] = 1;
    assert_ok(t, backup_reader_open(&r, t->store, &info, 0, &t->err));
    while (backup_reader_next(r, &stream, &t->err) == 0) continue;
    backup_reader_close(r);
    assert_int_equal(
        fixture_backup(path, (struct str){stream.data, stream.len}, 1 << 20, &info, &t->err),
        E_CORRUPT);
    assert_says(t, "does not reproduce the master's state");
    no_backup(path);
}

static void nothing_is_overwritten(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy"), *file = beside(t, "copy/mine"),
                  *partial = beside(t, "other.partial"), *own = beside(t, "other.partial/mine"),
                  *other = beside(t, "other");
    struct backup_writer *w;
    scratch_open(t);
    assert_ok(t, files_make_dir(path, &t->err));
    assert_ok(t, files_replace(file, "x", 1, 0600, false, &t->err));
    assert_int_equal(backup_writer_open(&w, path, &t->err), E_EXISTS);
    assert_ok(t, files_make_dir(partial, &t->err));
    assert_ok(t, files_replace(own, "x", 1, 0600, false, &t->err));
    assert_int_equal(backup_writer_open(&w, other, &t->err), E_EXISTS);
    assert_true(files_exists(file) && files_exists(own));
}

static void what_a_crash_left_is_replaced(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy"), *partial = beside(t, "copy.partial");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_writer *w;
    struct backup_info info;
    fixture_master(t, 1, 5);
    fixture_stream(t, 0, &stream);
    assert_ok(t, backup_writer_open(&w, path, &t->err));
    assert_ok(t, backup_writer_write(w, stream.data, stream.len, &t->err));
    struct backup_writer *second;
    assert_int_equal(backup_writer_open(&second, path, &t->err), E_LOCKED);
    backup_writer_free(w); /* as a process that is killed: the files stay */
    assert_true(files_exists(partial));
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 4096, &info, &t->err));
    assert_false(files_exists(partial));
}

static void no_master_runs_on_a_backup(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_info info;
    struct store *s;
    fixture_master(t, 1, 3);
    fixture_stream(t, 0, &stream);
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 4096, &info, &t->err));
    struct store_options options = {.dir = path, .create = true};
    assert_int_equal(store_open(&s, &options, &t->err), E_CONFLICT);
    assert_says(t, "logship restore");
}

/* A backup of a backup without the past begins with a state. */
static void the_past_can_be_left_out(void **state)
{
    struct scratch *t = *state;
    mem_auto char *path = beside(t, "copy"), *small = beside(t, "small");
    buf_auto struct buf stream = BUF_INIT;
    struct backup_info info, again;
    struct digest got;
    fixture_master(t, 1, 20);
    fixture_stream(t, 0, &stream);
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 4096, &info, &t->err));
    scratch_close(t);
    struct scratch copy = {.options = {.dir = path, .read_only = true}};
    scratch_open(&copy);
    for (int round = 0; round < 2; round++) { /* then from a log that begins late */
        buf_clear(&stream);
        fixture_stream(&copy, round ? 0 : UINT64_MAX, &stream);
        scratch_close(&copy);
        mem_auto char *to = mem_printf("%s%d", small, round);
        assert_ok(t,
                  fixture_backup(to, (struct str){stream.data, stream.len}, 999, &again, &t->err));
        assert_memory_equal(&again, &info, sizeof info);
        assert_int_equal(fixture_state(t, to, UINT64_MAX, &got, NULL), E_NOTFOUND); /* the end */
        assert_memory_equal(&got, &info.state, sizeof got);
        copy.options.dir = to;
        scratch_open(&copy);
        assert_int_equal(store_bounds(copy.store).first_index, info.index + 1);
        if (round) scratch_close(&copy);
    }
}

static void append_at_level(struct scratch *t, uint64_t revision, uint64_t level)
{
    struct entry_writer w = {.format = level};
    buf_auto struct buf entry = BUF_INIT;
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    entry_event(&w, &(struct event){.type = EVENT_REMOVED,
                                    .kind = kind_configmap,
                                    .ns = STR("default"),
                                    .name = STR("m1")});
    entry_finish(&w, NOW_MS + (int64_t)revision, revision, &entry);
    entry_free(&w);
    fixture_append(t, (struct record){.type = RAFT_COMMAND,
                                      .first_revision = revision,
                                      .time_ms = NOW_MS + (int64_t)revision,
                                      .payload = buf_str(&entry)});
}

/* Takes a backup through compressed frames, and returns whether it keeps versions without compression out. */
static bool backup_stays_compressed(struct scratch *t, const char *name)
{
    mem_auto char *path = mem_printf("%s/%s", t->dir, name);
    struct backup_info info = fixture_info(t);
    struct backup_reader *r;
    struct backup_writer *w;
    struct store *copy;
    buf_auto struct buf frame = BUF_INIT;
    assert_ok(t, backup_reader_open(&r, t->store, &info, 0, &t->err));
    assert_ok(t, backup_writer_open(&w, path, &t->err));
    for (backup_reader_compress(r); !backup_reader_next(r, &frame, &t->err); buf_clear(&frame)) {
        assert_in_range(frame.len, 1, 5 * info.index);
        assert_ok(t, backup_writer_write(w, frame.data, frame.len, &t->err));
    }
    backup_reader_close(r);
    assert_ok(t, store_roll(w->store, &t->err));
    store_compress_filled(w->store);
    assert_true(identity_is_compressed(w->store));
    assert_ok(t, backup_writer_finish(w, &info, &t->err));
    assert_ok(t,
              store_open(&copy, &(struct store_options){.dir = path, .log_only = true}, &t->err));
    bool is_compressed = identity_is_compressed(copy);
    store_close(copy);
    return is_compressed;
}

static void a_backup_that_a_rollback_may_need_is_not_compressed(void **state)
{
    struct scratch *t = *state;
    fixture_master(t, 1, 500);
    assert_false(backup_stays_compressed(t, "old"));
    append_at_level(t, 501, feature_level(FEATURE_COMPRESSED_TRANSFER));
    assert_true(backup_stays_compressed(t, "new"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(a_backup_has_the_state_and_the_past),
        story(a_backup_that_was_cut_short_does_not_exist),
        story(an_altered_stream_gives_no_other_state),
        story(a_state_that_the_master_does_not_have_is_refused),
        story(nothing_is_overwritten),
        story(what_a_crash_left_is_replaced),
        story(no_master_runs_on_a_backup),
        story(the_past_can_be_left_out),
        story(a_backup_that_a_rollback_may_need_is_not_compressed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

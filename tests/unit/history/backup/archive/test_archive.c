/* Uploads a log into an archive in a directory, and reads it back. SEED=N chooses other sequences. */
#include "history/backup/single/backup_fixture.h"

#include "base/files.h"
#include "history/backup/archive/archive_fetch.h"
#include "history/backup/archive/archive_verify.h"
#include "history/backup/archive/key_bundle.h"
#include "history/backup/archive/upload.h"
#include "history/backup/single/backup_folder.h"
#include "history/backup/single/rehearsal.h"
#include "history/backup/single/schedule_secret.h"
#include "history/backup/single/scratch_dir.h"
#include "proto/record/record.h"

#include <glob.h>

struct archive_test {
    struct scratch *t;
    struct archive archive;
    struct inventory inventory;
    struct log_copy copy;
    char *location, *fetched;
    uint64_t revision;
};

static void archive_test_open(struct archive_test *a, struct scratch *t)
{
    *a = (struct archive_test){.t = t,
                               .archive.key.bytes = {1},
                               .location = mem_printf("%s/location", t->dir),
                               .fetched = mem_printf("%s/fetched", t->dir),
                               .revision = 3};
    fixture_master(t, 1, a->revision);
    assert_ok(t, files_make_dir(a->location, &t->err));
    assert_ok(t, location_open(&a->archive.location,
                               &(struct location_settings){.url = str_of(a->location)}, &t->err));
}

static void archive_test_close(struct archive_test *a)
{
    inventory_free(&a->inventory);
    location_close(a->archive.location);
    mem_free(a->location);
    mem_free(a->fetched);
}

static struct archived_backup *newest(struct archive_test *a)
{
    assert_ok(a->t, inventory_load(&a->inventory, &a->archive, CLUSTER, &a->t->err));
    return &a->inventory.backups[a->inventory.count - 1];
}

static void write_entries(struct archive_test *a, unsigned count)
{
    fixture_write(a->t, a->revision + 1, a->revision + count);
    a->revision += count;
}

static void copy_log(struct archive_test *a, struct log_copy *copy)
{
    struct scratch *t = a->t;
    assert_ok(t, upload_log(&a->archive, t->store, copy, store_committed_get(t->store), &t->err));
}

/* Returns the digest of the state at a revision, and also saves that state as a keyframe if asked to. */
static struct digest state_at(struct scratch *t, uint64_t revision, bool saves)
{
    struct keyframe_masters masters = {0};
    struct replay *r;
    assert_ok(t, replay_open(&r, t->store, revision, &t->err));
    assert_ok(t, replay_to(r, revision, &t->err));
    struct world *w = replay_world(r);
    struct keyframe_meta meta = {
        .revision = revision, .index = w->index, .time_ms = w->time_ms, .state = w->digest};
    if (saves) assert_ok(t, keyframe_masters_find(&masters, t->store, &meta, &t->err));
    if (saves) assert_ok(t, replay_write_keyframe(w, t->store, &meta, &t->err));
    keyframe_masters_free(&masters);
    replay_close(r);
    return meta.state;
}

static void take_backup(struct archive_test *a, bool has_history)
{
    struct scratch *t = a->t;
    buf_auto struct buf bundle = BUF_INIT;
    assert_ok(t, key_bundle_collect(NULL, &bundle, &t->err));
    struct upload_options options = {.store = t->store,
                                     .info = fixture_info(t),
                                     .key_bundle = buf_str(&bundle),
                                     .since = has_history ? 0 : a->copy.end.revision,
                                     .now_ms = NOW_MS + (int64_t)a->revision};
    options.info.revision = a->revision;
    options.info.time_ms = options.now_ms;
    options.info.state = state_at(t, a->revision, false);
    assert_ok(t, upload_backup(&a->archive, &options, &t->err));
    assert_ok(t, upload_log_resume(&a->archive, t->store, newest(a), 0, &a->copy, &t->err));
}

static int accept_keys(struct mp bundles, struct world *state, struct error *err)
{
    (void)bundles, (void)state, (void)err;
    return 0;
}

static int verify(struct archive_test *a, struct archived_backup *b)
{
    const struct verify_options options = {a->fetched, accept_keys};
    assert_ok(a->t, folder_discard(a->fetched, &a->t->err));
    return archive_verify(&a->archive, b, &options, &a->t->err);
}

static int fetch(struct archive_test *a, struct archive_limit limit, struct fetch_result *out)
{
    assert_ok(a->t, folder_discard(a->fetched, &a->t->err));
    int rc = archive_fetch(&a->archive, &(struct fetch_options){.to = a->fetched, .limit = limit},
                           out, &a->t->err);
    buf_free(&out->bundles);
    return rc;
}

/* Leaders change, deposed ones still write, and backups are taken before the log was copied. */
static void play_step(struct archive_test *a, unsigned *random)
{
    struct scratch *t = a->t;
    struct log_copy deposed = a->copy;
    write_entries(a, 1 + (unsigned)rand_r(random) % 2);
    unsigned choice = (unsigned)rand_r(random) % 6;
    if (choice < 2) take_backup(a, choice == 0);
    if (choice == 2) state_at(t, a->revision, true);
    if (choice >= 3) copy_log(a, &a->copy);
    if (choice < 4) return;
    write_entries(a, 1);
    copy_log(a, &deposed);
    if (choice == 5)
        assert_ok(t, upload_log_resume(&a->archive, t->store, newest(a), 0, &a->copy, &t->err));
}

static void every_revision_and_time_can_be_fetched(void **state)
{
    enum { STEPS = 16 };
    unsigned random = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    struct archive_test a;
    struct fetch_result result;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    for (unsigned step = 0; step < STEPS; step++) play_step(&a, &random);
    copy_log(&a, &a.copy);
    for (uint64_t revision = 1; revision <= a.revision; revision++) {
        struct archive_limit limit = ARCHIVE_NO_LIMIT;
        if (revision % 2) limit.revision = revision;
        if (revision % 2 == 0) limit.time_ms = NOW_MS + (int64_t)revision;
        assert_ok(a.t, fetch(&a, limit, &result));
        const struct digest wanted = state_at(a.t, revision, false);
        assert_int_equal(result.info.revision, revision);
        assert_true(digest_equal(&result.info.state, &wanted));
    }
    for (size_t i = 0; i < a.inventory.count; i++)
        assert_ok(a.t, verify(&a, &a.inventory.backups[i]));
    archive_test_close(&a);
}

/* The newest backup ends where it began if the cluster is lost just after it was stored. */
static void the_log_that_reaches_furthest_is_used(void **state)
{
    struct archive_test a;
    struct fetch_result result;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    struct log_copy into_first = a.copy;
    write_entries(&a, 1);
    take_backup(&a, true);
    write_entries(&a, 2);
    copy_log(&a, &into_first);
    assert_ok(a.t, fetch(&a, ARCHIVE_NO_LIMIT, &result));
    assert_int_equal(result.info.revision, a.revision);
    assert_false(result.reached_limit);
    archive_test_close(&a);
}

static void write_entry_from_the_future(struct archive_test *a)
{
    struct entry_writer w;
    buf_auto struct buf entry = BUF_INIT;
    const int64_t time_ms = 2 * (int64_t)NOW_MS;
    mem_auto char *name = mem_printf("m%" PRIu64, a->revision);
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    entry_event(&w, &(struct event){.type = EVENT_REMOVED,
                                    .kind = kind_configmap,
                                    .ns = STR("default"),
                                    .name = str_of(name)});
    entry_finish(&w, time_ms, ++a->revision, &entry);
    entry_free(&w);
    fixture_append(a->t, (struct record){.type = RAFT_COMMAND,
                                         .first_revision = a->revision,
                                         .time_ms = time_ms,
                                         .payload = buf_str(&entry)});
}

static void a_clock_that_was_ahead_once_does_not_end_a_restore(void **state)
{
    struct archive_test a;
    struct fetch_result result;
    archive_test_open(&a, *state);
    for (unsigned round = 0; round < 3; round++) {
        write_entry_from_the_future(&a);
        if (round == 1) copy_log(&a, &a.copy);
        write_entries(&a, 2);
        if (round) copy_log(&a, &a.copy);
        if (!round) take_backup(&a, true);
    }
    for (uint64_t revision = 5; revision <= a.revision; revision += 3) {
        assert_ok(a.t, fetch(&a, (struct archive_limit){UINT64_MAX, NOW_MS + (int64_t)revision},
                             &result));
        assert_int_equal(result.info.revision, revision);
    }
    archive_test_close(&a);
}

static void a_lost_manifest_does_not_lead_to_an_older_state(void **state)
{
    struct archive_test a;
    struct fetch_result result;
    archive_test_open(&a, *state);
    for (unsigned round = 0; round < 2; round++) {
        take_backup(&a, true);
        write_entries(&a, 1);
        copy_log(&a, &a.copy);
    }
    mem_auto char *manifest = mem_printf("%s/%s/manifest", a.location, newest(&a)->name.text);
    assert_ok(a.t, files_remove(manifest, &a.t->err));
    assert_int_equal(fetch(&a, ARCHIVE_NO_LIMIT, &result), E_CORRUPT);
    archive_test_close(&a);
}

static bool is_damaged(struct archive_test *a)
{
    struct archived_backup *b = newest(a);
    return b->state == BACKUP_DAMAGED || b->state == BACKUP_INCOMPLETE || verify(a, b) == E_CORRUPT;
}

static void damage_to_any_file_is_found(void **state)
{
    struct archive_test a;
    glob_t files;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    for (unsigned i = 0; i < 3; i++) write_entries(&a, 2), copy_log(&a, &a.copy);
    mem_auto char *pattern = mem_printf("%s/*/{manifest,*/*}", a.location);
    assert_int_equal(glob(pattern, GLOB_BRACE, NULL, &files), 0);
    assert_int_equal(files.gl_pathc, 6);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *path = files.gl_pathv[i];
        buf_auto struct buf bytes = BUF_INIT;
        assert_ok(a.t, files_read_all(path, &bytes, &a.t->err));
        for (size_t at = 0; at < bytes.len; at += at < 64 ? 9 : bytes.len / 3) {
            bytes.data[at] ^= 1;
            assert_ok(a.t, files_replace(path, bytes.data, bytes.len, 0600, false, &a.t->err));
            assert_true(is_damaged(&a));
            bytes.data[at] ^= 1;
        }
        /* Without its last file, the log merely ends earlier. */
        assert_ok(a.t, files_remove(path, &a.t->err));
        assert_int_equal(is_damaged(&a), i + 1 < files.gl_pathc);
        assert_ok(a.t, files_replace(path, bytes.data, bytes.len, 0600, false, &a.t->err));
    }
    assert_false(is_damaged(&a));
    globfree(&files);
    assert_ok(a.t, archive_delete(&a.archive, newest(&a)->name.text, &a.t->err));
    assert_int_equal(rmdir(a.location), 0);
    archive_test_close(&a);
}

static void a_backup_of_another_history_is_not_continued(void **state)
{
    struct archive_test a;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    struct archived_backup *b = newest(&a);
    b->manifest.info.chain.lane[0]++;
    assert_int_equal(upload_log_resume(&a.archive, a.t->store, b, 0, &a.copy, &a.t->err), E_GONE);
    assert_int_equal(verify(&a, b), E_CORRUPT);
    b = newest(&a);
    b->manifest.info.state.lane[0]++;
    assert_int_equal(verify(&a, b), E_CORRUPT);
    archive_test_close(&a);
}

static void a_master_that_is_behind_with_an_erasure_does_not_continue_a_backup(void **state)
{
    struct archive_test a;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    struct archived_backup *b = newest(&a);
    struct store *s = a.t->store;
    const uint64_t later = a.revision + 1;
    assert_ok(a.t, upload_log_resume(&a.archive, s, b, a.revision, &a.copy, &a.t->err));
    assert_int_equal(upload_log_resume(&a.archive, s, b, later, &a.copy, &a.t->err), E_GONE);
    assert_ok(a.t, store_erased_set(s, later, &a.t->err));
    assert_ok(a.t, upload_log_resume(&a.archive, s, b, later, &a.copy, &a.t->err));
    archive_test_close(&a);
}

static int expect_paused_schedule(struct mp bundles, struct world *state, struct error *err)
{
    (void)bundles, (void)err;
    return schedule_secret_is_paused(schedule_secret_find(state)) ? 0 : E_INVALID;
}

static void verification_restores_and_leaves_nothing_behind(void **state)
{
    struct archive_test a;
    struct scratch_dir in_use;
    glob_t left;
    archive_test_open(&a, *state);
    mem_auto char *crashed = mem_printf("%s-0.partial/log", a.fetched),
                  *pattern = mem_printf("%s*", a.fetched);
    take_backup(&a, true);
    fixture_secret(a.t, ++a.revision, SCHEDULE_SECRET, SCHEDULE_SECRET_TYPE);
    copy_log(&a, &a.copy);
    assert_ok(a.t, scratch_dir_open(&in_use, a.fetched, &a.t->err));
    assert_ok(a.t, files_make_dirs(crashed, &a.t->err));
    const struct verify_options options = {a.fetched, expect_paused_schedule};
    assert_ok(a.t, archive_verify(&a.archive, newest(&a), &options, &a.t->err));
    assert_int_equal(glob(pattern, 0, NULL, &left), 0);
    assert_int_equal(left.gl_pathc, 1);
    assert_string_equal(left.gl_pathv[0], in_use.path);
    globfree(&left);
    scratch_dir_close(&in_use);
    archive_test_close(&a);
}

static void a_lack_of_space_is_not_damage(void **state)
{
    struct archive_test a;
    struct scratch_dir full;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    assert_ok(a.t, scratch_dir_open(&full, a.fetched, &a.t->err));
    full.keep_free_bytes = UINT64_MAX;
    struct archived_backup *b = newest(&a);
    assert_int_equal(archive_fetch_to_verify(&a.archive, b, a.fetched, &full, &a.t->err), E_FULL);
    scratch_dir_close(&full);
    archive_test_close(&a);
}

static int restore_in_little_space(struct archive_test *a, struct archived_backup *b)
{
    scratch_dir_auto struct scratch_dir small = {0};
    rehearsal_auto struct rehearsal r = {0};
    struct backup_source from;
    assert_ok(a->t, scratch_dir_open(&small, a->fetched, &a->t->err));
    small.log_max_bytes = 1;
    mem_auto char *to = mem_printf("%s/fetched", small.path);
    int rc = archive_fetch_to_verify(&a->archive, b, to, &small, &a->t->err);
    if (rc) return rc;
    assert_ok(a->t, backup_source_open(&from, to, NULL, &a->t->err));
    assert_int_equal(store_bounds(from.store).first_index, b->end.index + 1);
    backup_source_close(&from);
    assert_ok(a->t, backup_source_take(&from, to, &a->t->err));
    assert_ok(a->t, rehearsal_run(&from, &small, &r, &a->t->err));
    backup_source_close(&from);
    const struct digest state = state_at(a->t, a->revision, false);
    assert_true(digest_equal(&r.restored.info.state, &state));
    return 0;
}

static void a_history_that_does_not_fit_is_verified(void **state)
{
    struct archive_test a;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    struct archived_backup *b = newest(&a);
    for (unsigned i = 0; i < 3; i++) {
        assert_ok(a.t, restore_in_little_space(&a, b));
        write_entries(&a, 2);
        copy_log(&a, &a.copy);
    }
    b->manifest.bytes = UINT64_MAX;
    assert_ok(a.t, verify(&a, b));
    b->manifest.info.state.lane[0]++;
    assert_int_equal(restore_in_little_space(&a, b), E_CORRUPT);
    archive_test_close(&a);
}

static void a_backup_that_an_older_version_only_read_is_unverified(void **state)
{
    struct archive_test a;
    buf_auto struct buf mark = BUF_INIT;
    archive_test_open(&a, *state);
    take_backup(&a, true);
    record_write(&mark, RECORD(FIELD_INT("time", NOW_MS), FIELD_TEXT("problem", "")));
    assert_ok(
        a.t, archive_put(&a.archive, newest(&a)->name.text, "verified", buf_str(&mark), &a.t->err));
    assert_int_equal(newest(&a)->state, BACKUP_UNVERIFIED);
    const struct verification restored = {.time_ms = NOW_MS, .restored = true};
    assert_ok(a.t, inventory_put_verification(&a.archive, newest(&a), &restored, &a.t->err));
    assert_int_equal(newest(&a)->state, BACKUP_VERIFIED);
    archive_test_close(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(every_revision_and_time_can_be_fetched),
        story(the_log_that_reaches_furthest_is_used),
        story(a_clock_that_was_ahead_once_does_not_end_a_restore),
        story(a_lost_manifest_does_not_lead_to_an_older_state),
        story(verification_restores_and_leaves_nothing_behind),
        story(a_lack_of_space_is_not_damage),
        story(a_history_that_does_not_fit_is_verified),
        story(a_backup_that_an_older_version_only_read_is_unverified),
        story(damage_to_any_file_is_found),
        story(a_backup_of_another_history_is_not_continued),
        story(a_master_that_is_behind_with_an_erasure_does_not_continue_a_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* New masters from a backup or from what is left: what they know, and what clients can still see. */
#include "history/backup/single/backup_fixture.h"

#include "base/files.h"
#include "history/backup/single/restore.h"
#include "history/backup/single/schedule_secret.h"
#include "history/site_view/site_view.h"
#include "node/link/masters_seen.h"

enum { DAY_MS = 24 * 3600 * 1000 };

/* The directories of masters below the test's own one. */
static void master_at(struct scratch *t, const char *name, uint64_t id, uint64_t last,
                      uint64_t term)
{
    struct scratch m = {.options = t->options};
    mem_auto char *dir = mem_printf("%s/%s", t->dir, name);
    assert_ok(t, files_make_dirs(dir, &t->err));
    m.options.dir = dir;
    m.options.no_sync = true;
    fixture_master(&m, id, last);
    if (term) {
        assert_ok(&m, store_hard_state_set(m.store, term, 0, &m.err));
        fixture_append(&m, (struct record){.type = RAFT_BARRIER});
    }
    scratch_close(&m);
}

static int restore_at(struct scratch *t, const char *from, const char *into, int64_t now_ms,
                      struct restore_result *out)
{
    struct backup_source source;
    mem_auto char *path = mem_printf("%s/%s", t->dir, from);
    mem_auto char *to = mem_printf("%s/%s", t->dir, into);
    int rc = backup_source_open(&source, path, NULL, &t->err);
    if (rc) return rc;
    struct restore_options options = {.into = to, .now_ms = now_ms};
    rc = restore_masters(&source, &options, out, &t->err);
    backup_source_close(&source);
    return rc;
}

static int restore(struct scratch *t, const char *from, const char *into,
                   struct restore_result *out)
{
    return restore_at(t, from, into, NOW_MS + DAY_MS, out);
}

static void revisions_of_the_lost_cluster_are_never_given_out_again(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct digest before, after;
    uint64_t last;
    master_at(t, "old/m2", 2, 9, 0);
    assert_ok(t, restore(t, "old", "new", &r));
    assert_int_equal(r.info.revision, 9);
    assert_true(r.revision > 9 + (uint64_t)DAY_MS); /* a thousand changes a second, and more */
    mem_auto char *old = mem_printf("%s/old/m2", t->dir), *new = mem_printf("%s/new/m4", t->dir);
    assert_ok(t, fixture_state(t, old, 9, &before, NULL));
    assert_int_equal(fixture_state(t, new, UINT64_MAX, &after, &last), E_NOTFOUND);
    assert_int_equal(last, r.revision);
    assert_memory_equal(&before, &after, sizeof before);
    assert_ok(t, fixture_state(t, new, 9, &after, NULL)); /* the past is still there */
    assert_memory_equal(&before, &after, sizeof before);
    assert_int_equal(fixture_state(t, new, 10, &after, NULL), E_GONE);
    assert_int_equal(fixture_state(t, new, r.revision - 1, &after, NULL), E_GONE);
    assert_ok(t, fixture_state(t, new, r.revision, &after, NULL));
}

static void a_newer_backup_continues_above_the_restore_of_an_older_one(void **state)
{
    struct scratch *t = *state;
    struct restore_result first, second;
    master_at(t, "older/m1", 1, 3, 0);
    master_at(t, "newer/m1", 1, 12, 0);
    assert_ok(t, restore_at(t, "older", "here", NOW_MS + DAY_MS, &first));
    assert_ok(t, restore_at(t, "newer", "elsewhere", NOW_MS + DAY_MS + 1, &second));
    assert_true(second.revision > first.revision);
}

static void the_directories_of_an_earlier_restore_outweigh_the_clock(void **state)
{
    struct scratch *t = *state;
    struct restore_result first, second;
    struct backup_source source;
    mem_auto char *here = mem_printf("%s/here", t->dir);
    master_at(t, "older/m1", 1, 3, 0);
    master_at(t, "newer/m4", 4, 12, 0);
    assert_ok(t, restore_at(t, "older", "here", NOW_MS + 9LL * DAY_MS, &first));
    assert_ok(t, restore_at(t, "newer", "here", NOW_MS + 100, &second));
    assert_true(second.revision > first.revision + DAY_MS);
    /* A third restore from these directories must take the log of the second one. */
    assert_ok(t, backup_source_open(&source, here, NULL, &t->err));
    assert_true(str_ends(str_of(source.dir), "/m7"));
    backup_source_close(&source);
}

static void the_revision_that_a_node_has_seen_outweighs_the_clock(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    const struct masters_seen seen = {.cluster = CLUSTER, .revision = UINT64_C(1) << 52};
    mem_auto char *dir = mem_printf("%s/here/n1", t->dir), *file = mem_printf("%s/masters", dir);
    master_at(t, "old/m1", 1, 3, 0);
    assert_ok(t, files_make_dirs(dir, &t->err));
    assert_ok(t, masters_seen_save(&seen, file, &t->err));
    assert_ok(t, restore(t, "old", "here", &r));
    assert_true(r.revision > seen.revision);
}

/* An empty master is in term 0, and ignores a leader that is 2^32 terms ahead. */
static void masters_can_join_after_the_restore_of_a_very_old_backup(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m1", 1, 3, 0);
    assert_ok(t, restore_at(t, "old", "new", NOW_MS + 400LL * DAY_MS, &r));
    mem_auto char *dir = mem_printf("%s/new/m4", t->dir);
    t->options = (struct store_options){.dir = dir, .read_only = true};
    scratch_open(t);
    assert_in_range(store_bounds(t->store).last_term, 8, UINT32_MAX / 1000);
}

/* They take an entry that leaves out revisions for damage. */
static void earlier_builds_see_that_they_need_a_newer_one(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct replay *replay;
    master_at(t, "old/m2", 2, 9, 0);
    assert_ok(t, restore(t, "old", "new", &r));
    mem_auto char *dir = mem_printf("%s/new/m4", t->dir);
    t->options = (struct store_options){.dir = dir, .read_only = true};
    scratch_open(t);
    assert_ok(t, replay_open(&replay, t->store, UINT64_MAX, &t->err));
    assert_int_equal(replay_to(replay, UINT64_MAX, &t->err), E_NOTFOUND);
    assert_int_equal(replay_world(replay)->format, feature_level(FEATURE_REVISION_GAPS));
    replay_close(replay);
}

/* Each of the two Secrets makes the restore write an entry that takes a revision. */
static void a_cluster_with_a_schedule_and_sites_is_restored(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct replay *replay;
    fixture_master(t, 1, 3);
    fixture_secret(t, 4, SCHEDULE_SECRET, SCHEDULE_SECRET_TYPE);
    fixture_secret(t, 5, SITES_SECRET, SITES_SECRET_TYPE);
    scratch_close(t);
    assert_ok(t, restore(t, ".", "new", &r));
    mem_auto char *dir = mem_printf("%s/new/m4", t->dir);
    t->options = (struct store_options){.dir = dir, .read_only = true};
    scratch_open(t);
    assert_ok(t, replay_open(&replay, t->store, 0, &t->err));
    assert_int_equal(replay_to(replay, UINT64_MAX, &t->err), E_NOTFOUND);
    struct world *world = replay_world(replay);
    assert_int_equal(world->revision, r.revision + 2);
    assert_true(schedule_secret_is_paused(schedule_secret_find(world)));
    assert_null(sites_secret_find(world));
    replay_close(replay);
}

static void a_client_that_saw_lost_changes_is_told_so(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m2", 2, 9, 0);
    assert_ok(t, restore(t, "old", "new", &r));
    mem_auto char *dir = mem_printf("%s/new/m4", t->dir);
    t->options = (struct store_options){.dir = dir, .read_only = true};
    scratch_open(t);
    const struct {
        uint64_t seen;
        int status;
    } cases[] = {{8, 0}, {9, 0}, {10, E_GONE}, {r.revision - 1, E_GONE}, {r.revision, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct replay *replay;
        int rc = 0;
        uint64_t from = cases[i].seen < r.revision ? 0 : r.revision;
        assert_ok(t, replay_open(&replay, t->store, from, &t->err));
        while (!rc) rc = replay_step(replay, cases[i].seen, &t->err);
        assert_int_equal(rc, cases[i].status ? cases[i].status : E_NOTFOUND);
        replay_close(replay);
    }
}

static void each_slot_has_a_new_master_that_votes(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m5", 5, 3, 0); /* m2 was replaced before */
    assert_ok(t, restore(t, "old/m5", "new", &r));
    assert_int_equal(r.masters, 3);
    uint64_t chain = 0;
    for (unsigned k = 0; k < 3; k++) {
        assert_int_equal(r.ids[k], 7 + k);
        struct scratch m = {0};
        mem_auto char *dir = mem_printf("%s/new/m%u", t->dir, 7 + k);
        m.options = (struct store_options){.dir = dir, .ballast_bytes = 64 << 10};
        scratch_open(&m);
        struct store_identity identity;
        struct stale_disk_evidence known;
        assert_ok(&m, store_identity_get(m.store, &identity, &m.err));
        assert_ok(&m, store_stale_disk_get(m.store, &known, &m.err));
        assert_int_equal(identity.server_id, 7 + k);
        assert_string_equal(identity.cluster, CLUSTER);
        assert_true(known.slot_entry && known.slot_entry_applied);
        assert_int_equal(known.count, 2);
        for (unsigned i = 0; i < 2; i++)
            assert_true(known.peers[i].id != 7 + k && known.slot_entries[i]);
        struct log_bounds bounds = store_bounds(m.store);
        assert_int_equal(store_committed_get(m.store), bounds.last_index);
        assert_true(!chain || chain == bounds.chain.lane[0]); /* equal logs */
        chain = bounds.chain.lane[0];
        scratch_close(&m);
    }
}

static void the_newest_term_does_not_outweigh_committed_entries(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m1", 1, 12, 0);
    master_at(t, "old/m2", 2, 9, 8);
    master_at(t, "old/m3", 3, 8, 8);
    assert_int_equal(restore(t, "old", "new", &r), E_CONFLICT);
    mem_auto char *longest = mem_printf("%s/old/m1", t->dir);
    scratch_remove(longest);
    assert_ok(t, restore(t, "old", "new", &r));
    assert_int_equal(r.info.revision, 9);
}

/* A follower that was far behind gets a keyframe first, and then the log before it. */
static void a_state_beyond_the_log_is_not_forgotten(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct backup_info info;
    buf_auto struct buf stream = BUF_INIT;
    mem_auto char *path = mem_printf("%s/copy", t->dir);
    mem_auto char *command =
        mem_printf("cp %s/copy/keyframes/* %s/old/m2/keyframes/", t->dir, t->dir);
    fixture_master(t, 1, 12);
    fixture_stream(t, 0, &stream);
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 4096, &info, &t->err));
    master_at(t, "old/m2", 2, 5, 0);
    assert_int_equal(system(command), 0);
    assert_ok(t, restore(t, "old", "new", &r));
    assert_int_equal(r.info.revision, 12);
    assert_memory_equal(&r.info.state, &info.state, sizeof info.state);
}

static void an_empty_master_is_refused(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct store_identity identity = {.cluster = CLUSTER, .server_id = 1};
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    scratch_close(t);
    assert_int_equal(restore(t, ".", "new", &r), E_CORRUPT);
}

/* The directories of masters that were lost before say nothing about what is there now. */
static void only_the_last_masters_are_counted(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct backup_source source;
    mem_auto char *old = mem_printf("%s/old", t->dir);
    for (unsigned k = 1; k <= 3; k++) {
        mem_auto char *name = mem_printf("old/m%u", k);
        master_at(t, name, k, 3, 0);
    }
    assert_ok(t, restore(t, "old/m1", "old", &r)); /* m4, m5 and m6 */
    mem_auto char *lost = mem_printf("%s/m6", old);
    scratch_remove(lost);
    assert_ok(t, backup_source_open(&source, old, NULL, &t->err));
    assert_int_equal(source.masters, 2);
    assert_int_equal(source.info.last_master, 6);
    assert_true(str_ends(str_of(source.dir), "/m4"));
    backup_source_close(&source);
}

static void a_damaged_log_is_completed_from_a_shorter_one(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m1", 1, 12, 0);
    master_at(t, "old/m2", 2, 9, 0);
    mem_auto char *log = mem_printf("%s/old/m1/log/%020d.mdb", t->dir, 1);
    for (uint64_t page = 2; page < 16; page++) scratch_flip(log, page * 4096 + 4000, 0x40);
    assert_ok(t, restore(t, "old", "new", &r));
    assert_int_equal(r.info.revision, 12);
    assert_int_equal(restore(t, "old/m1", "more", &r), E_CORRUPT);
}

static void a_master_that_runs_is_refused(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    master_at(t, "old/m1", 1, 3, 0);
    mem_auto char *dir = mem_printf("%s/old/m1", t->dir), *new = mem_printf("%s/new", t->dir);
    t->options.dir = dir;
    scratch_open(t);
    assert_int_equal(restore(t, "old", "new", &r), E_LOCKED);
    assert_int_equal(restore(t, "old/m1", "new", &r), E_LOCKED);
    assert_false(files_exists(new));
}

static void a_backup_is_restored_unless_it_was_changed(void **state)
{
    struct scratch *t = *state;
    struct restore_result r;
    struct backup_info info;
    buf_auto struct buf stream = BUF_INIT;
    mem_auto char *path = mem_printf("%s/copy", t->dir);
    mem_auto char *file = mem_printf("%s/backup", path);
    fixture_master(t, 1, 5);
    fixture_stream(t, 0, &stream);
    assert_ok(t, fixture_backup(path, (struct str){stream.data, stream.len}, 4096, &info, &t->err));
    assert_ok(t, restore(t, "copy", "new", &r));
    assert_int_equal(r.info.revision, 5);
    assert_int_equal(r.ids[0], 4);
    assert_int_equal(restore(t, "copy", "new", &r), E_EXISTS); /* and nothing is overwritten */

    assert_ok(t, files_remove(file, &t->err));
    assert_int_equal(restore(t, "copy", "other", &r), E_CORRUPT);
    assert_says(t, "not finished");
    info.chain.lane[0]++;
    buf_clear(&stream);
    backup_info_write(&info, &stream);
    assert_ok(t, files_replace(file, stream.data, stream.len, 0600, false, &t->err));
    assert_int_equal(restore(t, "copy", "other", &r), E_CORRUPT);
    assert_says(t, "changed");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(revisions_of_the_lost_cluster_are_never_given_out_again),
        story(a_newer_backup_continues_above_the_restore_of_an_older_one),
        story(the_directories_of_an_earlier_restore_outweigh_the_clock),
        story(the_revision_that_a_node_has_seen_outweighs_the_clock),
        story(masters_can_join_after_the_restore_of_a_very_old_backup),
        story(earlier_builds_see_that_they_need_a_newer_one),
        story(a_cluster_with_a_schedule_and_sites_is_restored),
        story(a_client_that_saw_lost_changes_is_told_so),
        story(each_slot_has_a_new_master_that_votes),
        story(the_newest_term_does_not_outweigh_committed_entries),
        story(a_state_beyond_the_log_is_not_forgotten),
        story(an_empty_master_is_refused),
        story(only_the_last_masters_are_counted),
        story(a_damaged_log_is_completed_from_a_shorter_one),
        story(a_master_that_runs_is_refused),
        story(a_backup_is_restored_unless_it_was_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

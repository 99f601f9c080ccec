/* Reads what stopped masters and nodes have left behind, also if it is damaged. */
#include "history/backup/single/printed.h"

#include "history/backup/single/backup_folder.h"
#include "history/backup/single/backup_source.h"
#include "history/backup/single/combine.h"
#include "history/backup/single/earlier_runs.h"
#include "history/backup/single/revision_bound.h"
#include "node/link/masters_seen.h"

/* Copies the log as it is now to old/mID, as one of the masters 1 to 3. */
static char *leave_master(struct leader_log *l, unsigned id, const char *cluster)
{
    const struct stale_disk_evidence known = {.count = 3,
                                              .peers = {{.id = 1}, {.id = 2}, {.id = 3}}};
    struct store_identity identity = {.server_id = id};
    char *dir = leader_text(l, "%s/old/m%u", l->t->dir, id);
    struct store *s;
    strcpy(identity.cluster, cluster);
    scratch_close(l->t);
    assert_ok(l->t, files_make_dirs(dir, &l->t->err));
    assert_ok(l->t, store_open(&s,
                               &(struct store_options){dir, .create = true, .no_sync = true,
                                                       .no_fork = true},
                               &l->t->err));
    assert_ok(l->t, store_identity_set(s, &identity, &l->t->err));
    assert_ok(l->t, store_stale_disk_set(s, &known, 1, &l->t->err));
    store_close(s);
    assert_int_equal(rename(dir, leader_path(l, "blank")), 0);
    assert_ok(l->t, folder_clone(l->t->dir, dir, &l->t->err));
    assert_int_equal(rename(leader_path(l, "blank/identity"), leader_text(l, "%s/identity", dir)),
                     0);
    assert_int_equal(rename(leader_path(l, "blank/past"), leader_text(l, "%s/past", dir)), 0);
    scratch_remove(leader_path(l, "blank"));
    scratch_open(l->t);
    return dir;
}

#define OTHER_CLUSTER "12345678-0000-4000-8000-000000000001"

static int open_source(struct leader_log *l, const char *name, struct backup_source *out)
{
    int saved = printed_begin(l, stderr);
    int rc = backup_source_open(out, leader_path(l, name), NULL, &l->t->err);
    printed_end(l, stderr, saved);
    return rc;
}

static void only_readable_masters_are_sources(void **state)
{
    struct leader_log *l = *state;
    struct backup_source s;
    leader_put_file(l, "old/m1/notes", "");
    assert_fails(l->t, open_source(l, "old", &s), E_NOTFOUND, "neither a backup nor the data");
    leader_change(l, 1);
    leave_master(l, 7, CLUSTER);
    assert_int_equal(FAILING("open */m7/identity", EMFILE, open_source(l, "old", &s)), E_IO);
    assert_printed(l, "logship: skipping ");
    leader_change(l, 1);
    leave_master(l, 3, CLUSTER);
    assert_ok(l->t, open_source(l, "old", &s));
    assert_true(s.masters == 1 && s.member_count == 3 && s.info.last_master == 7 &&
                s.info.index == 3);
    assert_true(!s.scratch.path && !l->report.len);
    backup_source_close(&s);
    assert_ok(l->t, open_source(l, "old/m7", &s));
    assert_true(s.masters == 1 && s.member_count == 4 && !s.is_backup);
    backup_source_close(&s);
}

static void damaged_logs_complete_each_other(void **state)
{
    struct leader_log *l = *state;
    struct backup_source s;
    leader_change(l, 3);
    leave_master(l, 1, CLUSTER);
    leave_master(l, 8, CLUSTER);
    leader_roll(l);
    leader_change(l, 2);
    leave_master(l, 2, CLUSTER);
    leader_damage(l, "old/m1/log", 1, "<value 3>");
    leader_damage(l, "old/m8/log", 1, "<value 2>");
    leader_damage(l, "old/m2/log", 1, "<value 2>");
    leader_put_file(l, "old/m2/slots", "The term and the vote are not needed.");
    assert_ok(l->t, open_source(l, "old", &s));
    assert_printed(l, "found damage in");
    assert_null(strstr(l->report.data, "warning"));
    assert_true(str_ends(str_of(s.dir), "/m2") && s.info.index == 6 && s.info.last_master == 8);
    assert_int_equal(s.masters, 1);
    assert_int_equal(leader_count_files(l, "old/m2.combined-*"), 1);
    backup_source_close(&s);
    assert_int_equal(leader_count_files(l, "old/*"), 3);
}

static void what_no_master_has_is_reported(void **state)
{
    struct leader_log *l = *state;
    struct backup_source s;
    leader_change(l, 3);
    leader_keyframe(l);
    leader_change(l, 2);
    leave_master(l, 1, CLUSTER);
    leader_damage(l, "old/m1/log", 1, "<value 2>");
    leader_damage(l, "old/m1/log", 1, "<value 5>");
    assert_ok(l->t, open_source(l, "old/m1", &s));
    assert_printed(l, "warning: this log lacks revision 2 (log entry 3)");
    assert_printed(l, "the changes after revision 4 are lost (log entries 6 to 6)");
    backup_source_close(&s);
}

static void a_missing_beginning_is_reported_or_taken_from_another_master(void **state)
{
    struct leader_log *l = *state;
    struct backup_source s;
    leader_change(l, 2);
    leader_keyframe(l);
    const char *whole = leave_master(l, 5, CLUSTER);
    leader_roll(l);
    leader_change(l, 1);
    assert_ok(l->t, store_drop_before(l->t->store, 4, &l->t->err));
    leave_master(l, 2, CLUSTER);
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        assert_ok(l->t, open_source(l, "old", &s));
        assert_int_equal(store_bounds(s.store).first_index, is_alone ? 4 : 1);
        assert_int_equal(strstr(l->report.data, "warning: ") != NULL, is_alone);
        backup_source_close(&s);
        scratch_remove(whole);
    }
}

static void a_combination_skips_foreign_logs_and_completes_an_erasure(void **state)
{
    struct leader_log *l = *state;
    struct master_dir dirs[4] = {{.path = leader_path(l, "missing")}};
    struct combination c;
    leader_change(l, 2);
    leader_decide_erasure(l, (struct erasure_plan){0});
    dirs[1].path = leave_master(l, 1, CLUSTER);
    leader_finish_erasures(l);
    dirs[2].path = leave_master(l, 2, CLUSTER);
    leader_change(l, 1);
    dirs[3].path = leave_master(l, 3, OTHER_CLUSTER);
    int saved = printed_begin(l, stderr), rc = combination_make(&c, dirs, 4, &l->t->err);
    printed_end(l, stderr, saved);
    assert_ok(l->t, rc);
    assert_printed(l, "/missing: ");
    assert_printed(l, "/m3: it belongs to another cluster");
    assert_true(c.best == 1 && !dirs[0].has_end && dirs[1].has_end && dirs[2].has_end &&
                !dirs[3].has_end);
    struct log_run run = {0};
    assert_ok(l->t, store_read_backward(c.store, (struct log_range){2, 2}, 0, &run, &l->t->err));
    assert_null(memmem(run.bytes.data, run.bytes.len, "<value", 6));
    log_run_free(&run);
    store_close(c.store);
    scratch_dir_close(&c.scratch);
    assert_fails(l->t, combination_make(&c, dirs, 1, &l->t->err), E_CORRUPT,
                 "no master's directory can be read");
    assert_int_equal(
        FAILING("copy_file_range *", ENOSPC, combination_make(&c, dirs + 1, 1, &l->t->err)),
        E_FULL);
    assert_int_equal(
        FAILING("rename */copy/log/*", ENOSPC, combination_make(&c, dirs + 3, 1, &l->t->err)),
        E_FULL);
    assert_int_equal(leader_count_files(l, "old/*"), 3);
}

static void leave_node(struct leader_log *l, const char *file, uint64_t revision)
{
    const struct timespec written = {.tv_sec = 8, .tv_nsec = 500 * 1000 * 1000};
    leader_put_file(l, file, "");
    assert_ok(l->t,
              masters_seen_save(&(struct masters_seen){.cluster = CLUSTER, .revision = revision},
                                leader_path(l, file), &l->t->err));
    assert_int_equal(
        utimensat(AT_FDCWD, leader_path(l, file), (struct timespec[]){written, written}, 0), 0);
}

static void earlier_runs_are_those_of_this_cluster_and_its_nodes(void **state)
{
    struct leader_log *l = *state;
    enum { FAR = 100000000 };
    const char *old = leader_path(l, "old");
    leave_master(l, 1, CLUSTER);
    leader_commit_at(l, FAR + 1);
    leave_master(l, 2, CLUSTER);
    assert_ok(l->t, store_hard_state_set(l->t->store, 9, 0, &l->t->err));
    leave_master(l, 3, OTHER_CLUSTER);
    leader_put_file(l, "old/m4/identity", "junk");
    leader_put_file(l, "old/n1/masters", "junk");
    leave_node(l, "old/n2/masters", INT64_MAX / 2 + 1);
    leave_node(l, "old/masters", 3 * FAR);
    const struct earlier_runs runs = earlier_runs_find(old, CLUSTER, 9000);
    assert_int_equal(runs.term, 7);
    assert_int_equal(runs.revision, revision_bound((struct revision_sample){FAR, 1000}, 9000));
    leave_node(l, "old/n3/masters", 2 * FAR);
    /* The node's revision is 191.5 s ahead of its time, and half a second has passed since. */
    assert_int_equal(earlier_runs_find(old, CLUSTER, 9000).revision,
                     2 * FAR + 192000 * REVISIONS_PER_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(only_readable_masters_are_sources),
        leader_story(damaged_logs_complete_each_other),
        leader_story(what_no_master_has_is_reported),
        leader_story(a_missing_beginning_is_reported_or_taken_from_another_master),
        leader_story(a_combination_skips_foreign_logs_and_completes_an_erasure),
        leader_story(earlier_runs_are_those_of_this_cluster_and_its_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Restores from, and verifies, the directories of masters whose logs have diverged. */
#include "history/backup/single/printed.h"

#include "history/backup/single/restore.h"
#include "history/verify/data/verify.h"

enum {
    COMMON = 5
}; /* All logs have the revisions up to this one, and entry n + 1 has revision n. */

/* The log of a master after the common entries. */
struct story {
    unsigned id;
    uint64_t term;      /* The term of the later entries. The common ones have term 7. */
    unsigned changes;   /* The number of later entries, each with one change. */
    const char *user;   /* The writer of those changes. */
    unsigned committed; /* How many of them the file `committed` covers. */
    struct stale_disk_evidence past;
    uint64_t dropped; /* The entries up to this one are dropped. */
};

static void leave(struct leader_log *l, struct story s)
{
    struct scratch m = {.options = l->t->options};
    struct leader_log log = {.t = &m, .texts = l->texts};
    m.options.dir = leader_text(&log, "%s/old/m%u", l->t->dir, s.id);
    snprintf(m.dir, sizeof m.dir, "%s", m.options.dir);
    assert_ok(&m, files_make_dirs(m.dir, &m.err));
    leader_open(&log);
    assert_ok(&m, store_identity_renumber(m.store, s.id, &m.err));
    leader_change(&log, COMMON);
    assert_ok(&m, store_hard_state_set(m.store, s.term, 0, &m.err));
    if (s.term > 7)
        fixture_append(&m, (struct record){.type = RAFT_BARRIER, .payload = STR("12345678")});
    log.user = s.user;
    for (unsigned i = 0; i < s.changes; i++) {
        leader_change(&log, 1);
        if (log.world->index != s.dropped) continue;
        leader_keyframe(&log);
        leader_roll(&log);
    }
    if (s.dropped) assert_ok(&m, store_drop_before(m.store, s.dropped + 1, &m.err));
    store_committed_set(m.store, store_bounds(m.store).last_index - s.changes + s.committed);
    s.past.count = 2;
    for (unsigned i = 0; i < 2; i++) s.past.peers[i].id = (s.id + i) % 3 + 1;
    s.past.incarnation += !s.past.incarnation;
    assert_ok(&m, store_stale_disk_set(m.store, &s.past, 1, &m.err));
    leader_close(&log);
    l->texts = log.texts;
}

/* Returns the name of the directory that a restore would use, or the error. */
static const char *chosen(struct leader_log *l, const char *branch)
{
    struct backup_source s;
    int saved = printed_begin(l, stderr);
    int rc = backup_source_open(&s, leader_path(l, "old"), branch, &l->t->err);
    printed_end(l, stderr, saved);
    if (rc) return rc == E_CONFLICT ? "conflict" : l->t->err.text;
    const char *name =
        leader_text(l, "%s, drops %" PRIu64, strrchr(s.dir, '/') + 1, s.dropped_changes);
    backup_source_close(&s);
    return name;
}

static int verify(struct leader_log *l)
{
    buf_auto struct buf head = BUF_INIT;
    int saved = printed_begin(l, stdout);
    int rc = verify_files(&(struct verify_args){.dir = leader_path(l, "old")}, &(struct anchors){0},
                          stdout, &head, &l->t->err);
    printed_end(l, stdout, saved);
    return rc;
}

static void committed_branches_need_a_choice(void **state)
{
    struct leader_log *l = *state;
    const struct stale_disk_evidence refused = {.refused = STALE_DISK_PROVED};
    leave(l, (struct story){.id = 1, .term = 7, .changes = 4, .user = "ann\n", .committed = 4});
    leave(l, (struct story){.id = 2, .term = 8, .changes = 2, .user = "bob", .past = refused});
    leave(l, (struct story){.id = 3, .term = 8, .changes = 1, .user = "bob"});
    assert_string_equal(chosen(l, NULL), "conflict");
    for (int verifies = 0; verifies < 2; verifies++) {
        if (verifies) assert_int_equal(verify(l), E_CORRUPT);
        assert_printed(l, "  branch m2: 2 changes from entry 7 on\n"
                          "    last change: 1970-01-01T00:00:07.000Z\n"
                          "    writers: bob (2)\n"
                          "    m2 has it up to entry 9, and is an older copy of its data: another "
                          "master has refused it\n"
                          "    m3 has it up to entry 8\n"
                          "  branch m1: 4 changes from entry 7 on\n"
                          "    last change: 1970-01-01T00:00:09.000Z\n"
                          "    writers: \"ann\\n\" (4)\n");
        assert_null(strstr(l->report.data, "agree with"));
    }
    assert_string_equal(chosen(l, "m1"), "m1, drops 2");
    assert_string_equal(chosen(l, "m3"), "m2, drops 4");
    assert_printed(l, "warning: m2 is an older copy");
    assert_non_null(strstr(chosen(l, "m4"), "--branch m4 names no master"));
}

/* Each case has one kind of evidence that the old leader's last change was committed. */
static void only_a_change_that_was_never_committed_is_left_out(void **state)
{
    struct leader_log *l = *state;
    const struct stale_disk_evidence acknowledged = {.peers = {{.term = 7, .index = COMMON + 2}}},
                                     restarted = {.peers = {{.incarnation = 2}}};
    const struct {
        struct story old;
        const char *result;
    } cases[] = {
        {{.changes = 1}, "m2, drops 0"},
        {{.changes = 1, .committed = 1}, "conflict"},
        {{.changes = 2}, "conflict"},
        {{.changes = 1, .past = acknowledged}, "conflict"},
        {{.changes = 1, .past = restarted}, "conflict"},
    };
    leave(l, (struct story){.id = 2, .term = 8, .changes = 3, .user = "bob", .committed = 3});
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct story old = cases[i].old;
        old.id = 1, old.term = 7, old.user = "ann";
        leave(l, old);
        assert_string_equal(chosen(l, NULL), cases[i].result);
        assert_printed(l, i ? "from entry 7 on\n" : "1 change from entry 7 on, not committed");
        assert_int_equal(verify(l), i ? E_CORRUPT : 0);
        if (!i) assert_int_equal(unlink(leader_path(l, "old/m1/committed")), 0);
        if (!i) assert_string_equal(chosen(l, NULL), "conflict");
        scratch_remove(leader_path(l, "old/m1"));
    }
}

static void a_later_term_without_changes_gives_way(void **state)
{
    struct leader_log *l = *state;
    leave(l, (struct story){.id = 1, .term = 7, .changes = 3, .user = "ann", .committed = 3});
    leave(l, (struct story){.id = 2, .term = 8});
    leave(l, (struct story){.id = 3, .term = 7});
    assert_string_equal(chosen(l, NULL), "m1, drops 0");
    assert_string_equal(chosen(l, "m3"), "conflict");
    assert_non_null(strstr(l->t->err.text, "ends before the branches diverge"));
}

static void a_log_that_two_other_branches_continue_is_not_the_chosen_one(void **state)
{
    struct leader_log *l = *state;
    leave(l, (struct story){.id = 1, .term = 8, .changes = 2, .user = "bob", .committed = 2});
    leave(l, (struct story){.id = 2, .term = 8, .changes = 3, .user = "eve", .committed = 3});
    leave(l, (struct story){.id = 3, .term = 7, .changes = 4, .user = "ann", .committed = 4});
    leave(l, (struct story){.id = 4, .term = 8});
    assert_string_equal(chosen(l, "m3"), "m3, drops 5");
}

static void logs_without_a_common_entry_are_branches(void **state)
{
    struct leader_log *l = *state;
    leave(l, (struct story){.id = 1, .term = 7, .changes = 9, .user = "ann", .dropped = 12});
    leave(l, (struct story){.id = 2, .term = 8, .changes = 2, .user = "bob", .committed = 2});
    assert_string_equal(chosen(l, NULL), "conflict");
    assert_printed(l, "branch m1: 3 changes from entry 13 on\n");
    scratch_remove(leader_path(l, "old/m2"));
    leave(l, (struct story){.id = 2, .term = 7, .changes = 2, .user = "ann", .committed = 2});
    assert_string_equal(chosen(l, NULL), "m1, drops 0");
}

static void another_branch_supplies_a_damaged_common_entry(void **state)
{
    struct leader_log *l = *state;
    leave(l, (struct story){.id = 1, .term = 7, .changes = 3, .user = "ann", .committed = 3});
    leave(l, (struct story){.id = 2, .term = 8, .changes = 6, .user = "bob", .committed = 6});
    leader_damage(l, "old/m1/log", 1, "<value 3>");
    assert_string_equal(chosen(l, NULL), "conflict");
    assert_string_equal(chosen(l, "m1"), "m1, drops 6");
    assert_printed(l, "found damage in");
    assert_null(strstr(l->report.data, "warning"));
}

static void an_earlier_restore_was_a_choice(void **state)
{
    struct leader_log *l = *state;
    struct backup_source s;
    struct restore_result result;
    leave(l, (struct story){.id = 1, .term = 7, .changes = 3, .user = "ann", .committed = 3});
    leave(l, (struct story){.id = 2, .term = 7});
    /* The old masters have written at second 8, which is before or after the restore. */
    for (int64_t now_ms = 9000; now_ms >= 7000; now_ms -= 2000) {
        const struct restore_options options = {.into = leader_path(l, "old"), .now_ms = now_ms};
        assert_ok(l->t, backup_source_open(&s, leader_path(l, "old/m2"), NULL, &l->t->err));
        assert_ok(l->t, restore_masters(&s, &options, &result, &l->t->err));
        backup_source_close(&s);
        assert_string_equal(chosen(l, NULL), now_ms > 8000 ? "m4, drops 0" : "conflict");
        if (now_ms > 8000) assert_printed(l, "discarded by an earlier restore");
        for (unsigned i = 0; i < 3; i++)
            scratch_remove(leader_text(l, "%s/old/m%" PRIu64, l->t->dir, result.ids[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(committed_branches_need_a_choice),
        leader_story(only_a_change_that_was_never_committed_is_left_out),
        leader_story(a_later_term_without_changes_gives_way),
        leader_story(a_log_that_two_other_branches_continue_is_not_the_chosen_one),
        leader_story(logs_without_a_common_entry_are_branches),
        leader_story(another_branch_supplies_a_damaged_common_entry),
        leader_story(an_earlier_restore_was_a_choice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

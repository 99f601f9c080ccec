/* Old entries leave memory between keyframes, and followers that need them still catch up. */
#include "raft/cluster.h"
#include "raft/state/quorum_state.h"

#include <glob.h>

/* The values start at a number that is easy to find in a segment file. */
static const uint64_t first_value = 0x1122334455660000;
enum { BEFORE = 50, MISSED = 200 };

struct scene {
    struct cluster c;
    struct master *leader, *current, *behind;
};

static unsigned payloads_in_memory(const struct master *m)
{
    unsigned count = 0;
    for (uint64_t i = 1; i <= libraft_last_index(m->q->raft); i++)
        count += libraft_entry(m->q->raft, i)->buf.base != NULL;
    return count;
}

/* One follower is cut off while the others commit many times more than stays in memory. */
static void scene_open(struct scene *s, unsigned masters)
{
    struct cluster *c = &s->c;
    cluster_open(c, masters, 7);
    c->options.window_bytes = 1000;
    c->value_bytes = 84;
    c->next_value = first_value;
    cluster_start(c);
    s->leader = cluster_elect(c, 5000);
    s->current = &c->masters[(s->leader->position + 1) % masters];
    s->behind = &c->masters[(s->leader->position + 2) % masters];
    cluster_commit(c, BEFORE, 5000);
    cluster_converge(c, 1000);
    cluster_isolate(c, s->behind->position, true);
    cluster_commit(c, MISSED, 20000);
    cluster_run(c, 500);
}

static void scene_change_leader(struct scene *s)
{
    master_crash(s->leader);
    cluster_isolate(&s->c, s->behind->position, false);
    cluster_run(&s->c, 4000);
    assert_int_equal(libraft_state(s->current->q->raft), RAFT_LEADER);
}

static void damage_value(const struct master *m, uint64_t value)
{
    glob_t found;
    mem_auto char *pattern = mem_printf("%s/log/*.mdb", m->dir);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    FILE *f = fopen(found.gl_pathv[0], "r+");
    assert_non_null(f);
    enum { BYTES_MAX = 4 << 20 };
    mem_auto char *bytes = mem_alloc(BYTES_MAX);
    size_t n = fread(bytes, 1, BYTES_MAX, f);
    /* LMDB leaves older copies of a page in the file, so every occurrence is changed. */
    unsigned changed = 0;
    for (char *at = bytes; (at = memmem(at, n - (size_t)(at - bytes), &value, sizeof value));
         changed++) {
        assert_int_equal(fseek(f, at - bytes, SEEK_SET), 0);
        fputc(*at ^= 1, f);
    }
    assert_true(changed > 0);
    fclose(f);
    globfree(&found);
}

static void a_leader_keeps_only_what_a_follower_lacks(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s, 3);
    assert_in_range(payloads_in_memory(s.current), 10, 20);
    assert_in_range(payloads_in_memory(s.leader), MISSED, MISSED + 10);
    cluster_isolate(&s.c, s.behind->position, false);
    cluster_converge(&s.c, 10000);
    cluster_commit(&s.c, 10, 5000);
    cluster_run(&s.c, 500);
    assert_in_range(payloads_in_memory(s.leader), 10, 20);
    assert_int_equal(cluster_mark(&s.c, MARK_entries_reloaded), 0);
    cluster_close(&s.c);
}

static void a_new_leader_reads_released_entries_from_disk(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s, 3);
    scene_change_leader(&s);
    cluster_commit(&s.c, 1, 5000); /* The quorum needs the follower that was behind. */
    cluster_converge(&s.c, 1000);
    assert_int_equal(s.behind->state.count, BEFORE + MISSED + 1);
    assert_true(cluster_mark(&s.c, MARK_entries_reloaded) > 0);
    assert_int_equal(cluster_mark(&s.c, MARK_install_offered), 0);
    cluster_close(&s.c);
}

static void no_entries_are_read_for_a_follower_that_is_down(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s, 5);
    master_crash(s.leader);
    struct master *leader = cluster_elect(&s.c, 5000);
    master_crash(s.behind);
    libraft_set_next_index(leader->q->raft, s.behind->position + 1, BEFORE);
    cluster_run(&s.c, 2000);
    assert_int_equal(cluster_mark(&s.c, MARK_entries_reloaded), 0);
    cluster_isolate(&s.c, s.behind->position, false);
    master_start(s.behind);
    cluster_converge(&s.c, 10000);
    assert_true(cluster_mark(&s.c, MARK_entries_reloaded) > 0);
    cluster_close(&s.c);
}

static void a_former_leader_returns_without_the_offer_of_a_keyframe(void **state)
{
    (void)state;
    struct cluster c;
    cluster_open(&c, 3, 7);
    c.options.keyframe_entries = 50;
    c.options.trailing_entries = 5;
    cluster_start(&c);
    struct master *former = cluster_elect(&c, 5000);
    cluster_commit(&c, 70, 20000);
    cluster_converge(&c, 1000);
    master_crash(former);
    struct master *leader = cluster_elect(&c, 5000);
    cluster_commit(&c, 5, 5000);
    cluster_run(&c, 3000);
    assert_true(libraft_compacted_index(leader->q->raft) > 0);
    master_start(former);
    cluster_converge(&c, 10000);
    assert_int_equal(cluster_mark(&c, MARK_install_offered), 0);
    cluster_close(&c);
}

static void a_restarted_follower_applies_a_long_log_in_parts(void **state)
{
    (void)state;
    enum { ENTRIES = 24 };
    struct cluster c;
    cluster_open(&c, 3, 7);
    c.value_bytes = 1 << 20;
    cluster_start(&c);
    struct master *follower = &c.masters[(cluster_elect(&c, 5000)->position + 1) % 3];
    cluster_commit(&c, ENTRIES, 20000);
    cluster_converge(&c, 1000);
    master_crash(follower);
    master_start(follower);
    for (uint64_t until = c.world.now + 5000; !follower->state.count;)
        assert_true(cluster_step(&c, until));
    assert_in_range(follower->state.count, 1, 16);
    cluster_converge(&c, 10000);
    assert_int_equal(follower->state.count, ENTRIES);
    cluster_close(&c);
}

static void a_keyframe_replaces_a_released_entry_that_is_damaged(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s, 5);
    for (struct master *m = s.c.masters; m < s.c.masters + 5; m++)
        if (m != s.behind) damage_value(m, first_value + BEFORE + MISSED / 2);
    master_crash(s.leader);
    cluster_elect(&s.c, 5000);
    cluster_isolate(&s.c, s.behind->position, false);
    cluster_converge(&s.c, 60000);
    assert_int_equal(s.behind->state.count, BEFORE + MISSED);
    assert_int_equal(s.behind->restores, 1);
    cluster_close(&s.c);
}

/* A keyframe needs a commit, which this leader cannot reach. It must step down instead of blocking the cluster. */
static void a_leader_that_cannot_supply_a_quorum_gives_way(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s, 3);
    damage_value(s.current, first_value + BEFORE + MISSED / 2);
    scene_change_leader(&s);
    assert_true(s.behind->state.count < BEFORE + MISSED);
    master_start(s.leader);
    cluster_commit(&s.c, 1, 20000);
    cluster_converge(&s.c, 60000);
    assert_int_equal(s.behind->state.count, BEFORE + MISSED + 1);
    cluster_close(&s.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_keeps_only_what_a_follower_lacks),
        cmocka_unit_test(a_new_leader_reads_released_entries_from_disk),
        cmocka_unit_test(no_entries_are_read_for_a_follower_that_is_down),
        cmocka_unit_test(a_former_leader_returns_without_the_offer_of_a_keyframe),
        cmocka_unit_test(a_restarted_follower_applies_a_long_log_in_parts),
        cmocka_unit_test(a_keyframe_replaces_a_released_entry_that_is_damaged),
        cmocka_unit_test(a_leader_that_cannot_supply_a_quorum_gives_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A leader offers a large keyframe only after another thread has verified it. */
#include "raft/snapshot/backfill_scenario.h"

#include "raft/snapshot/verifier.h"
#include "store/keyframe/large_keyframe.h"

#include <fcntl.h>

struct scene {
    struct cluster c;
    struct master *leader, *behind;
    uint64_t oldest, previous, newest; /* The revisions of the leader's keyframes. */
    struct verification *pending;
};

static void scene_submit(void *ctx, struct verification *v)
{
    struct scene *s = ctx;
    assert_null(s->pending);
    s->pending = v;
}

static void scene_verify(struct scene *s)
{
    assert_non_null(s->pending);
    verification_run(s->pending);
    verification_done(s->pending);
    s->pending = NULL;
}

static void scene_open(struct scene *s)
{
    *s = (struct scene){0};
    backfill_setup(&s->c, 81);
    s->behind = backfill_leave_behind(&s->c, 150);
    s->leader = cluster_elect(&s->c, 5000);
    quorum_set_verifier(s->leader->q, scene_submit, s);
    mem_auto uint64_t *revisions = NULL;
    size_t n;
    assert_int_equal(keyframe_list(s->leader->store, &revisions, &n, NULL), 0);
    s->oldest = revisions[0];
    s->previous = revisions[n - 2];
    s->newest = revisions[n - 1];
}

/* The state machine ignores records of fewer than 8 bytes. */
static int pad_record(void *ctx, struct str record, struct keyframe_writer *w, struct error *err)
{
    for (unsigned *left = ctx; *left; --*left)
        assert_int_equal(keyframe_add(w, STR("padding"), err), 0);
    return keyframe_add(w, record, err);
}

static struct large_keyframe scene_pad(struct scene *s, uint64_t revision, unsigned records)
{
    struct large_keyframe file;
    assert_int_equal(keyframe_rewrite(s->leader->store, revision, pad_record, &records, NULL), 0);
    assert_true(large_keyframe_find(s->leader->store, revision, &file));
    return file;
}

static struct large_keyframe scene_enlarge(struct scene *s, uint64_t revision)
{
    return scene_pad(s, revision, LARGE_KEYFRAME_BYTES / 29);
}

/* The verification outlasts all timeouts of a transfer. */
static void scene_catch_up(struct scene *s, unsigned renewals)
{
    uint64_t term = s->leader->leads_term;
    master_start(s->behind);
    cluster_run(&s->c, 25000);
    assert_int_equal(s->behind->restores, 0);
    assert_int_equal(cluster_mark(&s->c, MARK_keyframe_renewed), 0);
    scene_verify(s);
    cluster_run(&s->c, 15000);
    assert_null(s->pending);
    assert_true(s->behind->restores > 0);
    assert_int_equal(cluster_mark(&s->c, MARK_keyframe_renewed), renewals);
    assert_int_equal(s->leader->leads_term, term);
    cluster_commit(&s->c, 5, 5000);
    cluster_converge(&s->c, 10000);
    assert_int_equal(store_bounds(s->behind->store).first_index,
                     store_bounds(s->leader->store).first_index);
    cluster_close(&s->c);
}

static void a_large_keyframe_is_sent_after_one_verification(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s);
    scene_enlarge(&s, s.newest);
    scene_catch_up(&s, 0);
}

static void damage(const struct large_keyframe *file)
{
    int fd = open(file->path, O_WRONLY);
    assert_int_equal(pwrite(fd, "scratch", 7, file->stat.st_size - 100), 7);
    close(fd);
}

static void a_damaged_one_is_replaced(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s);
    struct large_keyframe file = scene_enlarge(&s, s.newest);
    damage(&file);
    scene_catch_up(&s, 1);
}

static void a_truncated_one_does_not_make_the_core_verify_the_previous_one(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s);
    scene_enlarge(&s, s.previous);
    mem_auto char *path =
        mem_printf("%s/keyframes/%020llu.mdb", s.leader->dir, (unsigned long long)s.newest);
    assert_int_equal(truncate(path, 100), 0);
    scene_catch_up(&s, 1);
}

static void a_follower_waits_for_a_large_base_and_gets_all_history(void **state)
{
    (void)state;
    struct scene s;
    scene_open(&s);
    scene_enlarge(&s, s.oldest);
    assert_int_equal(store_roll(s.leader->store, NULL), 0);
    assert_int_equal(store_drop_before(s.leader->store, s.oldest + 1, NULL), 0);
    scene_catch_up(&s, 0);
}

static int scene_try_open(struct scene *s)
{
    struct keyframe *k = NULL;
    int rc = verifier_open_keyframe(s->leader->q, UINT64_MAX, &k, NULL);
    keyframe_close(k);
    return rc;
}

static void a_result_holds_for_one_file_and_a_limited_time(void **state)
{
    (void)state;
    struct scene s;
    struct keyframe *k;
    scene_open(&s);
    assert_int_equal(scene_try_open(&s), 0);
    struct large_keyframe old = scene_enlarge(&s, s.newest);
    assert_int_equal(scene_try_open(&s), E_BUSY);
    scene_verify(&s);
    assert_int_equal(scene_try_open(&s), 0);
    scene_pad(&s, s.newest, 0); /* An erasure replaces the file in the same way. */
    assert_int_equal(large_keyframe_open(&old, &k, NULL), E_BUSY);
    assert_int_equal(scene_try_open(&s), E_BUSY);
    scene_verify(&s);
    assert_int_equal(scene_try_open(&s), 0);
    cluster_run(&s.c, 61000);
    assert_int_equal(scene_try_open(&s), E_BUSY);
    cluster_close(&s.c);
    scene_verify(&s); /* The job outlives the quorum. */
}

int main(void)
{
    trace_level = TRACE_ERROR + 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_keyframe_is_sent_after_one_verification),
        cmocka_unit_test(a_damaged_one_is_replaced),
        cmocka_unit_test(a_truncated_one_does_not_make_the_core_verify_the_previous_one),
        cmocka_unit_test(a_follower_waits_for_a_large_base_and_gets_all_history),
        cmocka_unit_test(a_result_holds_for_one_file_and_a_limited_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

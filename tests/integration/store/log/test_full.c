/* A full disk: a small tmpfs in a mount namespace of the test's own (needs root, else skipped). */
#include "store/scratch.h"

#include "base/trace.h"
#include "skip_all.h"
#include "store/compression/compressor.h"
#include "store/lifecycle/committer.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

static int small_setup(void **state)
{
    if (scratch_setup(state)) return -1;
    struct scratch *t = *state;
    t->options.ballast_bytes = 1 << 20;
    return mount("logship-test", t->dir, "tmpfs", 0, "size=12m") ? -1 : 0;
}

static int small_teardown(void **state)
{
    struct scratch *t = *state;
    store_close(t->store);
    t->store = NULL;
    umount2(t->dir, MNT_DETACH);
    return scratch_teardown(state);
}

static char *filler(struct scratch *t)
{
    return mem_printf("%s/filler", t->dir);
}

/* Fills the disk until not even one page fits. */
static void disk_fill(struct scratch *t)
{
    mem_auto char *path = filler(t);
    static const char zeros[4096];
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    while (write(fd, zeros, sizeof zeros) > 0) continue;
    close(fd);
}

static void disk_relieve(struct scratch *t)
{
    mem_auto char *path = filler(t);
    unlink(path);
}

/* Appends until it fails; returns the code, *last is how far it came. */
static int append_until_full(struct scratch *t, uint64_t *last)
{
    struct entry e;
    for (;;) {
        entry_make(&e, *last + 1, 1);
        int rc = store_append(t->store, &e.record, 1, &t->err);
        if (rc) return rc;
        ++*last;
    }
}

static void a_full_disk_refuses_appends_and_keeps_what_it_has(void **state)
{
    struct scratch *t = *state;
    uint64_t last = 10;
    scratch_open(t);
    scratch_append(t, 1, 10, 1, 10);
    for (int round = 0; round < 3; round++) {
        disk_fill(t);
        assert_int_equal(append_until_full(t, &last), E_FULL);
        assert_int_equal(
            store_append(t->store, &(struct record){.index = last + 1, .term = 1}, 1, NULL),
            E_FULL);
        assert_int_equal(store_bounds(t->store).last_index, last);
        scratch_expect(t, 1, last, 1);
        disk_relieve(t);
        scratch_append(t, last + 1, last + 20, 1, 10);
        last += 20;
    }
    scratch_reopen(t);
    scratch_expect(t, 1, last, 1);
}

static void term_and_vote_are_written_on_a_full_disk(void **state)
{
    struct scratch *t = *state;
    uint64_t term, vote;
    scratch_open(t);
    disk_fill(t);
    assert_ok(t, store_hard_state_set(t->store, 5, 0, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 5, 3, &t->err));
    scratch_reopen(t); /* a master also starts on a full disk */
    store_hard_state_get(t->store, &term, &vote);
    assert_int_equal(term, 5);
    assert_int_equal(vote, 3);
}

static void low_space_is_reported_before_the_disk_is_full(void **state)
{
    struct scratch *t = *state;
    scratch_open(t);
    assert_false(store_usage(t->store).low);
    assert_false(store_usage(t->store).ballast_spent);
    disk_fill(t);
    struct store_usage u = store_usage(t->store);
    assert_true(u.low);
    assert_int_equal(u.disk_free_bytes, 0);
}

static void a_keyframe_that_does_not_fit_leaves_nothing(void **state)
{
    struct scratch *t = *state;
    struct keyframe_writer *w;
    const struct keyframe_meta meta = {.revision = 4, .index = 0};
    mem_auto char *record = mem_zalloc(100000);
    scratch_open(t);
    assert_ok(t, keyframe_create(t->store, &meta, &w, &t->err));
    int rc = 0;
    for (int i = 0; i < 400 && !rc; i++)
        rc = keyframe_add(w, (struct str){record, 100000}, &t->err);
    if (rc)
        keyframe_abandon(w);
    else
        rc = keyframe_finish(w, &t->err);
    assert_int_equal(rc, E_FULL);
    assert_int_equal(scratch_count(t, "keyframes", ""), 0);
    scratch_append(t, 1, 10, 1, 10);
}

struct waiting {
    struct disk_job job;
    struct entry entry;
    bool done;
    int status;
};

static void waiting_done(struct disk_job *job, int status)
{
    struct waiting *w = container_of(job, struct waiting, job);
    w->done = true;
    w->status = status;
}

static void waiting_submit(struct disk *d, struct waiting *w, uint64_t index)
{
    *w = (struct waiting){.job = {.type = DISK_APPEND, .count = 1, .done = waiting_done}};
    entry_make(&w->entry, index, 1);
    w->job.records = &w->entry.record;
    d->submit(d, &w->job);
}

static void the_committer_spends_the_ballast_and_then_waits(void **state)
{
    struct scratch *t = *state;
    struct inbox inbox;
    struct waiting w, next;
    uint64_t last = 10;
    scratch_open(t);
    scratch_append(t, 1, 10, 1, 10);
    disk_fill(t);
    assert_int_equal(append_until_full(t, &last), E_FULL);
    inbox_init(&inbox, NULL, NULL);
    struct disk *d = committer_start(t->store, &inbox);
    waiting_submit(d, &w, last + 1);
    while (!w.done) inbox_drain(&inbox), usleep(1000);
    assert_int_equal(w.status, 0); /* it fit because the ballast was released */
    assert_true(store_usage(t->store).ballast_spent);
    last++;
    disk_fill(t);
    assert_int_equal(append_until_full(t, &last), E_FULL); /* the committer is idle */
    waiting_submit(d, &w, last + 1);
    while (d->stuck_ms(d) < 120) inbox_drain(&inbox), usleep(1000);
    assert_false(w.done);
    disk_relieve(t);
    while (!w.done) inbox_drain(&inbox), usleep(1000);
    assert_int_equal(w.status, 0);
    assert_int_equal(d->stuck_ms(d), 0);
    last++;
    disk_fill(t);
    assert_int_equal(append_until_full(t, &last), E_FULL);
    waiting_submit(d, &w, last + 1);
    usleep(20000);
    waiting_submit(d, &next, last + 2);
    committer_stop(d); /* must not hang on a full disk */
    inbox_drain(&inbox);
    inbox_close(&inbox);
    assert_true(w.done && next.done);
    assert_int_equal(w.status, E_CLOSED);
    assert_int_equal(next.status, E_CLOSED); /* and the job behind it was not written */
    scratch_reopen(t);
    scratch_expect(t, 1, last, 1);
}

static void a_log_on_a_full_disk_can_be_truncated(void **state)
{
    struct scratch *t = *state;
    uint64_t last = 10;
    scratch_open(t);
    scratch_append(t, 1, 10, 1, 10);
    disk_fill(t);
    assert_int_equal(append_until_full(t, &last), E_FULL);
    mem_auto char *ballast = mem_printf("%s/ballast", t->dir);
    assert_int_equal(unlink(ballast), 0); /* as the committer does */
    assert_ok(t, store_truncate(t->store, 6, &t->err));
    scratch_reopen(t);
    assert_int_equal(store_bounds(t->store).last_index, 5);
    scratch_expect(t, 1, 5, 1);
}

static void a_full_disk_stops_compression_and_expansion_without_loss(void **state)
{
    struct scratch *t = *state;
    const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    scratch_append(t, 1, 900, 1, 50);
    store_committed_set(t->store, 900);
    struct compressor *c = compressor_new(t->store, 0);
    assert_ok(t, compressor_compress(c, true, &t->err));
    scratch_expect(t, 1, 900, 1);
    disk_fill(t);
    assert_int_equal(compressor_compress(c, true, &t->err), E_FULL);
    assert_int_equal(compressor_expand(c, &t->err), E_FULL);
    assert_int_equal(scratch_count(t, "log", ".tmp"), 0);
    scratch_expect(t, 1, 900, 1);
    disk_relieve(t);
    assert_ok(t, compressor_compress(c, true, &t->err));
    assert_int_equal(compressor_inventory(c).compressed_files, 2);
    compressor_free(c);
}

static void disk_leave_free(struct scratch *t, uint64_t bytes)
{
    mem_auto char *path = filler(t);
    disk_relieve(t);
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(posix_fallocate(fd, 0, (off_t)(store_usage(t->store).disk_free_bytes - bytes)),
                     0);
    close(fd);
}

/* Deleting a compressed segment frees much less than its uncompressed copy takes. */
static void copies_of_a_compressed_segment_never_leave_the_disk_low(void **state)
{
    enum { LAST = 8000, MIB = 1 << 20, LOW = 20 * MIB };
    struct scratch *t = *state;
    const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    assert_int_equal(mount("logship-test", t->dir, "tmpfs", MS_REMOUNT, "size=100m"), 0);
    t->options.segment_bytes = (size_t)16 * MIB;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    scratch_append(t, 1, LAST, 1, 1000);
    store_committed_set(t->store, LAST);
    assert_ok(t, store_roll(t->store, &t->err));
    struct compressor *c = compressor_new(t->store, 0);
    assert_ok(t, compressor_compress(c, true, &t->err));

    disk_leave_free(t, LOW + 2 * MIB);
    assert_int_equal(compressor_expand(c, &t->err), E_FULL);
    assert_int_equal(store_check_drop_space(t->store, 10, 0, &t->err), E_FULL);
    assert_ok(t, store_check_drop_space(t->store, LAST - 1000, 0, &t->err));
    /* A drop that frees more than it writes is allowed even if the disk stays low. */
    disk_leave_free(t, MIB);
    assert_ok(t, store_check_drop_space(t->store, 10, (uint64_t)8 * MIB, &t->err));

    disk_relieve(t);
    assert_ok(t, store_check_drop_space(t->store, 10, 0, &t->err));
    assert_ok(t, compressor_expand(c, &t->err));
    compressor_free(c);
    scratch_expect(t, 1, LAST, 1);
}

#define small(name) cmocka_unit_test_setup_teardown(name, small_setup, small_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        small(a_full_disk_refuses_appends_and_keeps_what_it_has),
        small(term_and_vote_are_written_on_a_full_disk),
        small(low_space_is_reported_before_the_disk_is_full),
        small(a_keyframe_that_does_not_fit_leaves_nothing),
        small(the_committer_spends_the_ballast_and_then_waits),
        small(a_log_on_a_full_disk_can_be_truncated),
        small(a_full_disk_stops_compression_and_expansion_without_loss),
        small(copies_of_a_compressed_segment_never_leave_the_disk_low),
    };
    void *probe = NULL;
    trace_level = TRACE_ERROR;
    if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
        small_setup(&probe))
        return skip_all(tests, COUNT_OF(tests), "this user may not mount a small tmpfs");
    small_teardown(&probe);
    return cmocka_run_group_tests(tests, NULL, NULL);
}

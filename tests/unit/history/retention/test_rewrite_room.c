/* Drops and erasures on a disk that is nearly full. They must find out beforehand whether they fit. */
#include "history/leader_log.h"

#include "store/room.h"

#include <sys/statvfs.h>

/* A rewrite must leave KEPT bytes free, of which a drop may borrow LENT. Below RESERVE, a master rejects writes. */
enum { MIB = 1 << 20, DISK = 1000 * MIB, RESERVE = 64 * MIB, KEPT = 72 * MIB, LENT = RESERVE / 2 };

static uint64_t disk_bytes = DISK, disk_free = DISK;

/* This replaces libc's function, because the program's symbols come first. */
int statvfs(const char *path, struct statvfs *out)
{
    (void)path;
    *out = (struct statvfs){.f_frsize = 1, .f_blocks = disk_bytes, .f_bavail = disk_free};
    return 0;
}

static void write_versions(struct leader_log *l, size_t bytes)
{
    disk_bytes = disk_free = DISK;
    leader_write(l, kind_node, "n", (struct event){.body = padded_doc("<old>", bytes)});
    leader_keyframe(l);
    leader_write(l, kind_node, "n", (struct event){.body = padded_doc("new", bytes)});
    leader_change(l, 1);
}

static void expect_refusal_without_a_write(struct leader_log *l, int (*work)(struct leader_log *),
                                           const char *words)
{
    leader_roll(l);
    failing_calls_begin((struct failing_calls){.pattern = "@(mdb_put|rename|unlink) *"});
    int rc = work(l);
    failing_calls_end();
    assert_int_equal(rc, E_FULL);
    assert_says(l->t, words);
    assert_string_equal(failing_calls_record(), "");
}

static void a_drop_borrows_from_the_reserve_and_gives_it_back(void **state)
{
    struct leader_log *l = *state;
    write_versions(l, 600);
    leader_decide_drop(l, "1s");
    disk_free = RESERVE;
    assert_ok(l->t, leader_apply_drop(l));
    assert_int_equal(store_bounds(l->t->store).first_index, 4);
    assert_int_equal(store_check_room(l->t->store, 1, "go on", &l->t->err), E_FULL);
}

static void a_drop_that_would_stop_writes_is_refused(void **state)
{
    struct leader_log *l = *state;
    write_versions(l, 500 << 10);
    leader_decide_drop(l, "1s");
    disk_bytes = 5 * MIB; /* The reserve of a small disk is a fifth. */
    disk_free = MIB;
    expect_refusal_without_a_write(l, leader_apply_drop, "to write the oldest state");
}

static void a_master_that_rejects_writes_may_use_its_reserve_for_a_drop(void **state)
{
    struct leader_log *l = *state;
    write_versions(l, 600);
    leader_decide_drop(l, "1s");
    disk_free = 1;
    expect_refusal_without_a_write(l, leader_apply_drop, "space");
    disk_free = LENT;
    assert_ok(l->t, leader_apply_drop(l));
    assert_int_equal(store_bounds(l->t->store).first_index, 4);
}

static void an_erasure_leaves_the_reserve_alone(void **state)
{
    struct leader_log *l = *state;
    write_versions(l, 600);
    leader_decide_erasure(l, (struct erasure_plan){.kind = kind_node, .name = STR("n")});
    disk_free = KEPT;
    expect_refusal_without_a_write(l, leader_carry_out, "to rewrite a file of its log");
    assert_true(leader_stores(l, "<old>"));
    disk_free = KEPT + 4 * MIB;
    assert_ok(l->t, leader_carry_out(l));
    assert_false(leader_stores(l, "<old>"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(a_drop_borrows_from_the_reserve_and_gives_it_back),
        leader_story(a_drop_that_would_stop_writes_is_refused),
        leader_story(a_master_that_rejects_writes_may_use_its_reserve_for_a_drop),
        leader_story(an_erasure_leaves_the_reserve_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The history index takes only space that nothing else needs. */
#include "history/leader_log.h"

#include "history/index/vitals.h"
#include "history/query/states/summary_files.h"
#include "store/room.h"

#include <sys/statvfs.h>

/* The reserve is a fifth of such a small disk, and about a sixth of the whole index. */
enum { CHUNKS = 100, RESERVE = 128 << 10, DISK = 5 * RESERVE, AMPLE = 100 * RESERVE };

static struct tight_disk {
    const char *dir;
    uint64_t free_without_index, least_free;
    struct past_log log;
    struct summary_progress progress;
} disk;

static uint64_t index_bytes(void)
{
    uint64_t bytes = 0;
    glob_t found = {0};
    struct stat st;
    mem_auto char *pattern = mem_printf("%s/*", disk.dir);
    if (glob(pattern, 0, NULL, &found)) return 0;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (!stat(found.gl_pathv[i], &st)) bytes += (uint64_t)st.st_blocks * 512;
    globfree(&found);
    return bytes;
}

/* This replaces libc's function, because the program's symbols come first. */
int statvfs(const char *path, struct statvfs *out)
{
    (void)path;
    uint64_t all = disk.dir ? disk.free_without_index : UINT32_MAX,
             used = disk.dir ? index_bytes() : 0, left = all > used ? all - used : 0;
    if (left < disk.least_free) disk.least_free = left;
    *out = (struct statvfs){.f_frsize = 1, .f_blocks = DISK, .f_bavail = left};
    return 0;
}

/* Takes the turns of the history thread until it is idle, and returns the size of the index. */
static uint64_t settle(uint64_t free_without_index)
{
    disk.free_without_index = free_without_index;
    disk.least_free = UINT64_MAX;
    for (int idle = 0, turns = 0; idle < 3; turns++) {
        assert_in_range(turns, 0, 1000);
        past_index_give_way(disk.log.index, &disk.log);
        bool more = vitals_work(&disk.log);
        more |= summaries_work(&disk.progress, &disk.log);
        more |= past_index_work(disk.log.index, &disk.log);
        idle = more ? 0 : idle + 1;
    }
    return index_bytes();
}

static void write_log(struct leader_log *l)
{
    for (uint64_t chunk = 1; chunk <= CHUNKS; chunk++) {
        leader_change(l, 2);
        leader_commit_at(l, chunk * VITALS_CHUNK_REVISIONS);
    }
    disk.dir = leader_path(l, "past-index");
    disk.log = (struct past_log){.store = l->t->store, .index = past_index_new(disk.dir)};
    assert_ok(l->t, past_log_refresh(&disk.log, &l->t->err));
}

static int disk_teardown(void **state)
{
    past_index_free(disk.log.index);
    log_documents_clear(&disk.log.documents);
    attributions_clear(&disk.log.attributions);
    disk = (struct tight_disk){0};
    return leader_teardown(state);
}

static void the_index_stops_well_above_the_reserve(void **state)
{
    write_log(*state);
    uint64_t bytes = settle(4 * RESERVE);
    assert_in_range(disk.least_free, 2 * RESERVE, 3 * RESERVE);
    assert_in_range(bytes, RESERVE, 2 * RESERVE);
    assert_in_range(settle(AMPLE), 4 * RESERVE, AMPLE);
}

static void the_index_gives_way_to_the_log_and_stays_away(void **state)
{
    write_log(*state);
    uint64_t whole = settle(AMPLE);
    assert_int_equal(settle(whole + 2 * RESERVE), whole);
    assert_int_equal(settle(whole + RESERVE + RESERVE / 4), 0);
    assert_in_range(disk.least_free, RESERVE, AMPLE);
    assert_int_equal(settle(whole + 2 * RESERVE), 0);
    assert_int_equal(settle(AMPLE), whole);
}

static void the_index_gives_way_to_a_rewrite_if_that_helps(void **state)
{
    struct leader_log *l = *state;
    write_log(l);
    uint64_t whole = settle(AMPLE), tight = whole + 2 * RESERVE;
    assert_int_equal(settle(tight), whole);
    assert_int_equal(store_check_room(l->t->store, tight, "erase", NULL), E_FULL);
    assert_int_equal(settle(tight), whole);
    assert_int_equal(store_check_room(l->t->store, whole, "erase", NULL), E_FULL);
    assert_int_equal(settle(tight), 0);
    assert_ok(l->t, store_check_room(l->t->store, whole, "erase", &l->t->err));
}

#define disk_story(name) cmocka_unit_test_setup_teardown(name, leader_setup, disk_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        disk_story(the_index_stops_well_above_the_reserve),
        disk_story(the_index_gives_way_to_the_log_and_stays_away),
        disk_story(the_index_gives_way_to_a_rewrite_if_that_helps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

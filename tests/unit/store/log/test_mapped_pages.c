/* Pages of the log leave the process, and nobody who reads or writes it notices. */
#include "store/scratch.h"

#include <pthread.h>
#include <stdatomic.h>

enum { ENTRIES = 1500, BATCH = 50 };

static long resident_kib_of_segments(void)
{
    /* QEMU replaces /proc/self/smaps with a file in which all sizes are 0. */
    FILE *smaps = fopen("/proc/thread-self/smaps", "re");
    char line[512];
    bool of_segment = false;
    long sum = 0;
    assert_non_null(smaps);
    while (fgets(line, sizeof line, smaps)) {
        if (strstr(line, ".mdb\n")) of_segment = true;
        if (!str_starts(str_of(line), "Rss:")) continue;
        if (of_segment) sum += strtol(line + strlen("Rss:"), NULL, 10);
        of_segment = false;
    }
    fclose(smaps);
    return sum;
}

static void pages_of_all_segments_go_and_come_again(void **state)
{
    struct scratch *t = *state;
    t->options.no_sync = true;
    scratch_open(t);
    scratch_append(t, 1, ENTRIES, 1, BATCH);
    assert_true(scratch_count(t, "log", ".mdb") > 2);
    for (int round = 0; round < 3; round++) {
        scratch_expect(t, 1, ENTRIES, 1);
        assert_true(resident_kib_of_segments() > 256);
        store_unmap_pages(t->store);
        assert_int_equal(resident_kib_of_segments(), 0);
        if (round) scratch_reopen(t);
    }
}

static atomic_bool stops;

static void *unmap_all_the_time(void *store)
{
    while (!atomic_load(&stops)) store_unmap_pages(store);
    return NULL;
}

static void segments_come_and_go_meanwhile(void **state)
{
    struct scratch *t = *state;
    pthread_t thread;
    t->options.no_sync = true;
    scratch_open(t);
    assert_int_equal(pthread_create(&thread, NULL, unmap_all_the_time, t->store), 0);
    for (uint64_t term = 1; term <= 10; term++) {
        scratch_append(t, 1, ENTRIES, term, BATCH);
        scratch_expect(t, 1, ENTRIES, term);
        assert_ok(t, store_truncate(t->store, 1, &t->err));
    }
    atomic_store(&stops, true);
    pthread_join(thread, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pages_of_all_segments_go_and_come_again, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(segments_come_and_go_meanwhile, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

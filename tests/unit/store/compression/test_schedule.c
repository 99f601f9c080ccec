/* When a master compresses its history. */
#include "store/scratch.h"

#include "store/compression/schedule.h"

enum { MIB = 1 << 20, TICK_MS = 100 };

struct timeline {
    struct compression_load load;
    uint64_t now_ms, bytes;
};

static void write_for(struct timeline *l, uint64_t seconds, uint64_t bytes_per_second)
{
    for (uint64_t end_ms = l->now_ms + seconds * 1000; l->now_ms < end_ms;) {
        l->now_ms += TICK_MS;
        l->bytes += bytes_per_second * TICK_MS / 1000;
        compression_load_note(&l->load, &compression_default_limits, l->now_ms, l->bytes);
    }
}

static enum compression_action choose(const struct timeline *l,
                                      struct compression_inventory inventory, bool disk_is_low)
{
    return compression_choose(&compression_default_limits, &l->load, &inventory, l->now_ms,
                              disk_is_low);
}

static void a_burst_postpones_compression_but_not_for_ever(void **state)
{
    const struct compression_inventory inventory = {.uncompressed_bytes = 300 * MIB,
                                                    .waiting_files = 2};
    struct timeline l = {0};
    (void)state;
    write_for(&l, 10, 2000);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_ANY_FILE);
    for (int second = 0; second < 110; second++) {
        write_for(&l, 1, 2 * MIB);
        assert_int_equal(choose(&l, inventory, false), COMPRESSION_WAIT);
    }
    assert_int_equal(choose(&l, inventory, true), COMPRESSION_OLD_FILE);
    write_for(&l, 20, 2 * MIB);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_OLD_FILE);
    write_for(&l, 6, 0);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_ANY_FILE);
}

static void a_small_directory_stays_uncompressed(void **state)
{
    struct compression_inventory inventory = {
        .uncompressed_bytes = 7 * MIB, .newest_bytes = 6 * MIB, .waiting_files = 1};
    struct timeline l = {0};
    (void)state;
    write_for(&l, 10, 0);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_WAIT);
    inventory.marked = true;
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_ANY_FILE);
}

static void a_slowly_growing_log_has_few_segments_and_a_short_tail(void **state)
{
    struct compression_inventory inventory = {0};
    struct timeline l = {0};
    unsigned sealed = 0;
    (void)state;
    write_for(&l, 10, 0);
    while (inventory.log_bytes < (uint64_t)8000 * MIB) {
        inventory.uncompressed_bytes = inventory.log_bytes += MIB;
        inventory.newest_bytes += MIB;
        if (inventory.log_bytes > 128 * MIB)
            assert_true(inventory.newest_bytes < inventory.log_bytes / 40);
        if (choose(&l, inventory, false) != COMPRESSION_SEAL) continue;
        inventory.newest_bytes = 0;
        sealed++;
    }
    assert_in_range(sealed, 100, 350);
}

static void an_interruption_starts_a_new_wait(void **state)
{
    (void)state;
    const struct compression_inventory inventory = {.uncompressed_bytes = 300 * MIB,
                                                    .waiting_files = 2};
    struct timeline l = {0};
    write_for(&l, 9, 0);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_ANY_FILE);
    compression_load_interrupt(&l.load, l.now_ms);
    write_for(&l, 4, 0);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_WAIT);
    assert_int_equal(choose(&l, inventory, true), COMPRESSION_OLD_FILE);
    write_for(&l, 1, 0);
    assert_int_equal(choose(&l, inventory, false), COMPRESSION_ANY_FILE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_interruption_starts_a_new_wait),
        cmocka_unit_test(a_burst_postpones_compression_but_not_for_ever),
        cmocka_unit_test(a_small_directory_stays_uncompressed),
        cmocka_unit_test(a_slowly_growing_log_has_few_segments_and_a_short_tail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* When a master gives memory back to the system, and that it does. */
#include "base/mem.h"
#include "master/process/spare_memory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const size_t mib = 1 << 20;

static void it_waits_for_the_end_of_each_burst(void **state)
{
    (void)state;
    struct spare_memory s = {0};
    assert_false(spare_memory_due(&s, 20 * mib));
    assert_false(spare_memory_due(&s, 20 * mib)); /* small */
    assert_false(spare_memory_due(&s, 200 * mib));
    assert_false(spare_memory_due(&s, 400 * mib)); /* it still grows */
    assert_true(spare_memory_due(&s, 400 * mib));
    atomic_store(&s.remaining, 270 * mib);
    assert_false(spare_memory_due(&s, 270 * mib));
    assert_false(spare_memory_due(&s, 300 * mib));
    assert_false(spare_memory_due(&s, 300 * mib));
    assert_false(spare_memory_due(&s, 310 * mib));
    assert_true(spare_memory_due(&s, 309 * mib));
}

static void run_now(struct bulk *bulk, struct bulk_job *job)
{
    (void)bulk;
    job->work(job);
    job->done(job, 0);
}

enum { BLOCKS = 40000, BLOCK = 4000 };

/* What is freed between blocks in use stays with the process, until it is asked to give it back. */
static void freed_memory_goes_back_to_the_system(void **state)
{
    (void)state;
    struct spare_memory s = {0};
    struct bulk bulk = {run_now};
    void **blocks = mem_alloc(BLOCKS * sizeof(void *));
    for (unsigned i = 0; i < BLOCKS; i++) blocks[i] = memset(mem_alloc(BLOCK), 1, BLOCK);
    for (unsigned i = 0; i < BLOCKS; i++)
        if (i % 16) mem_free(blocks[i]);
    spare_memory_tick(&s, &bulk, 0);
    size_t before = s.last;
    assert_int_equal(atomic_load(&s.remaining), 0);
    spare_memory_tick(&s, &bulk, 100); /* too early */
    assert_int_equal(atomic_load(&s.remaining), 0);
    spare_memory_tick(&s, &bulk, 10000);
    assert_false(s.running);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__clang__) /* sanitizers keep freed memory */
    assert_in_range(atomic_load(&s.remaining), 1, before - 100 * mib);
#endif
    (void)before;
    for (unsigned i = 0; i < BLOCKS; i += 16) mem_free(blocks[i]);
    mem_free(blocks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_for_the_end_of_each_burst),
        cmocka_unit_test(freed_memory_goes_back_to_the_system),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

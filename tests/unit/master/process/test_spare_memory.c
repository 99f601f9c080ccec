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

static void memory_that_is_freed_without_a_burst_goes_back_too(void **state)
{
    (void)state;
    struct spare_memory s = {0};
    struct bulk bulk = {run_now};
    spare_memory_tick(&s, &bulk, 0);
    spare_memory_tick(&s, &bulk, 10000);
    assert_true(s.trims && s.trim_due_ms >= s.due_ms);
    s.trim_due_ms = 30000;
    spare_memory_tick(&s, &bulk, 20000);
    assert_false(s.trims);
    spare_memory_tick(&s, &bulk, 30000);
    assert_true(s.trims);
    s.trim_due_ms = 40000;
    s.burst.is_busy = true;
    spare_memory_tick(&s, &bulk, 90000);
    assert_false(s.trims);
    spare_memory_tick(&s, &bulk, 100000);
    assert_true(s.trims);
}

static void unused_documents_are_freed_without_writes(void **state)
{
    (void)state;
    struct spare_memory s = {0};
    struct world w = {0};
    doc_auto struct doc *used = docs_intern(&w.docs, doc_empty());
    doc_unref(docs_intern_bytes(&w.docs, STR("\x81\xa1k\x01")));
    spare_memory_sweep(&s, &w, 0);
    assert_int_equal(w.docs.by_bytes.count, 1);
    assert_true(used->interned);
    docs_free(&w.docs);
}

static void a_burst_of_writes_ends_once(void **state)
{
    (void)state;
    struct burst b = {0};
    assert_false(burst_has_ended(&b, 100, 0));
    assert_false(burst_has_ended(&b, 20000, 2000));
    assert_false(burst_has_ended(&b, 20000, 2100)); /* A short pause is not the end. */
    assert_false(burst_has_ended(&b, 21000, 4000));
    assert_true(burst_has_ended(&b, 21010, 6000));
    assert_false(burst_has_ended(&b, 21020, 8000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_for_the_end_of_each_burst),
        cmocka_unit_test(freed_memory_goes_back_to_the_system),
        cmocka_unit_test(memory_that_is_freed_without_a_burst_goes_back_too),
        cmocka_unit_test(unused_documents_are_freed_without_writes),
        cmocka_unit_test(a_burst_of_writes_ends_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

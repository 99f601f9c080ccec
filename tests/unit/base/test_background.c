#include "base/background.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

static uint64_t paused_ms_of_work(bool has_writes, const atomic_uint *waiters)
{
    background_begin(waiters);
    for (int i = 0; i < 10; i++) {
        usleep(5 * BACKGROUND_SLICE_US);
        if (has_writes) background_note_write();
        background_yield();
    }
    return background_end();
}

static void work_pauses_only_while_there_are_writes(void **state)
{
    (void)state;
    assert_true(paused_ms_of_work(true, NULL) > 0);
    usleep(BACKGROUND_CALM_US);
    assert_int_equal(paused_ms_of_work(false, NULL), 0);
}

static void work_that_someone_waits_for_does_not_pause(void **state)
{
    (void)state;
    atomic_uint waiters = 1;
    assert_int_equal(paused_ms_of_work(true, &waiters), 0);
    waiters = 0;
    assert_true(paused_ms_of_work(true, &waiters) > 0);
}

static void later_work_of_the_same_thread_does_not_pause(void **state)
{
    (void)state;
    background_begin(NULL);
    background_end();
    usleep(5 * BACKGROUND_SLICE_US);
    background_note_write();
    background_yield();
    assert_int_equal(background_end(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(work_pauses_only_while_there_are_writes),
        cmocka_unit_test(work_that_someone_waits_for_does_not_pause),
        cmocka_unit_test(later_work_of_the_same_thread_does_not_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

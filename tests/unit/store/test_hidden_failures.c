/* Failures of the disk that are easily mistaken for a missing file, for the end of the data or for success. */
#include "store/small_log.h"

#include "store/state/horizon.h"

static void a_log_directory_that_cannot_be_examined_is_not_started_again(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    small_close(t);
    fail_once("stat */log", EIO);
    scratch_open(t);
    assert_true(failing_calls_end());
    expect_log(t, 1, 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(a_log_directory_that_cannot_be_examined_is_not_started_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

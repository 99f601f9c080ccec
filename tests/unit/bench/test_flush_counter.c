/* Counts and delays the flushes of a child process. */
#include "base/clock.h"
#include "bench/measure/flush_counter.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { DELAY_MS = 5, FLUSHES = 5 };

/* Returns whether all calls have succeeded. Only the last two do not flush. */
static bool flush_in_every_way(int plain, int synced)
{
    const struct iovec byte = {"x", 1};
    return !fsync(plain) && !fdatasync(plain) && pwrite(synced, "x", 1, 0) == 1 &&
           pwritev(synced, &byte, 1, 0) == 1 && pwritev2(plain, &byte, 1, 0, RWF_DSYNC) == 1 &&
           pwrite(plain, "x", 1, 0) == 1 && pwritev2(plain, &byte, 1, 0, 0) == 1;
}

/* A descendant of the child flushes too, but is not one of the counted processes. */
static int child_main(int go, int plain, int synced)
{
    char byte;
    int status = -1;
    if (read(go, &byte, 1) != 1) return 1;
    pid_t descendant = fork();
    if (!descendant) _exit(fsync(plain) != 0);
    waitpid(descendant, &status, 0);
    return status || !flush_in_every_way(plain, synced);
}

static void each_flush_counts_once_for_its_process_and_waits(void **state)
{
    (void)state;
    char path[] = "/tmp/logship-flushes-XXXXXX";
    int plain = mkstemp(path), synced = open(path, O_WRONLY | O_DSYNC), go[2], status = -1;
    uint64_t flushes[CONTROL_PLANE_MAX];
    struct error err = {0};
    unlink(path);
    assert_int_equal(pipe(go), 0);
    struct flush_counter *c = flush_counter_new();
    const pid_t parent = getpid(), pids[] = {parent, fork()};
    if (!pids[1]) {
        flush_counter_in_child(c);
        _exit(child_main(go[0], plain, synced));
    }
    flush_counter_in_parent(c);
    flush_counter_restart(c, pids, 2, DELAY_MS * 1000000ull);
    uint64_t began_ms = clock_now_ms();
    assert_int_equal(write(go[1], "", 1), 1);
    waitpid(pids[1], &status, 0);
    int rc = flush_counter_read(c, flushes, &err);
    flush_counter_free(c);
    close(plain), close(synced), close(go[0]), close(go[1]);
    /* The child must also work where the kernel refuses the filter. */
    assert_int_equal(status, 0);
    if (rc == E_UNSUPPORTED) return print_message("flushes cannot be counted: %s\n", err.text);
    assert_int_equal(rc, 0);
    assert_int_equal(flushes[0], 0);
    assert_int_equal(flushes[1], FLUSHES);
    assert_true(clock_now_ms() - began_ms >= (FLUSHES + 1) * DELAY_MS);
}

static void figures_that_linux_does_not_have_are_not_zero(void **state)
{
    (void)state;
    const struct control_plane gone = {.pids = {-1}, .count = 1};
    struct map threads = {0};
    assert_true(isnan(process_written_kb(-1)));
    assert_true(isnan(device_written_kb("/proc")));
    assert_true(isnan(control_plane_wakeups(&gone, &threads)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_flush_counts_once_for_its_process_and_waits),
        cmocka_unit_test(figures_that_linux_does_not_have_are_not_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Who may write a directory. */
#include "store/scratch.h"

#include <pthread.h>
#include <sys/file.h>

static void *close_soon(void *fd)
{
    usleep(20000);
    close((int)(intptr_t)fd);
    return NULL;
}

/* `logship log` and `logship verify` take the lock briefly, to find out whether a master is running. */
static void a_reader_that_tries_the_lock_keeps_no_master_out(void **state)
{
    struct scratch *t = *state;
    pthread_t thread;
    scratch_open(t);
    scratch_close(t);
    mem_auto char *path = mem_printf("%s/lock", t->dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(flock(fd, LOCK_SH), 0);
    assert_int_equal(pthread_create(&thread, NULL, close_soon, (void *)(intptr_t)fd), 0);
    /* store_open forks, and ThreadSanitizer would report a finished thread in the child as leaked. */
    pthread_detach(thread);
    scratch_open(t);
    assert_true(store_is_in_use(t->dir));
}

static void a_writer_keeps_another_one_out(void **state)
{
    struct scratch *t = *state;
    scratch_open(t);
    scratch_close(t);
    mem_auto char *path = mem_printf("%s/lock", t->dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(flock(fd, LOCK_EX), 0);
    assert_int_equal(store_open(&t->store, &t->options, &t->err), E_LOCKED);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_reader_that_tries_the_lock_keeps_no_master_out,
                                        scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(a_writer_keeps_another_one_out, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

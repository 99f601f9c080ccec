/* When a process counts as ended. */
#include "cli/cluster/processes.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct outliving {
    pthread_t first;
    int tell;
};

static void *outlive_first_thread(void *ctx)
{
    enum { UNTIL_ZOMBIE_US = 100000 }; /* the join returns a moment before that */
    const struct outliving *o = ctx;
    pthread_join(o->first, NULL);
    usleep(UNTIL_ZOMBIE_US);
    if (write(o->tell, "", 1) == 1) pause();
    _exit(1);
}

/* As a master that stops: until its last thread has ended, its directory is locked. */
static void a_process_lives_as_long_as_any_of_its_threads(void **state)
{
    (void)state;
    int ends[2];
    char byte;
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0) {
        static struct outliving o;
        pthread_t second;
        o = (struct outliving){pthread_self(), ends[1]};
        if (pthread_create(&second, NULL, outlive_first_thread, &o)) _exit(1);
        syscall(SYS_exit, 0);
    }
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 1);
    bool alive = process_alive(pid);
    kill(pid, SIGKILL);
    assert_true(alive);
    assert_int_equal(waitid(P_PID, (id_t)pid, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    assert_false(process_alive(pid));
    close(ends[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_process_lives_as_long_as_any_of_its_threads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

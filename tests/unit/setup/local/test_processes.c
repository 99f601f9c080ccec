/* When a process counts as ended. */
#include "setup/local/processes.h"

#include "base/files.h"
#include "base/mem.h"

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

static void *wait_for_ever(void *unused)
{
    pause();
    return unused;
}

static bool is_shown_as_zombie(pid_t pid)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *path = mem_printf("/proc/%d/stat", (int)pid);
    assert_int_equal(files_read_all(path, &text, NULL), 0);
    return strstr(text.data, ") Z ") != NULL;
}

/* As a master that stops: until its last thread has ended, its directory is locked. */
static void a_process_lives_as_long_as_any_of_its_threads(void **state)
{
    (void)state;
    pid_t pid = fork();
    if (pid == 0) {
        pthread_t second;
        if (pthread_create(&second, NULL, wait_for_ever, NULL)) _exit(1);
        syscall(SYS_exit, 0); /* ends only this thread */
    }
    while (!is_shown_as_zombie(pid)) usleep(1000);
    bool alive = process_alive(pid);
    kill(pid, SIGKILL);
    assert_true(alive);
    assert_int_equal(waitid(P_PID, (id_t)pid, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    assert_false(process_alive(pid));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_process_lives_as_long_as_any_of_its_threads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

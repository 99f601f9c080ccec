#include "bench/servers/children.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

volatile sig_atomic_t bench_interrupts;

static void count_interrupt(int number)
{
    (void)number;
    bench_interrupts++;
}

void bench_catch_interrupts(void)
{
    const struct sigaction action = {.sa_handler = count_interrupt, .sa_flags = SA_RESTART};
    const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        /* A signal that the caller ignores, as nohup does, stays ignored. */
        struct sigaction old;
        if (!sigaction(numbers[i], NULL, &old) && old.sa_handler != SIG_IGN)
            sigaction(numbers[i], &action, NULL);
    }
}

int child_start(const char *program, const char *const *argv, const char *log,
                struct flush_counter *counter, pid_t *out, struct error *err)
{
    int output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) return files_errno(err, "create", log);
    pid_t parent = getpid(), pid = fork();
    if (pid == 0) {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
        dup2(output, STDOUT_FILENO);
        dup2(output, STDERR_FILENO);
        if (counter) flush_counter_in_child(counter);
        if (getppid() == parent) execvp(program, (char *const *)argv);
        dprintf(STDERR_FILENO, "cannot run %s: %s\n", program, strerror(errno));
        _exit(127);
    }
    int rc = pid < 0 ? files_errno(err, "start", program) : 0;
    close(output);
    if (!rc && counter) flush_counter_in_parent(counter);
    if (!rc) *out = pid;
    return rc;
}

static struct str log_last_line(const char *log, struct buf *text)
{
    struct str last = STR("it printed nothing"), line;
    if (files_read_all(log, text, NULL)) last = STR("its output cannot be read");
    for (struct str rest = buf_str(text); text_line(&rest, &line);)
        if (line.n) last = line;
    return last;
}

void child_put_last_words(const char *log, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    const struct str last = log_last_line(log, &text);
    buf_printf(out, "%s%.*s", text.len ? "its last output was: " : "", STR_ARGS(last));
}

int child_run(const char *program, const char *const *argv, const char *log,
              struct flush_counter *counter, struct error *err)
{
    pid_t pid = 0;
    int status = -1, rc = child_start(program, argv, log, counter, &pid, err);
    if (rc) return rc;
    waitpid(pid, &status, 0);
    if (!status) return 0;
    buf_auto struct buf text = BUF_INIT;
    const struct str last = log_last_line(log, &text);
    return error_set(err, E_IO, "'%s %s' failed: %.*s", argv[0], argv[1], STR_ARGS(last));
}

int child_check(pid_t *pid, const char *name, const char *log, struct error *err)
{
    siginfo_t end = {0};
    buf_auto struct buf words = BUF_INIT;
    if (!*pid || (!waitid(P_PID, (id_t)*pid, &end, WEXITED | WNOHANG | WNOWAIT) && !end.si_pid))
        return 0;
    child_kill(*pid);
    *pid = 0;
    child_put_last_words(log, &words);
    return error_set(err, E_IO, "%s %s %d; %s", name,
                     end.si_code == CLD_EXITED ? "exited with status" : "was killed by signal",
                     end.si_status, words.data);
}

void child_kill(pid_t pid)
{
    if (!pid) return;
    kill(pid, SIGKILL);
    kill(-pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

bool child_is_on_path(const char *program)
{
    struct str rest = str_of(getenv("PATH")), dir;
    while (rest.p && str_split(&rest, ':', &dir)) {
        mem_auto char *path = mem_printf("%.*s%s%s", STR_ARGS(dir), dir.n ? "/" : "", program);
        if (access(path, X_OK) == 0) return true;
    }
    return false;
}

int child_capture(const char *const *argv, struct buf *out, struct error *err)
{
    char log[] = "/tmp/logship-output-XXXXXX";
    int fd = mkstemp(log);
    if (fd < 0) return files_errno(err, "create", log);
    int rc = child_run(argv[0], argv, log, NULL, err);
    if (!rc) rc = files_read_all(log, out, err);
    close(fd);
    unlink(log);
    return rc;
}

void child_put_version(const char *program, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = child_capture((const char *const[]){program, "--version", NULL}, &text, NULL);
    struct str rest = buf_str(&text), line;
    if (rc || !text_line(&rest, &line)) line = STR("an unknown version");
    buf_append(out, line.p, line.n);
}

#include "setup/machine/service.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "base/text_file.h"
#include "client/polling.h"
#include "node/host/exec.h"
#include "setup/local/processes.h"
#include "setup/machine/machine_config.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SERVICE_LOOK_MS = 100, SERVICE_STOP_MS = 60 * 1000, SERVICE_LOG_BYTES = 1500 };

static const char *unit_name(const struct service *s)
{
    return istr_printf("logship-%s.service", s->verb);
}

static const char *own_program(void)
{
    char path[PATH_MAX] = "";
    return readlink("/proc/self/exe", path, sizeof path - 1) > 0 ? istr_of(path) : "logship";
}

/* Returns the argument for `systemctl enable`, or NULL if systemd cannot be used. The argument is the unit's name if
 * the unit is installed. For a program under a custom prefix, it is the path of the unit file there. */
static const char *unit_to_enable(const struct machine *m, const struct service *s)
{
    if (strcmp(m->config_dir, MACHINE_CONFIG_DIR) != 0 || !files_exists("/run/systemd/system"))
        return NULL;
    if (exec_run(EXEC("systemctl", "cat", unit_name(s)), NULL, NULL, NULL) == 0)
        return unit_name(s);
    const char *program = own_program(), *slash = strrchr(program, '/');
    mem_auto char *beside = mem_printf("%.*s/../lib/systemd/system/%s",
                                       slash ? (int)(slash - program) : 0, program, unit_name(s));
    char path[PATH_MAX];
    return realpath(beside, path) ? istr_of(path) : NULL;
}

static const char *data_file(const struct machine *m, const struct service *s, const char *type)
{
    return istr_printf("%s/%s.%s", m->data_dir, s->verb, type);
}

/* Returns the PID of the background process, or 0 if it is not running. The command line is checked because the PID may
 * belong to another process after a reboot. */
static pid_t background_pid(const struct machine *m, const struct service *s)
{
    buf_auto struct buf text = BUF_INIT, command = BUF_INIT;
    uint64_t pid = 0;
    if (files_read_all(data_file(m, s, "pid"), &text, NULL) ||
        !str_to_u64(text_trim(buf_str(&text)), &pid) || pid > INT_MAX || !pid)
        return 0;
    waitpid((pid_t)pid, NULL, WNOHANG); /* This reaps the process if it is our child. */
    mem_auto char *path = mem_printf("/proc/%d/cmdline", (int)pid);
    if (files_read_all(path, &command, NULL) || !process_alive((pid_t)pid)) return 0;
    /* The command line is briefly empty during exec and exit. */
    if (!command.len) return (pid_t)pid;
    struct str rest = buf_str(&command), program = {0}, verb = {0};
    str_split(&rest, '\0', &program);
    str_split(&rest, '\0', &verb);
    bool ours = str_is(verb, s->verb) &&
                memmem(command.data, command.len, m->config_dir, strlen(m->config_dir));
    return ours ? (pid_t)pid : 0;
}

static int background_start(const struct machine *m, const struct service *s, struct error *err)
{
    struct option_list words = {0};
    option_list_add(&words, own_program());
    option_list_add(&words, s->verb);
    for (size_t i = 0; i < s->options.words.count; i++)
        option_list_add(&words, s->options.words.items[i]);
    int log = open(data_file(m, s, "log"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    int started[2]; /* The parent reads EOF from this pipe once the child has called exec. */
    if (log < 0 || pipe2(started, O_CLOEXEC)) {
        mem_free((void *)words.items);
        return files_errno(err, "open", data_file(m, s, "log"));
    }
    pid_t pid = fork();
    if (pid == 0) {
        int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
        if (nothing >= 0 && setsid() >= 0 && chdir("/") == 0 && dup2(nothing, 0) >= 0 &&
            dup2(log, 1) >= 0 && dup2(log, 2) >= 0)
            execv(words.items[0], (char *const *)words.items);
        _exit(1);
    }
    char byte;
    close(log);
    close(started[1]);
    bool failed = pid < 0 || read(started[0], &byte, 1) < 0;
    close(started[0]);
    mem_free((void *)words.items);
    if (failed) return files_errno(err, "start", own_program());
    mem_auto char *text = mem_printf("%d\n", (int)pid);
    int rc = files_update(data_file(m, s, "pid"), str_of(text), 0644, err);
    /* Without a PID file, no later command could find the process. */
    if (rc) kill(pid, SIGKILL);
    if (!rc)
        printf("  the %s runs without systemd, so nothing restarts or confines it; its log: %s\n",
               s->verb, data_file(m, s, "log"));
    return rc;
}

bool service_runs(const struct machine *m, const struct service *s)
{
    if (background_pid(m, s)) return true;
    return unit_to_enable(m, s) &&
           exec_run(EXEC("systemctl", "is-active", "--quiet", unit_name(s)), NULL, NULL, NULL) == 0;
}

/* Returns whether the background process has ended in time. */
static bool background_stop(const struct machine *m, const struct service *s, int signal,
                            uint64_t patience_ms)
{
    pid_t pid = background_pid(m, s);
    if (pid) kill(pid, signal);
    for (struct polling p = polling_start(patience_ms, SERVICE_LOOK_MS); polling_next(&p);)
        if (!background_pid(m, s)) return true;
    return false;
}

int service_stop(const struct machine *m, const struct service *s, struct error *err)
{
    /* A service that hangs with the options on trial must not block the way back, so it is killed as by systemd. */
    const bool is_hurried = m->trial && m->trial->seconds * 1000ull < SERVICE_STOP_MS;
    if (!background_stop(m, s, SIGTERM,
                         is_hurried ? m->trial->seconds * 1000ull : SERVICE_STOP_MS) &&
        !(m->trial && background_stop(m, s, SIGKILL, SERVICE_STOP_MS)))
        return error_set(err, E_TIMEOUT, "the %s (pid %d) did not stop within a minute", s->verb,
                         (int)background_pid(m, s));
    if (!s->exists || !unit_to_enable(m, s)) return 0;
    return exec_run(EXEC("systemctl", "stop", unit_name(s)), NULL, NULL, err);
}

int service_remove(const struct machine *m, const struct service *s, struct error *err)
{
    int rc = service_stop(m, s, err);
    /* A unit file that was never linked into systemd's directories cannot be disabled. */
    if (rc || unit_to_enable(m, s) != unit_name(s)) return rc;
    rc = exec_run(EXEC("systemctl", "stop", unit_name(s)), NULL, NULL, err);
    exec_run(EXEC("systemctl", "reset-failed", unit_name(s)), NULL, NULL, NULL);
    return rc ? rc : exec_run(EXEC("systemctl", "disable", unit_name(s)), NULL, NULL, err);
}

int service_save(const struct machine *m, struct service *s, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = options_file_put(&s->options, &text, err);
    if (!rc) rc = machine_config_save(m, err);
    if (!rc) rc = files_update(machine_file(m, s->verb), buf_str(&text), 0600, err);
    if (!rc) s->exists = true;
    return rc;
}

static bool options_have_changed(const struct machine *m, const struct service *s)
{
    buf_auto struct buf before = BUF_INIT, now = BUF_INIT;
    return files_read_all(machine_file(m, s->verb), &before, NULL) ||
           options_file_put(&s->options, &now, NULL) || !str_eq(buf_str(&before), buf_str(&now));
}

bool service_is_current(const struct machine *m, const struct service *s)
{
    return !options_have_changed(m, s) && service_runs(m, s);
}

int service_start(const struct machine *m, struct service *s, bool again, struct error *err)
{
    /* The service is stopped before the file is saved, so that an interruption never leaves it running with options
     * that differ from the file. */
    int rc = again || options_have_changed(m, s) ? service_stop(m, s, err) : 0;
    if (!rc) rc = service_save(m, s, err);
    if (rc || service_runs(m, s)) return rc;
    const char *unit = unit_to_enable(m, s);
    if (!unit) return background_start(m, s, err);
    exec_run(EXEC("systemctl", "reset-failed", unit_name(s)), NULL, NULL, NULL);
    return exec_run(EXEC("systemctl", "enable", "--quiet", "--now", unit), NULL, NULL, err);
}

static void show_log(const struct machine *m, const struct service *s)
{
    buf_auto struct buf log = BUF_INIT;
    if (unit_to_enable(m, s))
        exec_run(EXEC("journalctl", "--no-pager", "-o", "cat", "-n", "12", "-u", unit_name(s)),
                 NULL, &log, NULL);
    else if (files_read_all(data_file(m, s, "log"), &log, NULL))
        return;
    if (!log.len) return;
    const char *cut =
        log.len > SERVICE_LOG_BYTES ? strchr(log.data + log.len - SERVICE_LOG_BYTES, '\n') : NULL;
    fprintf(stderr, "The end of the %s's log:\n%s", s->verb, cut ? cut + 1 : log.data);
}

int service_await(const struct machine *m, const struct service *s, unsigned seconds,
                  bool (*is_ready)(const struct machine *m, struct error *why), struct error *err)
{
    struct error why = {0};
    bool runs = true;
    if (m->trial) seconds = m->trial->seconds;
    fflush(stdout);
    mem_auto char *text = mem_printf("Waiting for the %s", s->verb);
    PROGRESS_LINE(step, text);
    for (struct polling p = polling_start(seconds * 1000ull, SERVICE_LOOK_MS);
         runs && polling_next(&p);) {
        int rc = m->trial && m->trial->check_interruption ? m->trial->check_interruption(err) : 0;
        if (rc) return rc;
        if (is_ready(m, &why)) return 0;
        if (p.checks % 10 == 0) runs = service_runs(m, s);
        if (p.checks % 150 == 0) {
            progress_line_erase();
            fprintf(stderr, "  still waiting for the %s: %s\n", s->verb, why.text);
        }
    }
    progress_line_end(&step);
    show_log(m, s);
    if (m->trial && runs)
        return error_set(err, E_TIMEOUT, "the %s was not ready within --timeout (%u s): %.150s",
                         s->verb, seconds, why.text);
    if (m->trial) return error_set(err, E_IO, "the %s has exited", s->verb);
    if (!runs)
        return error_set(err, E_IO,
                         "the %s has exited. Fix the error in its log, and run this command again",
                         s->verb);
    return error_set(err, E_TIMEOUT,
                     "the %s is not ready after %u s, but is still trying: %.200s. Check that no "
                     "firewall blocks TCP ports %u, %d and %d, and run this command again",
                     s->verb, seconds, why.text, m->api_port, MACHINE_PEER_PORT, MACHINE_NODE_PORT);
}

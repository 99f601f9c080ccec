/* Starts and stops the process of the agent's private containerd. The process runs in its own session and is not
 * managed as a service, so that it outlives the agent. */
#include "node/cri/containerd_internal.h"

#include "base/clock.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    /* The health check's timeout is long, so that containerd is not restarted just because the machine is busy. */
    ANSWER_MS = 20000,
    /* Startup normally takes a tenth of a second, but the machine may be busy. */
    START_MS = 60000,
    END_MS = 10000,
    STEP_MS = 10,
    LOG_MAX = 8 * 1024 * 1024,
};

static void pause_ms(unsigned ms)
{
    nanosleep(&(struct timespec){ms / 1000, (long)(ms % 1000) * 1000000}, NULL);
}

pid_t containerd_pid(const struct containerd *c)
{
    struct buf buf_auto number = BUF_INIT, command = BUF_INIT;
    if (path_read(c->pid_file, &number, NULL) < 0 || !number.len) return 0;
    long pid = strtol(number.data, NULL, 10);
    if (pid <= 1) return 0;
    /* Check the command line, because the PID may have been reused by another process. */
    mem_auto char *file = mem_printf("/proc/%ld/cmdline", pid);
    if (path_read(file, &command, NULL) < 0 || !command.len) return 0;
    return memmem(command.data, command.len, c->config, strlen(c->config)) ? (pid_t)pid : 0;
}

/* Returns the value of a variable in `environment`, which is a sequence of NUL-terminated "NAME=value" entries. An
 * unset variable counts as empty. */
static struct str variable_in(struct str environment, const char *name)
{
    struct str entry, key;
    while (str_split(&environment, '\0', &entry))
        if (str_split(&entry, '=', &key) && str_is(key, name) && entry.n) return entry;
    return STR("");
}

/* The values are read from the running process instead of being saved, because a proxy's URL may contain a password
 * that must not be copied to another file. */
const char *containerd_stale_variable(const struct containerd *c)
{
    static const char *const names[] = {"HTTP_PROXY",    "HTTPS_PROXY", "NO_PROXY",
                                        "http_proxy",    "https_proxy", "no_proxy",
                                        "SSL_CERT_FILE", "SSL_CERT_DIR"};
    struct buf buf_auto environment = BUF_INIT;
    mem_auto char *file = mem_printf("/proc/%ld/environ", (long)containerd_pid(c));
    if (path_read(file, &environment, NULL) < 0 || !environment.len) return NULL;
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const char *own = getenv(names[i]);
        if (!str_is(variable_in(buf_str(&environment), names[i]), own ? own : "")) return names[i];
    }
    return NULL;
}

/* Go reads the machine's CAs only once in a process. The PID file was written when containerd started. */
const char *containerd_stale_trust(const struct containerd *c)
{
    const char *const paths[] = {getenv("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt",
                                 "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"};
    struct stat started, bundle;
    if (!containerd_pid(c) || stat(c->pid_file, &started) < 0) return NULL;
    for (size_t i = 0; i < COUNT_OF(paths); i++) {
        if (!paths[i] || stat(paths[i], &bundle) < 0) continue;
        /* A time in the future would cause a restart at every call. */
        bool is_newer = bundle.st_ctim.tv_sec != started.st_mtim.tv_sec
                            ? bundle.st_ctim.tv_sec > started.st_mtim.tv_sec
                            : bundle.st_ctim.tv_nsec > started.st_mtim.tv_nsec;
        return is_newer && bundle.st_ctim.tv_sec <= clock_wall_s() + 1 ? paths[i] : NULL;
    }
    return NULL;
}

bool containerd_is_responsive(const struct containerd *c)
{
    Cri__VersionRequest request = CRI__VERSION_REQUEST__INIT;
    struct cri_options options = {.timeout_ms = ANSWER_MS};
    return cri_call(c->cri, CRI_VERSION, &request, &options, NULL, NULL) == 0;
}

void containerd_terminate(const struct containerd *c)
{
    pid_t pid = containerd_pid(c);
    if (pid) kill(pid, SIGTERM);
    for (unsigned waited = 0; pid && waited < END_MS; waited += STEP_MS) {
        pause_ms(STEP_MS);
        pid = containerd_pid(c);
    }
    if (pid) kill(pid, SIGKILL);
    while (containerd_pid(c)) pause_ms(STEP_MS);
    (void)unlink(c->pid_file);
}

/* Copies the last line of containerd's log, which explains why it failed to start. */
static void log_last_line(const struct containerd *c, struct buf *out)
{
    struct buf buf_auto log = BUF_INIT;
    struct str rest, line;
    if (path_read(c->log, &log, NULL)) return;
    rest = buf_str(&log);
    while (rest.p && str_split(&rest, '\n', &line)) {
        if (!line.n) continue;
        buf_clear(out);
        buf_append(out, line.p, line.n < 250 ? line.n : 250);
    }
}

static int start_failed(const struct containerd *c, const char *what, struct error *err)
{
    struct buf buf_auto line = BUF_INIT;
    log_last_line(c, &line);
    return error_set(err, E_IO, "containerd %s%s%s", what, line.len ? ": " : "",
                     line.len ? line.data : "");
}

/* The log is copied and truncated rather than renamed. containerd keeps it open in append mode, and so continues at the
 * start of the file. */
void containerd_trim_log(const char *dir)
{
    mem_auto char *log = mem_printf("%s/containerd/containerd.log", dir);
    mem_auto char *old = mem_printf("%s.1", log);
    struct buf buf_auto text = BUF_INIT;
    struct stat st;
    if (stat(log, &st) < 0 || st.st_size < LOG_MAX || path_read(log, &text, NULL) < 0) return;
    if (path_write(old, buf_str(&text), 0600, NULL) == 0) (void)!truncate(log, 0);
}

static int process_run(const struct containerd *c, const char *program, struct error *err)
{
    static const char script[] = "exec </dev/null >>\"$2\" 2>&1\n"
                                 "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin\n"
                                 "echo $$ >\"$3\"\n"
                                 "exec \"$0\" --config \"$1\"\n";
    containerd_trim_log(c->node);
    return exec_run(
        EXEC("setsid", "--fork", "sh", "-c", script, program, c->config, c->log, c->pid_file), NULL,
        NULL, err);
}

int containerd_find_program(char **program, struct error *err)
{
    mem_auto char *tool = exec_find("ctr");
    *program = tool ? exec_find("containerd") : NULL;
    if (*program) return 0;
    return error_set(err, E_UNSUPPORTED,
                     "containerd is not installed (Debian: apt install containerd)");
}

int containerd_start(const struct containerd *c, struct error *err)
{
    mem_auto char *program = NULL;
    int rc = containerd_find_program(&program, err);
    if (rc == 0) rc = process_run(c, program, err);
    if (rc < 0) return rc;
    for (unsigned waited = 0; waited < START_MS; waited += STEP_MS) {
        if (containerd_is_responsive(c)) return 0;
        if (waited > 1000 && !containerd_pid(c))
            return start_failed(c, "exited during startup", err);
        pause_ms(STEP_MS);
    }
    return start_failed(c, "does not respond", err);
}

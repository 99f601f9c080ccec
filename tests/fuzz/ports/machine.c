#include "machine.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <dlfcn.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#define REAL(function) ((typeof(function) *)dlsym(RTLD_NEXT, #function))

enum { LOOPS_MAX = 8, ROUNDS_MAX = 100000, CLIENT_PORT = 50000 };

struct error machine_error;

void machine_fail(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    abort();
}

void machine_must(int rc)
{
    if (rc) machine_fail("the fuzzer cannot start: %s", machine_error.text);
}

/* --- Files --- */

static char *directory;

static void directory_remove(void)
{
    path_remove_tree(directory);
}

static const char *directory_get(void)
{
    if (directory) return directory;
    const char *parent = getenv("TMPDIR");
    directory = mem_printf("%s/logship-fuzz-XXXXXX", parent ? parent : "/tmp");
    if (!mkdtemp(directory)) machine_fail("%s: %s", directory, strerror(errno));
    (void)atexit(directory_remove);
    return directory;
}

const char *machine_path(const char *name)
{
    mem_auto char *path = mem_printf("%s/%s", directory_get(), name);
    return istr_of(path);
}

const char *machine_file(const char *name, struct str content)
{
    const char *path = machine_path(name);
    machine_must(files_replace(path, content.p, content.n, 0600, false, &machine_error));
    return path;
}

/* --- Time --- */

/* The clock begins far ahead of the kernel's, so that a thread that waits for a deadline never wakes. */
static _Atomic uint64_t now_ms = UINT64_C(1000000000000);

int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (clock == CLOCK_REALTIME) return (int)syscall(SYS_clock_gettime, clock, out);
    *out = (struct timespec){(time_t)(now_ms / 1000), (long)(now_ms % 1000 * 1000000)};
    return 0;
}

/* Time passes only between the turns of a loop. The watchdog would otherwise take each step for a stall. */
uint64_t uv_metrics_idle_time(uv_loop_t *loop)
{
    (void)loop;
    return uv_hrtime();
}

void machine_wait(unsigned ms)
{
    now_ms += ms;
    machine_settle();
}

/* --- Threads --- */

static uv_loop_t *loops[LOOPS_MAX];
static unsigned loop_count;

static void loops_add(uv_loop_t *loop)
{
    if (loop_count == LOOPS_MAX) machine_fail("there are too many event loops");
    loops[loop_count++] = loop;
}

uv_loop_t *machine_new_loop(void)
{
    uv_loop_t *loop = mem_new(uv_loop_t);
    uv_loop_init(loop);
    loops_add(loop);
    return loop;
}

struct thread {
    uv_thread_cb run;
    void *arg;
    uv_sem_t stopped;
};
static thread_local struct thread *own_thread;

static void thread_main(void *arg)
{
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, NULL); /* libFuzzer's alarm must reach its own thread. */
    own_thread = arg;
    own_thread->run(own_thread->arg);
    machine_fail("a thread ends before it runs its event loop");
}

int uv_thread_create(uv_thread_t *id, uv_thread_cb run, void *arg)
{
    struct thread *t = mem_copy(&(struct thread){.run = run, .arg = arg}, sizeof *t);
    uv_sem_init(&t->stopped, 0);
    if (REAL(uv_thread_create)(id, thread_main, t)) machine_fail("a thread cannot start");
    uv_sem_wait(&t->stopped);
    return 0;
}

int uv_run(uv_loop_t *loop, uv_run_mode mode)
{
    static typeof(uv_run) *real;
    if (!real) real = REAL(uv_run);
    if (mode == UV_RUN_NOWAIT) return real(loop, mode);
    loops_add(loop);
    uv_sem_post(&own_thread->stopped);
    for (;;) pause();
}

/* Signals stay with libFuzzer. */
int uv_signal_start(uv_signal_t *handle, uv_signal_cb callback, int number)
{
    (void)handle, (void)callback, (void)number;
    return 0;
}

static void job_free(uv_handle_t *timer)
{
    mem_free(timer);
}

static void job_run(uv_timer_t *timer)
{
    uv_work_t *job = timer->data;
    uv_close((uv_handle_t *)timer, job_free);
    job->work_cb(job);
    if (job->after_work_cb) job->after_work_cb(job, 0);
}

int uv_queue_work(uv_loop_t *loop, uv_work_t *job, uv_work_cb work, uv_after_work_cb done)
{
    uv_timer_t *timer = mem_new(uv_timer_t);
    job->loop = loop;
    job->work_cb = work;
    job->after_work_cb = done;
    uv_timer_init(loop, timer);
    timer->data = job;
    return uv_timer_start(timer, job_run, 0, 0);
}

/* Marks the loops that have an event or a timer that is due. */
static bool loops_find_due(bool due[LOOPS_MAX])
{
    struct pollfd events[LOOPS_MAX];
    bool any = false;
    for (unsigned i = 0; i < loop_count; i++)
        events[i] = (struct pollfd){.fd = uv_backend_fd(loops[i]), .events = POLLIN};
    bool is_interrupted = poll(events, loop_count, 0) < 0;
    for (unsigned i = 0; i < loop_count; i++) {
        uv_update_time(loops[i]);
        due[i] = is_interrupted || events[i].revents ||
                 (uv_loop_alive(loops[i]) && !uv_backend_timeout(loops[i]));
        any |= due[i];
    }
    return any;
}

/* A loop gets one more turn than it seems to need, because libuv tells the kernel of a new socket only in the next
 * turn, and because output is written at the beginning of a turn. */
void machine_settle(void)
{
    bool was_due[LOOPS_MAX] = {0}, any_was_due = false;
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        bool due[LOOPS_MAX] = {0};
        bool any = loops_find_due(due);
        if (!any && !any_was_due) return;
        for (unsigned i = 0; i < loop_count; i++)
            if (due[i] || was_due[i]) uv_run(loops[i], UV_RUN_NOWAIT);
        memcpy(was_due, due, sizeof due);
        any_was_due = any;
    }
    machine_fail("an event loop spins although no time passes");
}

/* --- The network --- */

/* The name is abstract, and the directory's random name makes it unique. */
static struct sockaddr_un port_name(unsigned port)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "%u%s", port,
             strrchr(directory_get(), '/'));
    return name;
}

static bool is_internet(int family)
{
    return family == AF_INET || family == AF_INET6;
}

int socket(int family, int type, int protocol)
{
    return (int)(is_internet(family) ? syscall(SYS_socket, AF_UNIX, type, 0)
                                     : syscall(SYS_socket, family, type, protocol));
}

static int call_with_address(long call, int fd, const struct sockaddr *address, socklen_t size)
{
    if (!is_internet(address->sa_family)) return (int)syscall(call, fd, address, size);
    /* Both families have the port in the same place. */
    const struct sockaddr_un name = port_name(ntohs(((struct sockaddr_in *)address)->sin_port));
    return (int)syscall(call, fd, &name, sizeof name);
}

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    return call_with_address(SYS_bind, fd, address.__sockaddr__, size);
}

int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size)
{
    return call_with_address(SYS_connect, fd, address.__sockaddr__, size);
}

static int call_for_address(long call, int fd, struct sockaddr *out, int *size)
{
    struct sockaddr_un name = {0};
    socklen_t n = sizeof name;
    if (syscall(call, fd, &name, &n)) return -errno;
    unsigned long port = strtoul(name.sun_path + 1, NULL, 10);
    *size = sizeof(struct sockaddr_in);
    return uv_ip4_addr("127.0.0.1", port ? (int)port : CLIENT_PORT, (struct sockaddr_in *)out);
}

int uv_tcp_getsockname(const uv_tcp_t *tcp, struct sockaddr *out, int *size)
{
    return call_for_address(SYS_getsockname, tcp->io_watcher.fd, out, size);
}

int uv_tcp_getpeername(const uv_tcp_t *tcp, struct sockaddr *out, int *size)
{
    return call_for_address(SYS_getpeername, tcp->io_watcher.fd, out, size);
}

int uv_getaddrinfo(uv_loop_t *loop, uv_getaddrinfo_t *request, uv_getaddrinfo_cb done,
                   const char *host, const char *port, const struct addrinfo *hints)
{
    (void)loop, (void)request, (void)done, (void)host, (void)port, (void)hints;
    return UV_EAI_NONAME;
}

int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                struct addrinfo **out)
{
    (void)host, (void)port, (void)hints, (void)out;
    return EAI_NONAME;
}

int machine_connect(unsigned port)
{
    const struct sockaddr_un name = port_name(port);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (syscall(SYS_connect, fd, &name, sizeof name))
        machine_fail("port %u: %s", port, strerror(errno));
    return fd;
}

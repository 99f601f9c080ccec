/* Replacements (linker option --wrap) for what the code takes from the system: time, random
 * numbers, threads and trace output. So no run can depend on the machine. */
#include "sim.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <time.h>

#include "base/trace.h"

int __wrap_clock_gettime(clockid_t id, struct timespec *out);
time_t __wrap_time(time_t *out);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
void __wrap_randombytes_buf(void *bytes, size_t n);
uint32_t __wrap_randombytes_uniform(uint32_t n);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *arg);
void __wrap_trace_line(enum trace_level level, const char *module, const char *format, ...);
void __wrap_trace_fatal(const char *module, const char *format, ...) __attribute__((noreturn));

int __wrap_clock_gettime(clockid_t id, struct timespec *out)
{
    (void)id;
    uint64_t us = sim_current ? sim_current->now_us + sim_current->synced_us : 0;
    *out = (struct timespec){.tv_sec = (time_t)(us / US), .tv_nsec = (long)(us % US) * 1000};
    return 0;
}

time_t __wrap_time(time_t *out)
{
    struct timespec now;
    __wrap_clock_gettime(CLOCK_REALTIME, &now);
    if (out) *out = now.tv_sec;
    return now.tv_sec;
}

/* Nothing else runs during an event, so waiting would change nothing. */
int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)time, (void)left;
    return 0;
}

/* Before the run begins (the seed of hash tables), the bytes are constant. */
void __wrap_randombytes_buf(void *bytes, size_t n)
{
    unsigned char *out = bytes;
    for (size_t i = 0; i < n; i++)
        out[i] = sim_current ? (unsigned char)(sim_random(sim_current) >> 32)
                             : (unsigned char)(i * 37 + 11);
}

uint32_t __wrap_randombytes_uniform(uint32_t n)
{
    return (uint32_t)random_below(sim_current, n);
}

/* How far a thread gets, such as the one that reads ahead of a replay, depends on the machine. Code
 * that gets no thread does the work itself. */
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *arg)
{
    (void)thread, (void)attributes, (void)run, (void)arg;
    return EAGAIN;
}

static void trace_to_log(const char *module, const char *format, va_list args)
{
    char text[600];
    vsnprintf(text, sizeof text, format, args);
    if (sim_current) sim_log(sim_current, "    [%s] %s", module, text);
}

void __wrap_trace_line(enum trace_level level, const char *module, const char *format, ...)
{
    if (level < TRACE_INFO) return;
    va_list args;
    va_start(args, format);
    trace_to_log(module, format, args);
    va_end(args);
}

void __wrap_trace_fatal(const char *module, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    trace_to_log(module, format, args);
    va_end(args);
    char text[600];
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (misuse_explains_exit(sim_current, text) ||
        member_operator_explains_exit(sim_current, text)) {
        sim_current->counts.designed_ends++;
        sim_exit_event(sim_current);
    }
    if (disk_explains_exit(sim_current, text)) sim_exit_event(sim_current);
    sim_fail(sim_current, "a master stops itself: [%s] %s", module, text);
}

/* --- memory --- */

#if !defined(__SANITIZE_ADDRESS__) && !defined(__clang__)
/* For each environment LMDB allocates a list of 2 MiB with calloc, of which it uses the beginning
 * and sets what it reads. Clearing all of it took a third of the simulation's time. */
void *__libc_calloc(size_t n, size_t size);
void *calloc(size_t n, size_t size)
{
    enum { LMDB_LIST = 1 << 17, LMDB_ITEM = 16, HEAD = 4096 };
    if (n != LMDB_LIST || size != LMDB_ITEM) return __libc_calloc(n, size);
    void *list = malloc(n * size);
    return list ? memset(list, 0, HEAD) : NULL;
}
#endif

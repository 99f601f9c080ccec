#include "base/progress_line.h"

#include "base/clock.h"

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PROGRESS_DELAY_MS = 1000, PROGRESS_REDRAW_MS = 250, PROGRESS_COLUMNS = 80 };
#define PROGRESS_ERASE "\r\x1b[K"

static struct {
    atomic_bool has_owner, is_forked;
    atomic_uint pauses;
    pthread_t thread;
    pthread_mutex_t lock; /* It protects the fields below. */
    pthread_cond_t ended;
    const char *text, *unit;
    uint64_t done, total, began_ms, due_ms;
    bool is_drawn;
} progress = {.lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};
static thread_local bool owns_progress;

/* The thread takes no lock of stdio or of the allocator, which a forked child could inherit. */
static bool progress_line_write(const char *text)
{
    return tcgetpgrp(STDERR_FILENO) == getpgrp() && write(STDERR_FILENO, text, strlen(text)) > 0;
}

static void progress_line_draw(void)
{
    char total[32] = "", count[96] = "", line[256];
    struct winsize size = {0};
    if (progress.total) snprintf(total, sizeof total, " of %" PRIu64, progress.total);
    if (progress.unit)
        snprintf(count, sizeof count, " (%.32s %" PRIu64 "%s)", progress.unit, progress.done,
                 total);
    snprintf(line, sizeof line, PROGRESS_ERASE "%.100s%s... %" PRIu64 " s", progress.text, count,
             (clock_now_ms() - progress.began_ms) / 1000);
    /* A line that wraps could not be erased. */
    if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) || !size.ws_col) size.ws_col = PROGRESS_COLUMNS;
    size_t end = strlen(PROGRESS_ERASE) + size.ws_col - 1;
    if (end < sizeof line) line[end] = '\0';
    progress.is_drawn = progress_line_write(line);
}

static void *progress_line_run(void *unused)
{
    pthread_mutex_lock(&progress.lock);
    while (progress.text) {
        if (!progress.pauses && clock_now_ms() >= progress.due_ms) progress_line_draw();
        const struct timespec next = clock_deadline(PROGRESS_REDRAW_MS);
        pthread_cond_clockwait(&progress.ended, &progress.lock, CLOCK_MONOTONIC, &next);
    }
    pthread_mutex_unlock(&progress.lock);
    return unused;
}

/* A child has no drawing thread, and must not touch the lock, which that thread may have held. */
static void progress_line_on_fork(void)
{
    progress.is_forked = true;
    owns_progress = false;
}

static bool progress_line_is_wanted(void)
{
    struct stat out;
    if (progress.is_forked || !isatty(STDERR_FILENO) || fstat(STDOUT_FILENO, &out)) return false;
    const char *terminal = getenv("TERM");
    return terminal && strcmp(terminal, "dumb") != 0 && !S_ISFIFO(out.st_mode) &&
           !S_ISSOCK(out.st_mode);
}

/* The thread blocks all signals, so that they still reach the threads that expect them. */
static bool progress_line_start(void)
{
    static bool handles_forks;
    sigset_t all, before;
    if (!handles_forks) handles_forks = !pthread_atfork(NULL, NULL, progress_line_on_fork);
    progress.began_ms = clock_now_ms();
    progress.due_ms = progress.began_ms + PROGRESS_DELAY_MS;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool runs = handles_forks && !pthread_create(&progress.thread, NULL, progress_line_run, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return runs;
}

struct progress_step progress_line_begin(const char *text)
{
    struct progress_step step = {0};
    if (!text) return step;
    if (!owns_progress &&
        (!progress_line_is_wanted() || atomic_exchange(&progress.has_owner, true)))
        return step;
    pthread_mutex_lock(&progress.lock);
    if (!owns_progress) owns_progress = progress_line_start();
    step = (struct progress_step){.is_active = owns_progress, .outer_text = progress.text};
    progress.text = owns_progress ? text : NULL;
    progress.unit = NULL;
    pthread_mutex_unlock(&progress.lock);
    progress.has_owner = owns_progress;
    return step;
}

void progress_line_end(struct progress_step *step)
{
    if (!step->is_active || !owns_progress) return;
    step->is_active = false;
    pthread_mutex_lock(&progress.lock);
    progress.text = step->outer_text;
    progress.unit = NULL;
    pthread_mutex_unlock(&progress.lock);
    if (step->outer_text) return;
    pthread_cond_signal(&progress.ended);
    pthread_join(progress.thread, NULL);
    progress_line_erase();
    progress.has_owner = owns_progress = false;
}

void progress_line_count(const char *unit, uint64_t done, uint64_t total)
{
    if (!owns_progress) return;
    pthread_mutex_lock(&progress.lock);
    progress.unit = unit;
    progress.done = done;
    progress.total = total;
    pthread_mutex_unlock(&progress.lock);
}

void progress_line_erase(void)
{
    if (!progress.has_owner || progress.is_forked) return;
    pthread_mutex_lock(&progress.lock);
    if (progress.is_drawn) progress_line_write(PROGRESS_ERASE);
    progress.is_drawn = false;
    progress.due_ms = clock_now_ms() + PROGRESS_DELAY_MS;
    pthread_mutex_unlock(&progress.lock);
}

void progress_line_pause(void)
{
    progress.pauses++;
    progress_line_erase();
}

void progress_line_resume(void)
{
    progress.pauses--;
}

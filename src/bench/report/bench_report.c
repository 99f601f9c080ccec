/* Collects the runs of a report and writes its file. */
#include "bench/report/bench_report.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "bench/report/pod_timeline.h"
#include "bench/report/report_page.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

struct bench_report {
    char *path;
    struct buf command, setup;
    struct record_list runs;
};

/* Opens the file as the final write will, but keeps its contents, because the run may still fail. */
static int report_check_writable(const char *path, struct error *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd >= 0)
        unlink(path);
    else
        fd = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK | (files_exists(path) ? 0 : O_CREAT),
                  0666);
    if (fd < 0) {
        int rc = files_errno(err, "write", path);
        return error_wrap(err, rc, "--report needs a writable file in an existing directory");
    }
    close(fd);
    return 0;
}

int bench_report_open(const char *path, const char *command, struct bench_report **out,
                      struct error *err)
{
    *out = NULL;
    int rc = path ? report_check_writable(path, err) : 0;
    if (rc || !path) return rc;
    struct bench_report *report = *out = mem_new(struct bench_report);
    report->path = mem_strdup(path);
    buf_puts(&report->command, command);
    return 0;
}

void bench_report_add(struct bench_report *report, const char *name, const char *side,
                      struct record_field figures, const struct record_list *series)
{
    buf_auto struct buf shown_name = BUF_INIT, shown_side = BUF_INIT;
    if (!report) return;
    printable_put(str_of(name), &shown_name);
    printable_put(str_of(side), &shown_side);
    figures.name = "figures";
    record_list_add(&report->runs,
                    RECORD(FIELD_TEXT("name", &shown_name), FIELD_TEXT("side", &shown_side),
                           figures, FIELD_MAP("series", FIELD_PAIRS(series))));
}

void bench_report_describe(struct bench_report *report, struct mp setup)
{
    if (report) mp_put(&report->setup, setup);
}

/* Writes in place instead of renaming, so that the path may be a symbolic link or a device. */
static int report_write(struct bench_report *report, struct error *err)
{
    buf_auto struct buf page = BUF_INIT;
    report_page(buf_str(&report->command), mp_read_buf(&report->setup),
                record_list_end(&report->runs), &page);
    FILE *file = fopen(report->path, "we");
    if (!file) return files_errno(err, "write", report->path);
    bool written = fwrite(page.data, 1, page.len, file) == page.len;
    return fclose(file) || !written ? files_errno(err, "write", report->path) : 0;
}

int bench_report_close(struct bench_report *report, struct error *err)
{
    if (!report) return 0;
    int rc = report->runs.count ? report_write(report, err) : 0;
    record_list_free(&report->runs);
    buf_free(&report->command);
    buf_free(&report->setup);
    mem_free(report->path);
    mem_free(report);
    return rc;
}

/* --- recorders --- */

/* Records one run and shows its progress. A separate thread prints the progress, so that it continues while the
 * benchmark is blocked or no pod changes. */

enum { PROGRESS_TERMINAL_AFTER_MS = 2000, PROGRESS_TERMINAL_MS = 500, PROGRESS_PLAIN_MS = 5000 };

struct bench_recorder {
    struct bench_report *report;
    char *name, *side;
    struct buf shown_name;
    uint64_t pods, start_us;
    atomic_uint_least64_t created, bound;
    struct pod_timeline *timeline; /* NULL if there is no report. */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool has_thread, finished;
};

static double recorder_elapsed_s(const struct bench_recorder *r)
{
    return (double)(clock_now_us() - r->start_us) / 1e6;
}

static void progress_print(const struct bench_recorder *r, uint64_t bound, double per_s,
                           bool terminal)
{
    buf_auto struct buf line = BUF_INIT;
    buf_printf(&line, "  %.0f s: %" PRIu64 " created, %" PRIu64, recorder_elapsed_s(r),
               (uint64_t)r->created, bound);
    if (r->pods) buf_printf(&line, " of %" PRIu64, r->pods);
    buf_printf(&line, " bound, now %.0f/s (%.*s)", per_s, STR_ARGS(buf_str(&r->shown_name)));
    if (!terminal) {
        fprintf(stderr, "%s\n", line.data);
        return;
    }
    /* A line that wraps could not be overwritten. The cursor returns to the first column, so that any other message
     * replaces the line. */
    struct winsize size = {0};
    int columns = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) || !size.ws_col ? 80 : size.ws_col;
    fprintf(stderr, "%.*s\x1b[K\r", columns - 1, line.data);
}

static void *progress_run(void *arg)
{
    struct bench_recorder *r = arg;
    const char *term = getenv("TERM");
    bool terminal = isatty(STDERR_FILENO) && !(term && strcmp(term, "dumb") == 0), shown = false;
    uint64_t last_bound = 0;
    double last_s = 0;
    pthread_mutex_lock(&r->lock);
    while (!r->finished) {
        struct timespec until = clock_deadline(!terminal ? PROGRESS_PLAIN_MS
                                               : shown   ? PROGRESS_TERMINAL_MS
                                                         : PROGRESS_TERMINAL_AFTER_MS);
        if (!pthread_cond_clockwait(&r->wake, &r->lock, CLOCK_MONOTONIC, &until)) continue;
        uint64_t bound = r->bound;
        double now_s = recorder_elapsed_s(r);
        progress_print(r, bound, (double)(bound - last_bound) / (now_s - last_s), terminal);
        last_bound = bound;
        last_s = now_s;
        shown = true;
    }
    pthread_mutex_unlock(&r->lock);
    if (terminal && shown) fputs("\x1b[K", stderr);
    return NULL;
}

struct bench_recorder *bench_recorder_start(struct bench_report *report, const char *name,
                                            const char *side, uint64_t pods)
{
    struct bench_recorder *r = mem_new(struct bench_recorder);
    r->report = report;
    r->pods = pods;
    r->name = mem_strdup(name);
    r->side = mem_strdup(str_not_null(side));
    printable_put(str_of(name), &r->shown_name);
    if (report) r->timeline = mem_new(struct pod_timeline);
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->wake, NULL);
    r->start_us = clock_now_us();
    r->has_thread = pthread_create(&r->thread, NULL, progress_run, r) == 0;
    return r;
}

void bench_recorder_created(struct bench_recorder *r)
{
    r->created++;
    if (r->timeline) pod_timeline_created(r->timeline, recorder_elapsed_s(r));
}

void bench_recorder_bound(struct bench_recorder *r, double waited_s)
{
    r->bound++;
    if (r->timeline) pod_timeline_bound(r->timeline, recorder_elapsed_s(r), waited_s);
}

void bench_recorder_add_series(struct bench_recorder *r, struct record_list *series)
{
    if (r->timeline) pod_timeline_series(r->timeline, series);
}

void bench_recorder_finish(struct bench_recorder *r, struct record_field figures)
{
    pthread_mutex_lock(&r->lock);
    r->finished = true;
    pthread_cond_signal(&r->wake);
    pthread_mutex_unlock(&r->lock);
    if (r->has_thread) pthread_join(r->thread, NULL);
    if (figures.type != RECORD_ABSENT) {
        record_list_auto struct record_list series = {0};
        bench_recorder_add_series(r, &series);
        bench_report_add(r->report, r->name, r->side, figures, &series);
    }
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->lock);
    buf_free(&r->shown_name);
    mem_free(r->name);
    mem_free(r->side);
    mem_free(r->timeline);
    mem_free(r);
}

/* Collects the runs of a report and writes its file. */
#include "bench/report/bench_report.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "bench/report/report_page.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct bench_report {
    char *path;
    struct buf command;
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

void bench_report_add(struct bench_report *report, struct record_field run)
{
    if (report) record_list_add(&report->runs, run);
}

/* Writes in place instead of renaming, so that the path may be a symbolic link or a device. */
static int report_write(struct bench_report *report, struct error *err)
{
    buf_auto struct buf page = BUF_INIT;
    report_page(buf_str(&report->command), record_list_end(&report->runs), &page);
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
    mem_free(report->path);
    mem_free(report);
    return rc;
}

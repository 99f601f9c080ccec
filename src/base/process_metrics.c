#include "base/process_metrics.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/metric_text.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

/* The numbers of the fields in /proc/self/stat, as proc(5) counts them. */
enum {
    PROCESS_STATE = 3,
    PROCESS_USER = 14,
    PROCESS_SYSTEM = 15,
    PROCESS_START = 22,
    PROCESS_VIRTUAL = 23,
    PROCESS_RESIDENT = 24,
    PROCESS_FIELDS
};

static bool process_read_stat(uint64_t fields[PROCESS_FIELDS])
{
    buf_auto struct buf text = BUF_INIT;
    if (files_read_all("/proc/self/stat", &text, NULL) < 0) return false;
    const char *name_end = strrchr(text.data, ')'); /* The name may contain any character. */
    if (!name_end || !name_end[1]) return false;
    struct str rest = str_of(name_end + 2), word;
    for (int at = PROCESS_STATE; at < PROCESS_FIELDS && str_split(&rest, ' ', &word); at++)
        if (!str_to_u64(word, &fields[at])) fields[at] = 0; /* Some unused fields are signed. */
    return true;
}

void process_metrics_put_start(struct buf *out)
{
    uint64_t fields[PROCESS_FIELDS] = {0};
    if (!process_read_stat(fields)) return;
    /* Whole seconds keep the value the same in every scrape, so that it changes only with a restart. */
    int64_t booted_s = (clock_wall_us() - clock_read_us(CLOCK_BOOTTIME)) / 1000000;
    metric_put(out, "process_start_time_seconds", "gauge", "When the process started (Unix time).",
               (double)booted_s + (double)fields[PROCESS_START] / (double)sysconf(_SC_CLK_TCK));
}

static void process_put_descriptors(struct buf *out)
{
    struct rlimit limit;
    DIR *list = opendir("/proc/self/fd");
    unsigned count = 0;
    if (!list) return;
    for (const struct dirent *entry; (entry = readdir(list));) count += entry->d_name[0] != '.';
    closedir(list);
    metric_put(out, "process_open_fds", "gauge", "Open file descriptors.", count);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        metric_put(out, "process_max_fds", "gauge", "Limit of open file descriptors.",
                   (double)limit.rlim_cur);
}

void process_metrics_put_usage(struct buf *out)
{
    uint64_t fields[PROCESS_FIELDS] = {0};
    if (!process_read_stat(fields)) return;
    metric_put(out, "process_cpu_seconds_total", "counter", "User and system time spent.",
               (double)(fields[PROCESS_USER] + fields[PROCESS_SYSTEM]) /
                   (double)sysconf(_SC_CLK_TCK));
    metric_put(out, "process_resident_memory_bytes", "gauge", "Resident memory.",
               (double)fields[PROCESS_RESIDENT] * (double)sysconf(_SC_PAGESIZE));
    metric_put(out, "process_virtual_memory_bytes", "gauge", "Virtual memory.",
               (double)fields[PROCESS_VIRTUAL]);
    process_put_descriptors(out);
}

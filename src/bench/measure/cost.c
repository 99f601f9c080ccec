#include "bench/measure/cost.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/str.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* Returns the number that follows `field` in a file of a process or thread, or NAN. */
static double process_number(pid_t pid, const char *file, const char *field)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *path = mem_printf("/proc/%d/%s", (int)pid, file);
    if (files_read_all(path, &text, NULL)) return NAN;
    const char *at = strstr(str_not_null(text.data), field);
    return at ? strtod(at + strlen(field), NULL) : NAN;
}

static double status_mb(pid_t pid, const char *field)
{
    double kb = process_number(pid, "status", field);
    return isnan(kb) ? 0 : kb / 1024;
}

double process_rss_mb(pid_t pid)
{
    return status_mb(pid, "VmRSS:");
}

double process_peak_mb(pid_t pid)
{
    return status_mb(pid, "VmHWM:");
}

void process_peak_reset(pid_t pid)
{
    mem_auto char *path = mem_printf("/proc/%d/clear_refs", (int)pid);
    FILE *f = fopen(path, "w");
    if (!f) return;
    fputs("5", f);
    fclose(f);
}

double process_written_kb(pid_t pid)
{
    /* A server writes files when it starts, so 0 means that its file system keeps no count, like tmpfs. */
    double bytes = process_number(pid, "io", "\nwrite_bytes:");
    return bytes > 0 ? bytes / 1024 : NAN;
}

double device_written_kb(const char *path)
{
    enum { SECTORS_COLUMN = 7, SECTORS_PER_KB = 2 };
    buf_auto struct buf text = BUF_INIT;
    struct stat st;
    if (stat(path, &st)) return NAN;
    mem_auto char *file =
        mem_printf("/sys/dev/block/%u:%u/stat", major(st.st_dev), minor(st.st_dev));
    int fd = files_exists(file) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    bool is_synced = fd >= 0 && !syncfs(fd);
    if (fd >= 0) close(fd);
    if (!is_synced || files_read_all(file, &text, NULL) || !text.len) return NAN;
    double sectors = 0;
    char *at = text.data;
    for (int i = 0; i < SECTORS_COLUMN; i++) sectors = strtod(at, &at);
    return sectors > 0 ? sectors / SECTORS_PER_KB : NAN;
}

double process_cpu_s(pid_t pid)
{
    /* Unlike /proc/PID/stat, this clock is not rounded to hundredths of a second. */
    clockid_t clock;
    return pid && !clock_getcpuclockid(pid, &clock) ? (double)clock_read_us(clock) / 1e6 : 0;
}

/* Returns the text after the name in a `stat` file, which begins with the state, or NULL. */
static const char *stat_read(pid_t pid, pid_t thread, struct buf *text)
{
    mem_auto char *path = mem_printf("/proc/%d/task/%d/stat", (int)pid, (int)thread);
    const char *name_end =
        files_read_all(path, text, NULL) || !text->len ? NULL : strrchr(text->data, ')');
    return name_end && name_end[1] ? name_end + 2 : NULL;
}

static double stat_children_cpu_s(const char *fields)
{
    enum { CHILDREN_USER_FIELD = 13 };
    char *at = (char *)fields + 1;
    double ticks = 0;
    for (int i = 1; i <= CHILDREN_USER_FIELD + 1; i++) {
        const double value = strtod(at, &at);
        if (i >= CHILDREN_USER_FIELD) ticks += value;
    }
    return ticks / (double)sysconf(_SC_CLK_TCK);
}

static void process_add_tree(pid_t pid, struct process_usage *total)
{
    mem_auto char *path = mem_printf("/proc/%d/task", (int)pid);
    DIR *threads = opendir(path);
    total->cpu_s += process_cpu_s(pid);
    total->peak_mb += process_peak_mb(pid);
    for (const struct dirent *entry; threads && (entry = readdir(threads));) {
        buf_auto struct buf text = BUF_INIT, children = BUF_INIT;
        const pid_t thread = (pid_t)atoi(entry->d_name);
        const char *fields = thread ? stat_read(pid, thread, &text) : NULL;
        if (!fields) continue;
        total->is_runnable |= *fields == 'R' || *fields == 'D';
        if (thread == pid) total->cpu_s += stat_children_cpu_s(fields);
        mem_auto char *list = mem_printf("%s/%d/children", path, (int)thread);
        uint64_t child;
        if (files_read_all(list, &children, NULL)) continue;
        for (struct str rest = buf_str(&children), word; str_split(&rest, ' ', &word);)
            if (str_to_u64(word, &child)) process_add_tree((pid_t)child, total);
    }
    if (threads) closedir(threads);
}

struct process_usage process_tree_usage(pid_t pid)
{
    struct process_usage total = {0};
    process_add_tree(pid, &total);
    return total;
}

static bool add_named(struct control_plane *p, struct str name)
{
    size_t before = p->count;
    DIR *all = opendir("/proc");
    struct dirent *entry;
    while (all && (entry = readdir(all)) && p->count < CONTROL_PLANE_MAX) {
        buf_auto struct buf line = BUF_INIT;
        mem_auto char *path = mem_printf("/proc/%s/cmdline", entry->d_name);
        if (entry->d_name[0] < '1' || entry->d_name[0] > '9') continue;
        if (files_read_all(path, &line, NULL) || !line.len) continue;
        /* The arguments are separated by NUL bytes, so this searches only the first. */
        const char *slash = strrchr(line.data, '/');
        if (str_is(name, slash ? slash + 1 : line.data))
            p->pids[p->count++] = (pid_t)atoi(entry->d_name);
    }
    if (all) closedir(all);
    return p->count > before;
}

bool control_plane_add_named(struct control_plane *p, const char *names)
{
    struct str rest = str_of(names), name;
    bool found = true;
    while (rest.p && str_split(&rest, ',', &name)) found &= add_named(p, name);
    return found;
}

double control_plane_cpu_s(const struct control_plane *p)
{
    double total = 0;
    for (size_t i = 0; i < p->count; i++) total += process_cpu_s(p->pids[i]);
    return total;
}

struct thread_sleeps {
    pid_t id;
    double count;
};

/* Linux counts for each thread how often it went to sleep, and forgets that when the thread ends. */
static double process_wakeups(pid_t pid, struct map *threads)
{
    mem_auto char *path = mem_printf("/proc/%d/task", (int)pid);
    DIR *all = opendir(path);
    double total = 0;
    bool is_known = false;
    for (const struct dirent *entry; all && (entry = readdir(all));) {
        pid_t id = (pid_t)atoi(entry->d_name);
        double count = id ? process_number(id, "status", "\nvoluntary_ctxt_switches:") : NAN;
        if (isnan(count)) continue;
        struct thread_sleeps *t = map_get(threads, &id, sizeof id);
        if (!t) {
            t = mem_new(struct thread_sleeps);
            t->id = id;
            map_put(threads, &t->id, sizeof t->id, t);
        }
        total += count - t->count;
        t->count = count;
        is_known |= count > 0;
    }
    if (all) closedir(all);
    return is_known ? total : NAN;
}

double control_plane_wakeups(const struct control_plane *p, struct map *threads)
{
    double total = 0;
    for (size_t i = 0; i < p->count; i++) total += process_wakeups(p->pids[i], threads);
    return total;
}

void control_plane_threads_free(struct map *threads)
{
    struct thread_sleeps *t;
    for (size_t i = 0; (t = map_next(threads, &i));) mem_free(t);
    map_free(threads);
}

struct cost control_plane_cost(const struct control_plane *p)
{
    struct cost c = {0};
    for (size_t i = 0; i < p->count; i++) {
        *(i ? &c.other_cpu_s : &c.first_cpu_s) += process_cpu_s(p->pids[i]);
        *(i ? &c.other_mb : &c.first_mb) += process_rss_mb(p->pids[i]);
    }
    return c;
}

struct pod_cost cost_for_each(const struct cost *from, const struct cost *to, uint64_t pods)
{
    double n = (double)pods;
    return (struct pod_cost){.leader_rss_mb = to->first_mb,
                             .leader_cpu_us = (to->first_cpu_s - from->first_cpu_s) * 1e6 / n,
                             .others_cpu_us = (to->other_cpu_s - from->other_cpu_s) * 1e6 / n,
                             .leader_kb = (to->first_mb - from->first_mb) * 1024 / n,
                             .others_kb = (to->other_mb - from->other_mb) * 1024 / n};
}

void bench_print(struct record_field results)
{
    buf_auto struct buf json = BUF_INIT;
    record_write_json(&json, results);
    puts(json.data);
}

void pod_cost_show(const struct pod_cost *c)
{
    if (!c->leader_rss_mb) return;
    printf("%-28s %.1f MB\n", "leader, resident", c->leader_rss_mb);
    printf("%-28s leader %.0f us, others together %.0f us\n", "CPU time per pod", c->leader_cpu_us,
           c->others_cpu_us);
    printf("%-28s leader %.1f KB, others together %.1f KB\n", "memory per pod", c->leader_kb,
           c->others_kb);
}

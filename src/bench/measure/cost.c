#include "bench/measure/cost.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/str.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static double status_mb(pid_t pid, const char *field)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *path = mem_printf("/proc/%d/status", (int)pid);
    if (files_read_all(path, &text, NULL)) return 0;
    const char *at = strstr(text.data, field);
    return at ? strtod(at + strlen(field), NULL) / 1024 : 0;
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

double process_cpu_s(pid_t pid)
{
    /* Unlike /proc/PID/stat, this clock is not rounded to hundredths of a second. */
    clockid_t clock;
    return pid && !clock_getcpuclockid(pid, &clock) ? (double)clock_read_us(clock) / 1e6 : 0;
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

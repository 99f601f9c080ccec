#include "node/stats/figures.h"

#include "base/mem.h"
#include "node/host/paths.h"

/* The kernel reports ticks as hundredths of a second, whatever its own frequency is. */
enum { US_NS = 1000, TICK_NS = 10 * 1000 * 1000, KIB = 1024 };
/* The columns of /proc/stat in which the CPUs were busy. */
enum { COLUMN_USER, COLUMN_NICE, COLUMN_SYSTEM, COLUMN_IRQ = 5, COLUMN_SOFT_IRQ, COLUMN_STEAL };

/* A number in a file, which kernel_number finds. A figure with several sources is their sum. The sources in one file
 * are adjacent, so that it is read once. */
struct figure_source {
    const char *file, *key;
    enum figure figure;
    unsigned column;
    int unit; /* The factor for the number, or 0 for 1. */
};

static const struct figure_source sources_v1[] = {
    {.figure = FIGURE_CPU_NS, .file = "cpuacct.usage"},
    {.figure = FIGURE_USER_NS, .file = "cpuacct.stat", .key = "user", .unit = TICK_NS},
    {.figure = FIGURE_SYSTEM_NS, .file = "cpuacct.stat", .key = "system", .unit = TICK_NS},
    {.figure = FIGURE_PERIODS, .file = "cpu.stat", .key = "nr_periods"},
    {.figure = FIGURE_THROTTLED_PERIODS, .file = "cpu.stat", .key = "nr_throttled"},
    {.figure = FIGURE_THROTTLED_NS, .file = "cpu.stat", .key = "throttled_time"},
    {.figure = FIGURE_QUOTA_US, .file = "cpu.cfs_quota_us"},
    {.figure = FIGURE_PERIOD_US, .file = "cpu.cfs_period_us"},
    {.figure = FIGURE_SHARES, .file = "cpu.shares"},
    {.figure = FIGURE_MEMORY, .file = "memory.usage_in_bytes"},
    {.figure = FIGURE_INACTIVE_FILE, .file = "memory.stat", .key = "total_inactive_file"},
    {.figure = FIGURE_ACTIVE_FILE, .file = "memory.stat", .key = "total_active_file"},
    {.figure = FIGURE_RSS, .file = "memory.stat", .key = "total_rss"},
    {.figure = FIGURE_CACHE, .file = "memory.stat", .key = "total_cache"},
    {.figure = FIGURE_MAPPED_FILE, .file = "memory.stat", .key = "total_mapped_file"},
    {.figure = FIGURE_SWAP, .file = "memory.stat", .key = "total_swap"},
    {.figure = FIGURE_PAGE_FAULTS, .file = "memory.stat", .key = "total_pgfault"},
    {.figure = FIGURE_MAJOR_FAULTS, .file = "memory.stat", .key = "total_pgmajfault"},
    {.figure = FIGURE_KERNEL_MEMORY, .file = "memory.kmem.usage_in_bytes"},
    {.figure = FIGURE_MEMORY_PEAK, .file = "memory.max_usage_in_bytes"},
    {.figure = FIGURE_LIMIT_HITS, .file = "memory.failcnt"},
    {.figure = FIGURE_OOM_KILLS, .file = "memory.oom_control", .key = "oom_kill"},
    {.figure = FIGURE_MEMORY_LIMIT, .file = "memory.limit_in_bytes"},
    {.figure = FIGURE_SWAP_SETTING, .file = "memory.memsw.limit_in_bytes"},
    {.figure = FIGURE_RESERVATION, .file = "memory.soft_limit_in_bytes"},
    {.figure = FIGURE_THREADS, .file = "pids.current"},
    {.figure = FIGURE_THREADS_LIMIT, .file = "pids.max"},
    {0},
};

static const struct figure_source sources_v2[] = {
    {.figure = FIGURE_CPU_NS, .file = "cpu.stat", .key = "usage_usec", .unit = US_NS},
    {.figure = FIGURE_USER_NS, .file = "cpu.stat", .key = "user_usec", .unit = US_NS},
    {.figure = FIGURE_SYSTEM_NS, .file = "cpu.stat", .key = "system_usec", .unit = US_NS},
    {.figure = FIGURE_PERIODS, .file = "cpu.stat", .key = "nr_periods"},
    {.figure = FIGURE_THROTTLED_PERIODS, .file = "cpu.stat", .key = "nr_throttled"},
    {.figure = FIGURE_THROTTLED_NS, .file = "cpu.stat", .key = "throttled_usec", .unit = US_NS},
    {.figure = FIGURE_QUOTA_US, .file = "cpu.max"},
    {.figure = FIGURE_PERIOD_US, .file = "cpu.max", .column = 1},
    {.figure = FIGURE_SHARES, .file = "cpu.weight"},
    {.figure = FIGURE_MEMORY, .file = "memory.current"},
    {.figure = FIGURE_INACTIVE_FILE, .file = "memory.stat", .key = "inactive_file"},
    {.figure = FIGURE_ACTIVE_FILE, .file = "memory.stat", .key = "active_file"},
    {.figure = FIGURE_RSS, .file = "memory.stat", .key = "anon"},
    {.figure = FIGURE_CACHE, .file = "memory.stat", .key = "file"},
    {.figure = FIGURE_MAPPED_FILE, .file = "memory.stat", .key = "file_mapped"},
    {.figure = FIGURE_KERNEL_MEMORY, .file = "memory.stat", .key = "kernel"},
    {.figure = FIGURE_PAGE_FAULTS, .file = "memory.stat", .key = "pgfault"},
    {.figure = FIGURE_MAJOR_FAULTS, .file = "memory.stat", .key = "pgmajfault"},
    {.figure = FIGURE_SWAP, .file = "memory.swap.current"},
    {.figure = FIGURE_MEMORY_PEAK, .file = "memory.peak"},
    {.figure = FIGURE_LIMIT_HITS, .file = "memory.events", .key = "max"},
    {.figure = FIGURE_OOM_KILLS, .file = "memory.events", .key = "oom_kill"},
    {.figure = FIGURE_MEMORY_LIMIT, .file = "memory.max"},
    {.figure = FIGURE_SWAP_SETTING, .file = "memory.swap.max"},
    {.figure = FIGURE_RESERVATION, .file = "memory.min"},
    {.figure = FIGURE_THREADS, .file = "pids.current"},
    {.figure = FIGURE_THREADS_LIMIT, .file = "pids.max"},
    {0},
};

static const struct figure_source sources_machine[] = {
    {.figure = FIGURE_CPU_NS, .file = "stat", .key = "cpu", .column = COLUMN_USER, .unit = TICK_NS},
    {.figure = FIGURE_CPU_NS, .file = "stat", .key = "cpu", .column = COLUMN_NICE, .unit = TICK_NS},
    {.figure = FIGURE_CPU_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_SYSTEM,
     .unit = TICK_NS},
    {.figure = FIGURE_CPU_NS, .file = "stat", .key = "cpu", .column = COLUMN_IRQ, .unit = TICK_NS},
    {.figure = FIGURE_CPU_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_SOFT_IRQ,
     .unit = TICK_NS},
    {.figure = FIGURE_CPU_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_STEAL,
     .unit = TICK_NS},
    {.figure = FIGURE_USER_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_USER,
     .unit = TICK_NS},
    {.figure = FIGURE_USER_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_NICE,
     .unit = TICK_NS},
    {.figure = FIGURE_SYSTEM_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_SYSTEM,
     .unit = TICK_NS},
    {.figure = FIGURE_SYSTEM_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_IRQ,
     .unit = TICK_NS},
    {.figure = FIGURE_SYSTEM_NS,
     .file = "stat",
     .key = "cpu",
     .column = COLUMN_SOFT_IRQ,
     .unit = TICK_NS},
    {.figure = FIGURE_MEMORY, .file = "meminfo", .key = "MemTotal:", .unit = KIB},
    {.figure = FIGURE_MEMORY, .file = "meminfo", .key = "MemFree:", .unit = -KIB},
    {.figure = FIGURE_MEMORY_LIMIT, .file = "meminfo", .key = "MemTotal:", .unit = KIB},
    {.figure = FIGURE_INACTIVE_FILE, .file = "meminfo", .key = "Inactive(file):", .unit = KIB},
    {.figure = FIGURE_ACTIVE_FILE, .file = "meminfo", .key = "Active(file):", .unit = KIB},
    {.figure = FIGURE_RSS, .file = "meminfo", .key = "AnonPages:", .unit = KIB},
    {.figure = FIGURE_CACHE, .file = "meminfo", .key = "Cached:", .unit = KIB},
    {.figure = FIGURE_CACHE, .file = "meminfo", .key = "Buffers:", .unit = KIB},
    {.figure = FIGURE_MAPPED_FILE, .file = "meminfo", .key = "Mapped:", .unit = KIB},
    {.figure = FIGURE_SWAP, .file = "meminfo", .key = "SwapTotal:", .unit = KIB},
    {.figure = FIGURE_SWAP, .file = "meminfo", .key = "SwapFree:", .unit = -KIB},
    {.figure = FIGURE_SWAP_LIMIT, .file = "meminfo", .key = "SwapTotal:", .unit = KIB},
    {.figure = FIGURE_PAGE_FAULTS, .file = "vmstat", .key = "pgfault"},
    {.figure = FIGURE_MAJOR_FAULTS, .file = "vmstat", .key = "pgmajfault"},
    {.figure = FIGURE_OOM_KILLS, .file = "vmstat", .key = "oom_kill"},
    {0},
};

/* A directory with files of statistics. */
struct figure_dir {
    const char *root, *path;
    /* As with cgroup v1, there is a tree for each controller, whose name starts the names of its files. */
    bool split;
    struct buf name, text;
};

static struct str read_in_tree(struct figure_dir *d, struct str tree, const char *file)
{
    buf_clear(&d->name);
    buf_clear(&d->text);
    buf_printf(&d->name, "%s/%.*s%s/%s", d->root, STR_ARGS(tree), d->path, file);
    if (path_read(d->name.data, &d->text, NULL) < 0) return (struct str){0};
    return (struct str){str_not_null(d->text.data), d->text.len};
}

/* Returns the contents of a file, which are valid until the next call. Their pointer is NULL on failure. */
static struct str figure_file(struct figure_dir *d, const char *file)
{
    return read_in_tree(d, (struct str){file, d->split ? strcspn(file, ".") : 0}, file);
}

static void figure_dir_close(struct figure_dir *d)
{
    buf_free(&d->name);
    buf_free(&d->text);
}

static void figure_set(struct figures *f, enum figure which, uint64_t value)
{
    f->known[which] = true;
    f->values[which] = value;
}

static uint64_t excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static void read_sources(struct figure_dir *d, const struct figure_source *sources,
                         enum figures_level level, struct figures *out)
{
    static const enum figure last[] = {[FIGURES_USAGE] = FIGURE_WORKING_SET,
                                       [FIGURES_SUMMARY] = FIGURE_PROCESSES,
                                       [FIGURES_ALL] = FIGURE_COUNT};
    const char *file = "";
    struct str text = {0};
    uint64_t number;
    *out = (struct figures){0};
    for (const struct figure_source *s = sources; s->file; s++) {
        if (s->figure > last[level]) continue;
        if (strcmp(s->file, file) != 0) text = figure_file(d, s->file);
        file = s->file;
        if (!kernel_number(text, s->key, s->column, &number)) continue;
        if (s->unit) number *= (uint64_t)(int64_t)s->unit;
        figure_set(out, s->figure, out->values[s->figure] + number);
    }
    if (out->known[FIGURE_MEMORY] && out->known[FIGURE_INACTIVE_FILE])
        figure_set(out, FIGURE_WORKING_SET,
                   excess(out->values[FIGURE_MEMORY], out->values[FIGURE_INACTIVE_FILE]));
}

static void read_stalls(struct figure_dir *d, const char *const files[STALL_RESOURCES],
                        struct figures *out)
{
    for (int i = 0; i < STALL_RESOURCES; i++)
        out->stalls[i] = kernel_stalls(figure_file(d, files[i]));
}

static void count_processes(struct figure_dir *d, struct figures *out)
{
    struct str tree = d->split ? STR("memory") : STR(""),
               text = read_in_tree(d, tree, "cgroup.procs");
    if (!text.p) return;
    /* With systemd, crun puts the processes into a child of the container's cgroup. */
    if (!text.n) text = read_in_tree(d, tree, "container/cgroup.procs");
    uint64_t count = 0;
    for (size_t i = 0; i < text.n; i++) count += text.p[i] == '\n';
    figure_set(out, FIGURE_PROCESSES, count);
}

static void complete_v1(struct figure_dir *d, enum figures_level level, struct figures *out)
{
    uint64_t both = out->values[FIGURE_SWAP_SETTING];
    if (out->known[FIGURE_SWAP_SETTING])
        figure_set(out, FIGURE_SWAP_LIMIT,
                   both == KERNEL_UNLIMITED ? both
                                            : excess(both, out->values[FIGURE_MEMORY_LIMIT]));
    if (level < FIGURES_ALL) return;
    kernel_cgroup_io(figure_file(d, "blkio.throttle.io_service_bytes_recursive"),
                     IO_FORMAT_V1_BYTES, &out->io);
    kernel_cgroup_io(figure_file(d, "blkio.throttle.io_serviced_recursive"),
                     IO_FORMAT_V1_OPERATIONS, &out->io);
}

static void complete_v2(struct figure_dir *d, enum figures_level level, struct figures *out)
{
    static const char *const stall_files[] = {"cpu.pressure", "memory.pressure", "io.pressure"};
    if (out->known[FIGURE_SWAP_SETTING])
        figure_set(out, FIGURE_SWAP_LIMIT, out->values[FIGURE_SWAP_SETTING]);
    if (out->known[FIGURE_SHARES])
        out->values[FIGURE_SHARES] = cgroup_shares_of_weight(out->values[FIGURE_SHARES]);
    read_stalls(d, stall_files, out);
    if (level == FIGURES_ALL) kernel_cgroup_io(figure_file(d, "io.stat"), IO_FORMAT_V2, &out->io);
}

void figures_of_cgroup(const struct cgroups *c, const char *path, enum figures_level level,
                       struct figures *out)
{
    struct figure_dir d = {.root = c->root, .path = path, .split = !c->unified};
    read_sources(&d, c->unified ? sources_v2 : sources_v1, level, out);
    if (level >= FIGURES_SUMMARY) {
        count_processes(&d, out);
        (c->unified ? complete_v2 : complete_v1)(&d, level, out);
    }
    figure_dir_close(&d);
}

/* The kernel runs out of process IDs at the lower of two limits. The fourth field of loadavg has the form
 * RUNNING/TOTAL, and counts threads. */
static void count_machine_threads(struct figure_dir *d, struct figures *out)
{
    uint64_t threads, pids;
    struct str load = figure_file(d, "loadavg"), before;
    if (str_split(&load, '/', &before) && kernel_number(load, NULL, 0, &threads))
        figure_set(out, FIGURE_THREADS, threads);
    if (kernel_number(figure_file(d, "sys/kernel/threads-max"), NULL, 0, &threads) &&
        kernel_number(figure_file(d, "sys/kernel/pid_max"), NULL, 0, &pids))
        figure_set(out, FIGURE_THREADS_LIMIT, threads < pids ? threads : pids);
}

void figures_of_machine(const char *proc, enum figures_level level, struct figures *out)
{
    static const char *const stall_files[] = {"pressure/cpu", "pressure/memory", "pressure/io"};
    struct figure_dir d = {.root = proc, .path = ""};
    read_sources(&d, sources_machine, level, out);
    if (level >= FIGURES_SUMMARY) {
        read_stalls(&d, stall_files, out);
        count_machine_threads(&d, out);
    }
    figure_dir_close(&d);
}

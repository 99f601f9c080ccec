#include "node/host/cgroup.h"

#include "base/clock.h"
#include "base/mem.h"
#include "node/host/counters.h"
#include "node/host/paths.h"
#include "node/host/slice.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SHARES_MIN = 2, SHARES_MAX = 262144, WEIGHT_MAX = 10000 };

/* --- creating --- */

static int write_number(const char *dir, const char *file, int64_t n, struct error *err)
{
    char text[24];
    mem_auto char *path = mem_printf("%s/%s", dir, file);
    snprintf(text, sizeof text, "%lld", (long long)n);
    return path_write(path, str_of(text), 0644, err);
}

static int limit_v1(const struct cgroups *c, const char *path, const struct cgroup_limits *l,
                    struct error *err)
{
    mem_auto char *cpu = mem_printf("%s/cpu%s", c->root, path),
                  *memory = mem_printf("%s/memory%s", c->root, path);
    int rc = 0;
    if (l->cpu_shares) rc = write_number(cpu, "cpu.shares", l->cpu_shares, err);
    if (rc == 0 && l->cpu_quota) {
        rc = write_number(cpu, "cpu.cfs_period_us", CPU_PERIOD_US, err);
        if (rc == 0) rc = write_number(cpu, "cpu.cfs_quota_us", l->cpu_quota, err);
    }
    if (rc == 0 && l->memory) rc = write_number(memory, "memory.limit_in_bytes", l->memory, err);
    return rc;
}

/* Maps cgroup v1 shares (2 to 262144) to cgroup v2 weights (1 to 10000), in the same way as container runtimes do. */
static int64_t weight_of_shares(int64_t shares)
{
    if (shares < SHARES_MIN) shares = SHARES_MIN;
    if (shares > SHARES_MAX) shares = SHARES_MAX;
    return 1 + (shares - SHARES_MIN) * (WEIGHT_MAX - 1) / (SHARES_MAX - SHARES_MIN);
}

uint64_t cgroup_shares_of_weight(uint64_t weight)
{
    return SHARES_MIN + (weight ? weight - 1 : 0) * (SHARES_MAX - SHARES_MIN) / (WEIGHT_MAX - 1);
}

static int limit_v2(const struct cgroups *c, const char *path, const struct cgroup_limits *l,
                    struct error *err)
{
    mem_auto char *dir = mem_printf("%s%s", c->root, path);
    int rc = 0;
    if (l->cpu_shares) rc = write_number(dir, "cpu.weight", weight_of_shares(l->cpu_shares), err);
    if (rc == 0 && l->cpu_quota) {
        mem_auto char *file = mem_printf("%s/cpu.max", dir);
        mem_auto char *text = l->cpu_quota == CGROUP_UNLIMITED
                                  ? mem_printf("max %d", CPU_PERIOD_US)
                                  : mem_printf("%lld %d", (long long)l->cpu_quota, CPU_PERIOD_US);
        rc = path_write(file, str_of(text), 0644, err);
    }
    if (rc < 0 || !l->memory) return rc;
    if (l->memory != CGROUP_UNLIMITED) return write_number(dir, "memory.max", l->memory, err);
    mem_auto char *limit = mem_printf("%s/memory.max", dir);
    return path_write(limit, STR("max"), 0644, err);
}

/* Enables all of this cgroup's controllers for its children. */
static int pass_controllers(const char *dir, struct error *err)
{
    struct buf buf_auto text = BUF_INIT;
    mem_auto char *have = mem_printf("%s/cgroup.controllers", dir),
                  *pass = mem_printf("%s/cgroup.subtree_control", dir);
    int rc = path_read(have, &text, err);
    struct str rest = {text.data, text.len}, word;
    if (rest.n && rest.p[rest.n - 1] == '\n') rest.n--;
    while (rc == 0 && rest.n && str_split(&rest, ' ', &word)) {
        mem_auto char *add = mem_printf("+%.*s", STR_ARGS(word));
        int failed = path_write(pass, str_of(add), 0644, err);
        /* Only the cpu and memory controllers are required, so a failure to enable any other is harmless. */
        if (str_is(word, "cpu") || str_is(word, "memory")) rc = failed;
    }
    return rc;
}

static int make_v2(const struct cgroups *c, const char *path, struct error *err)
{
    mem_auto char *dir = mem_printf("%s%s", c->root, path);
    int rc = 0;
    for (char *p = dir + strlen(c->root); rc == 0 && p; p = strchr(p + 1, '/')) {
        *p = '\0'; /* Cut the path here to visit each ancestor, starting at the root. */
        rc = path_make_dir(dir, 0755, err);
        if (rc == 0 && !c->no_limits) rc = pass_controllers(dir, err);
        *p = '/';
    }
    return rc < 0 ? rc : path_make_dir(dir, 0755, err);
}

static int make_v1(const struct cgroups *c, const char *path, struct error *err)
{
    static const char *const controllers[] = {"cpu", "cpuacct", "memory"};
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < 3; i++) {
        mem_auto char *top = mem_printf("%s/%s", c->root, controllers[i]),
                      *dir = mem_printf("%s%s", top, path);
        if (path_exists(top))
            rc = path_make_dir(dir, 0755, err);
        else if (!c->no_limits)
            rc = error_set(err, E_UNSUPPORTED, "%s does not exist", top);
    }
    return rc;
}

void cgroup_path(const struct cgroups *c, const char *name, struct buf *out)
{
    if (c->systemd)
        slice_path(name, out);
    else
        buf_puts(out, name);
}

/* Converts CPU shares to the value for the cgroup's file, which is cpu.weight in v2 and cpu.shares in v1. */
static int64_t share_value(const struct cgroups *c, int64_t shares)
{
    return c->unified && shares ? weight_of_shares(shares) : shares;
}

static int limit_group(const struct cgroups *c, const char *path, const struct cgroup_limits *l,
                       struct error *err)
{
    if (c->no_limits) return 0;
    if (c->systemd) return slice_limit(path, c->unified, share_value(c, l->cpu_shares), l, err);
    return c->unified ? limit_v2(c, path, l, err) : limit_v1(c, path, l, err);
}

static void time_operation(const char *operation, uint64_t began_us)
{
    counter_add(COUNTER_CGROUP_US, clock_now_us() - began_us, "operation_type=\"%s\"", operation);
}

int cgroup_make(const struct cgroups *c, const char *path, const struct cgroup_limits *limits,
                struct error *err)
{
    uint64_t began_us = clock_now_us();
    int rc = c->systemd   ? slice_start(path, err)
             : c->unified ? make_v2(c, path, err)
                          : make_v1(c, path, err);
    if (rc >= 0) rc = limit_group(c, path, limits, err);
    time_operation("create", began_us);
    return rc;
}

int cgroups_open(struct cgroups *c, const char *root, struct error *err)
{
    mem_auto char *mark = mem_printf("%s/cgroup.controllers", root),
                  *path = mem_printf("/logship-probe-%d", (int)getpid());
    *c = (struct cgroups){.root = root, .unified = path_exists(mark)};
    struct cgroup_limits probe = {
        .cpu_shares = SHARES_MIN, .cpu_quota = CPU_PERIOD_US, .memory = 64 << 20};
    int rc = cgroup_make(c, path, &probe, err);
    (void)cgroup_remove(c, path, NULL);
    c->no_limits = rc < 0;
    return rc < 0 ? error_wrap(err, E_UNSUPPORTED,
                               "CPU and memory limits cannot be enforced on this machine")
                  : 0;
}

/* --- removing --- */

static void kill_processes(const char *dir)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *list = mem_printf("%s/cgroup.procs", dir),
                  *freezer = mem_printf("%s/freezer.state", dir);
    if (path_read(list, &text, NULL) < 0) return;
    uint64_t pid;
    /* A process of another PID namespace is listed as 0, which kill() would take for the agent's process group. */
    for (struct str rest = buf_str(&text), line; str_split(&rest, '\n', &line);)
        if (str_to_u64(line, &pid) && pid) kill((pid_t)pid, SIGKILL);
    /* With cgroup v1, a frozen process does not die. */
    if (path_exists(freezer)) (void)path_write(freezer, STR("THAWED"), 0644, NULL);
}

static int remove_tree(const char *dir, struct error *err);

static int remove_children(const char *dir, struct error *err)
{
    DIR *list = opendir(dir);
    struct dirent *entry;
    int rc = 0;
    while (list && rc == 0 && (entry = readdir(list))) {
        if (entry->d_type != DT_DIR || !strcmp(entry->d_name, ".") || !strcmp(entry->d_name, ".."))
            continue;
        mem_auto char *below = mem_printf("%s/%s", dir, entry->d_name);
        rc = remove_tree(below, err);
    }
    if (list) closedir(list);
    return rc;
}

static int remove_tree(const char *dir, struct error *err)
{
    enum { ATTEMPTS = 10, PAUSE_US = 10 * 1000 };
    int rc = remove_children(dir, err);
    for (unsigned attempt = 1; rc == 0 && rmdir(dir) < 0 && errno != ENOENT; attempt++) {
        if (errno != EBUSY || attempt == ATTEMPTS)
            return error_set(err, errno == EBUSY ? E_BUSY : E_IO, "%s: %s", dir, strerror(errno));
        kill_processes(dir);
        usleep(PAUSE_US);
    }
    return rc;
}

static int remove_one(const char *dir, struct error *err)
{
    (void)err;
    (void)rmdir(dir);
    return 0;
}

static int remove_with(int (*remove)(const char *dir, struct error *err), const struct cgroups *c,
                       const char *path, struct error *err)
{
    if (c->unified) {
        mem_auto char *dir = mem_printf("%s%s", c->root, path);
        return remove(dir, err);
    }
    /* With cgroup v1, the runtime has created the cgroup in every hierarchy. */
    DIR *list = opendir(c->root);
    struct dirent *entry;
    int rc = 0;
    while (list && (entry = readdir(list))) {
        if (entry->d_name[0] == '.') continue;
        mem_auto char *dir = mem_printf("%s/%s%s", c->root, entry->d_name, path);
        int failed = remove(dir, err);
        if (failed < 0) rc = failed;
    }
    if (list) closedir(list);
    return rc;
}

int cgroup_remove(const struct cgroups *c, const char *path, struct error *err)
{
    uint64_t began_us = clock_now_us();
    int rc = c->systemd ? slice_stop(path, err) : 0;
    if (rc >= 0) rc = remove_with(remove_tree, c, path, err);
    time_operation("destroy", began_us);
    return rc;
}

int cgroup_clear(const struct cgroups *c, const char *path, struct error *err)
{
    return remove_with(remove_children, c, path, err);
}

void cgroup_remove_empty(const struct cgroups *c, const char *path)
{
    (void)remove_with(remove_one, c, path, NULL);
}

/* --- measuring --- */

static bool read_file(const char *dir, const char *name, struct buf *out)
{
    mem_auto char *path = mem_printf("%s/%s", dir, name);
    return path_read(path, out, NULL) == 0 && out->len;
}

/* Reads the number for `key` from a file with lines of the form "key number". If `key` is NULL, it reads a file that
 * contains only a number. */
static bool read_entry(const char *dir, const char *name, const char *key, uint64_t *out)
{
    buf_auto struct buf text = BUF_INIT;
    struct str line, word;
    if (!read_file(dir, name, &text)) return false;
    struct str rest = {text.data, text.len};
    while (str_split(&rest, '\n', &line)) {
        if (!key || (str_split(&line, ' ', &word) && str_is(word, key)))
            return str_to_u64(line, out);
    }
    return false;
}

/* --- CPU shares of the parent cgroups of pods --- */

static void share_write(const struct cgroups *c, const char *path, int64_t share)
{
    mem_auto char *dir = mem_printf("%s%s%s", c->root, c->unified ? "" : "/cpu", path);
    const char *file = c->unified ? "cpu.weight" : "cpu.shares";
    int64_t least = c->unified ? 1 : SHARES_MIN, most = c->unified ? WEIGHT_MAX : SHARES_MAX;
    uint64_t now = 0;
    share = share < least ? least : share > most ? most : share;
    if (c->no_limits || !path_exists(dir)) return;
    if (read_entry(dir, file, NULL, &now) && now == (uint64_t)share) return;
    if (c->systemd)
        (void)slice_limit(path, c->unified, share, &(struct cgroup_limits){0}, NULL);
    else
        (void)write_number(dir, file, share, NULL);
}

void cgroup_share_least(const struct cgroups *c, const char *path)
{
    share_write(c, path, 0);
}

void cgroup_share_sum(const struct cgroups *c, const char *path)
{
    mem_auto char *dir = mem_printf("%s%s%s", c->root, c->unified ? "" : "/cpu", path);
    DIR *list = opendir(dir);
    struct dirent *entry;
    uint64_t sum = 0, one;
    while (list && (entry = readdir(list))) {
        mem_auto char *below = mem_printf("%s/%s", dir, entry->d_name);
        bool group = entry->d_type == DT_DIR && entry->d_name[0] != '.';
        if (group && read_entry(below, c->unified ? "cpu.weight" : "cpu.shares", NULL, &one))
            sum += one;
    }
    if (!list) return;
    closedir(list);
    share_write(c, path, sum < SHARES_MAX ? (int64_t)sum : SHARES_MAX);
}

/* Reads the memory usage minus the inactive file cache, which the kernel can reclaim immediately. */
static bool read_working_set(const struct cgroups *c, const char *path, uint64_t *out)
{
    bool v2 = c->unified;
    mem_auto char *dir = mem_printf("%s%s%s", c->root, v2 ? "" : "/memory", path);
    uint64_t used = 0, inactive = 0;
    if (!read_entry(dir, v2 ? "memory.current" : "memory.usage_in_bytes", NULL, &used))
        return false;
    read_entry(dir, "memory.stat", v2 ? "inactive_file" : "total_inactive_file", &inactive);
    *out = used > inactive ? used - inactive : 0;
    return true;
}

int cgroup_adjust(const struct cgroups *c, const char *path, int64_t cpu_shares, int64_t memory,
                  struct error *err)
{
    uint64_t used;
    struct cgroup_details now;
    if (!read_working_set(c, path, &used)) return 0;
    share_write(c, path, share_value(c, cpu_shares));
    cgroup_read_details(c, path, &now);
    /* The kernel also rounds the limit down to whole pages. */
    memory -= memory % sysconf(_SC_PAGESIZE);
    if (now.memory_limit == (uint64_t)memory || used > (uint64_t)memory) return 0;
    return limit_group(c, path, &(struct cgroup_limits){.memory = memory}, err);
}

bool cgroup_measure(const struct cgroups *c, const char *path, struct cgroup_usage *out)
{
    bool v2 = c->unified;
    mem_auto char *cpu = mem_printf("%s%s%s", c->root, v2 ? "" : "/cpuacct", path);
    uint64_t time = 0, memory = 0;
    bool known = v2 ? read_entry(cpu, "cpu.stat", "usage_usec", &time)
                    : read_entry(cpu, "cpuacct.usage", NULL, &time);
    if (!known || !read_working_set(c, path, &memory)) return false;
    *out = (struct cgroup_usage){v2 ? time : time / 1000, memory};
    return true;
}

int64_t cgroup_process(const struct cgroups *c, const char *path)
{
    mem_auto char *dir = mem_printf("%s%s%s", c->root, c->unified ? "" : "/memory", path);
    uint64_t pid = 0;
    /* With systemd, crun puts the processes into a child of the container's cgroup. */
    bool found = read_entry(dir, "cgroup.procs", NULL, &pid) ||
                 read_entry(dir, "container/cgroup.procs", NULL, &pid);
    return found ? (int64_t)pid : 0;
}

/* Returns the CPU quota at the start of the file, or 0 if the file has "max" or -1 there, which mean no limit. */
static uint64_t read_cpu_quota(const char *dir, const char *name)
{
    buf_auto struct buf text = BUF_INIT;
    uint64_t quota = 0;
    if (!read_file(dir, name, &text)) return 0;
    return str_to_u64((struct str){text.data, strcspn(text.data, " \n")}, &quota) ? quota : 0;
}

void cgroup_read_details(const struct cgroups *c, const char *path, struct cgroup_details *out)
{
    bool v2 = c->unified;
    mem_auto char *cpu = mem_printf("%s%s%s", c->root, v2 ? "" : "/cpu", path),
                  *memory = mem_printf("%s%s%s", c->root, v2 ? "" : "/memory", path);
    *out = (struct cgroup_details){0};
    read_entry(memory, v2 ? "memory.max" : "memory.limit_in_bytes", NULL, &out->memory_limit);
    /* cgroup v1 reports the absence of a limit as a huge number. */
    if (out->memory_limit >= INT64_MAX / 2) out->memory_limit = 0;
    out->cpu_quota = read_cpu_quota(cpu, v2 ? "cpu.max" : "cpu.cfs_quota_us");
}

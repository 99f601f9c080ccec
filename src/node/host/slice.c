#include "node/host/slice.h"

#include "base/mem.h"
#include "node/host/exec.h"
#include "node/host/paths.h"

#include <unistd.h>

/* The directory in which `systemctl set-property --runtime` stores its settings. */
#define SETTINGS "/run/systemd/system.control"
#define DROP_IN  "logship.conf"

void slice_path(const char *name, struct buf *out)
{
    struct buf buf_auto unit = BUF_INIT;
    struct str rest = str_of(name + 1), part;
    while (str_split(&rest, '/', &part)) {
        if (unit.len) buf_putc(&unit, '-');
        for (size_t i = 0; i < part.n; i++) buf_putc(&unit, part.p[i] == '-' ? '_' : part.p[i]);
        buf_printf(out, "/%.*s.slice", STR_ARGS(buf_str(&unit)));
    }
}

static const char *unit_of(const char *path)
{
    return strrchr(path, '/') + 1;
}

/* By default, systemd stops all slices as soon as a shutdown starts, which would kill the containers before the agent
 * can terminate them in order. The second directory applies to all slices whose names start with "kubepods-". */
static const char *const drop_ins[] = {"/run/systemd/system/kubepods.slice.d",
                                       "/run/systemd/system/kubepods-.slice.d"};

static void drop_ins_write(void)
{
    for (size_t i = 0; i < COUNT_OF(drop_ins); i++) {
        mem_auto char *file = mem_printf("%s/" DROP_IN, drop_ins[i]);
        if (!path_exists(file) && path_make_dir(drop_ins[i], 0755, NULL) == 0)
            (void)path_replace(file, STR("[Unit]\nDefaultDependencies=no\n"), 0644, NULL);
    }
}

void slice_drop_ins_remove(void)
{
    for (size_t i = 0; i < COUNT_OF(drop_ins); i++) {
        mem_auto char *file = mem_printf("%s/" DROP_IN, drop_ins[i]);
        if (unlink(file) == 0) (void)rmdir(drop_ins[i]);
    }
}

int slice_start(const char *path, struct error *err)
{
    drop_ins_write();
    return exec_run(EXEC("systemctl", "start", unit_of(path)), NULL, NULL, err);
}

int slice_limit(const char *path, bool unified, int64_t cpu, const struct cgroup_limits *limits,
                struct error *err)
{
    /* The quota is rounded up to a whole percent, because systemd keeps only whole percents across a reload. */
    enum { PERCENT_US = CPU_PERIOD_US / 100 };
    int64_t percent = limits->cpu_quota / PERCENT_US + (limits->cpu_quota % PERCENT_US != 0);
    mem_auto char *share =
        mem_printf("%s=%lld", unified ? "CPUWeight" : "CPUShares", (long long)cpu);
    mem_auto char *quota = mem_printf("CPUQuota=%lld%%", (long long)percent);
    mem_auto char *memory = mem_printf("MemoryMax=%lld", (long long)limits->memory);
    const char *argv[8] = {"systemctl", "set-property", "--runtime", unit_of(path)};
    size_t n = 4;
    if (cpu) argv[n++] = share;
    if (percent) argv[n++] = limits->cpu_quota == CGROUP_UNLIMITED ? "CPUQuota=" : quota;
    if (limits->memory)
        argv[n++] = limits->memory == CGROUP_UNLIMITED ? "MemoryMax=infinity" : memory;
    return n > 4 ? exec_run(argv, NULL, NULL, err) : 0;
}

int slice_limit_tasks(const char *path, int64_t limit, struct error *err)
{
    mem_auto char *tasks = limit == CGROUP_UNLIMITED
                               ? mem_strdup("TasksMax=infinity")
                               : mem_printf("TasksMax=%lld", (long long)limit);
    return exec_run(EXEC("systemctl", "set-property", "--runtime", unit_of(path), tasks), NULL,
                    NULL, err);
}

int slice_stop(const char *path, struct error *err)
{
    int rc = exec_run(EXEC("systemctl", "stop", unit_of(path)), NULL, NULL, err);
    mem_auto char *settings = mem_printf(SETTINGS "/%s.d", unit_of(path));
    if (rc == 0) path_remove_tree(settings);
    return rc;
}

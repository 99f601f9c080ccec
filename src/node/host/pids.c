#include "node/host/pids.h"

#include "base/mem.h"
#include "node/host/paths.h"
#include "node/host/slice.h"

#include <stdlib.h>

/* Returns the number at the start of the file, or `otherwise` if there is none. */
static int64_t read_number(const char *dir, const char *name, int64_t otherwise)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *file = mem_printf("%s/%s", dir, name);
    int64_t number;
    if (path_read(file, &text, NULL) < 0 || !text.len) return otherwise;
    return str_to_i64((struct str){text.data, strcspn(text.data, "\n")}, &number) ? number
                                                                                  : otherwise;
}

/* systemd raises pid_max to millions, so threads-max, which follows the memory, is usually the real limit. */
int64_t pids_capacity(const char *proc)
{
    int64_t ids = read_number(proc, "sys/kernel/pid_max", 0);
    int64_t threads = read_number(proc, "sys/kernel/threads-max", ids);
    return ids && ids < threads ? ids : threads;
}

/* The fourth field of loadavg has the form RUNNING/TOTAL, and counts threads. */
int64_t pids_used(const char *proc)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *file = mem_printf("%s/loadavg", proc);
    if (path_read(file, &text, NULL) < 0 || !text.len) return 0;
    const char *slash = strchr(text.data, '/');
    return slash ? strtoll(slash + 1, NULL, 10) : 0;
}

static char *directory_of(const struct cgroups *c, const char *path)
{
    return mem_printf("%s%s%s", c->root, c->unified ? "" : "/pids", path);
}

bool pids_can_limit(const struct cgroups *c)
{
    buf_auto struct buf controllers = BUF_INIT;
    mem_auto char *top = directory_of(c, ""), *list = mem_printf("%s/cgroup.controllers", top);
    if (c->no_limits) return false;
    if (!c->unified) return path_exists(top);
    return path_read(list, &controllers, NULL) == 0 && controllers.len &&
           strstr(controllers.data, "pids");
}

int64_t pids_cgroup_used(const struct cgroups *c, const char *path)
{
    mem_auto char *dir = directory_of(c, path);
    return read_number(dir, "pids.current", 0);
}

int64_t pids_cgroup_limit(const struct cgroups *c, const char *path)
{
    mem_auto char *dir = directory_of(c, path);
    return read_number(dir, "pids.max", CGROUP_UNLIMITED);
}

int pids_cgroup_set_limit(const struct cgroups *c, const char *path, int64_t limit,
                          struct error *err)
{
    /* With cgroup v1, a new cgroup is not in the tree of this controller yet, so another tree tells if it exists. */
    mem_auto char *known = mem_printf("%s%s%s", c->root,
                                      c->unified   ? ""
                                      : c->systemd ? "/systemd"
                                                   : "/memory",
                                      path),
                  *dir = directory_of(c, path);
    if (!path_exists(known)) return 0;
    if (c->systemd) return slice_limit_tasks(path, limit, err);
    mem_auto char *file = mem_printf("%s/pids.max", dir),
                  *number = mem_printf("%lld", (long long)limit);
    int rc = c->unified ? 0 : path_make_dir(dir, 0755, err);
    return rc < 0 ? rc
                  : path_write(file, str_of(limit == CGROUP_UNLIMITED ? "max" : number), 0644, err);
}

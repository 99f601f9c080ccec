/* Applies the limits on process IDs (node/pod/pid_limits.h) to the cgroups of pods. */
#include "node/runtime/runtime_internal.h"

#include "base/trace.h"
#include "node/host/pids.h"
#include "node/runtime/allocatable.h"
#include "node/runtime/housekeeping.h"

#include <stdatomic.h>

static_assert((int)PIDS_UNLIMITED == (int)CGROUP_UNLIMITED, "limits are passed on unchanged");

void runtime_pid_usage(const struct runtime *r, struct pid_usage *out)
{
    buf_auto struct buf path = BUF_INIT;
    cgroup_path(&r->cgroups, "/kubepods", &path);
    int64_t capacity = pids_capacity("/proc");
    *out = (struct pid_usage){.capacity = capacity,
                              .used = pids_used("/proc"),
                              .allocatable = allocatable_pids(ALLOCATABLE_DIR, capacity),
                              .pods = pids_cgroup_used(&r->cgroups, path.data),
                              .pods_limit = pids_cgroup_limit(&r->cgroups, path.data)};
}

int runtime_limit_all_pids(const struct runtime *r, struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    struct pid_usage usage;
    int rc = allocatable_reserve_pids(ALLOCATABLE_DIR, r->dir, r->pids.reserved, err);
    runtime_pid_usage(r, &usage);
    if (rc < 0 || !usage.capacity || !pids_can_limit(&r->cgroups)) return rc;
    int64_t limit = pid_limits_of_all(&r->pids, &usage);
    cgroup_path(&r->cgroups, "/kubepods", &path);
    return limit == usage.pods_limit ? 0
                                     : pids_cgroup_set_limit(&r->cgroups, path.data, limit, err);
}

/* A pod that cannot be limited still runs. Only the first of a series of failures is logged, because the housekeeping
 * tries again for every pod. */
static void limit_pod(const struct runtime *r, const char *path, const struct pid_usage *usage,
                      bool is_largest)
{
    static atomic_bool failed;
    struct error err = {0};
    if (!pids_can_limit(&r->cgroups) || (!usage->capacity && !r->pids.pod_max)) return;
    const struct pid_pod pod = {.used = pids_cgroup_used(&r->cgroups, path),
                                .limit = pids_cgroup_limit(&r->cgroups, path),
                                .is_largest = is_largest};
    int64_t limit = pid_limits_of_pod(&r->pids, usage, pod);
    if (limit == pod.limit) return;
    bool fails = pids_cgroup_set_limit(&r->cgroups, path, limit, &err) < 0;
    if (!atomic_exchange(&failed, fails) && fails)
        trace_warn("node", "cannot limit the process IDs of a pod: %s", err.text);
}

void runtime_limit_new_pod_pids(const struct runtime *r, const char *path)
{
    struct pid_usage usage;
    /* A pod that is resized or gets a new sandbox already has a limit, which the housekeeping maintains. */
    if (pids_cgroup_limit(&r->cgroups, path) != CGROUP_UNLIMITED) return;
    runtime_pid_usage(r, &usage);
    limit_pod(r, path, &usage, false);
}

static void brief_cgroup(const struct runtime *r, const struct pod_brief *p, struct buf *out)
{
    const struct pod_context context = {.body = doc_root(p->body), .uid = str_of(p->uid)};
    runtime_pod_cgroup(r, &context, out);
}

int64_t runtime_pod_pids(const struct runtime *r, const struct pod_brief *p)
{
    buf_auto struct buf path = BUF_INIT;
    brief_cgroup(r, p, &path);
    return pids_cgroup_used(&r->cgroups, path.data);
}

void runtime_limit_pod_pids(const struct runtime *r, const struct pod_brief *p,
                            const struct pid_usage *usage, bool is_largest)
{
    buf_auto struct buf path = BUF_INIT;
    brief_cgroup(r, p, &path);
    limit_pod(r, path.data, usage, is_largest);
}

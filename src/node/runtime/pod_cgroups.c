/* Manages the cgroups of individual pods, of the QoS classes, and of all pods together. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/huge_pages.h"
#include "node/host/paths.h"
#include "node/pod/pod_huge_pages.h"
#include "node/runtime/allocatable.h"
#include "node/runtime/housekeeping.h"

#include <unistd.h>

void runtime_pod_cgroup(const struct runtime *r, const struct pod_context *pod, struct buf *out)
{
    struct buf buf_auto name = BUF_INIT;
    pod_cgroup_path(pod, &name);
    cgroup_path(&r->cgroups, name.data, out);
}

/* The runtime creates a container's cgroup under the pod's, and names it after the container ID. */
void runtime_container_cgroup(const struct runtime *r, const struct pod_brief *p, const char *id,
                              struct buf *out)
{
    const struct pod_context context = {.body = doc_root(p->body), .uid = str_of(p->uid)};
    bool systemd = r->cgroups.systemd;
    const char *prefix = strcmp(r->name, "cri-o") == 0 ? "crio-" : systemd ? "cri-containerd-" : "";
    runtime_pod_cgroup(r, &context, out);
    buf_printf(out, "/%s%s%s", prefix, id, systemd ? ".scope" : "");
}

int runtime_limit_huge_pages(const struct runtime *r, const struct pod_context *pod,
                             struct error *err)
{
    struct buf buf_auto path = BUF_INIT;
    runtime_pod_cgroup(r, pod, &path);
    mp_each(it, r->offer.huge_pages) {
        if (mp_is(it.value, "0")) continue;
        int64_t page = huge_page_size(it.key);
        int64_t limit = pod_huge_pages(mp_get(pod->body, "spec"), page);
        struct error cause = {0};
        int rc = huge_pages_limit(&r->cgroups, path.data, page, limit, &cause);
        if (rc == 0) continue;
        if (limit) return error_set(err, rc, "cannot limit the pod's huge pages: %s", cause.text);
        /* Otherwise, reserving a single page on such a machine would keep all pods from starting. */
        trace_warn("node", "cannot keep pod %.*s/%.*s from using huge pages: %s", STR_ARGS(pod->ns),
                   STR_ARGS(pod->name), cause.text);
    }
    return 0;
}

int runtime_make_cgroup(const struct runtime *r, const struct pod_context *pod, struct error *err)
{
    struct buf buf_auto path = BUF_INIT;
    struct cgroup_limits limits = pod_cgroup_limits(mp_get(pod->body, "spec"));
    runtime_pod_cgroup(r, pod, &path);
    int rc = cgroup_make(&r->cgroups, path.data, &limits, err);
    if (rc == 0) runtime_limit_new_pod_pids(r, path.data);
    runtime_update_cgroups(r);
    return rc;
}

/* The root cgroup of cgroup v2 has no limit files, so the check needs a child. */
bool runtime_has_swap_accounting(const struct cgroups *c)
{
    mem_auto char *path = mem_printf("/logship-probe-%d", (int)getpid());
    mem_auto char *file =
        c->unified ? mem_printf("%s%s/memory.swap.max", c->root, path)
                   : mem_printf("%s/memory%s/memory.memsw.limit_in_bytes", c->root, path);
    bool found = cgroup_make(c, path, &(struct cgroup_limits){0}, NULL) == 0 && path_exists(file);
    (void)cgroup_remove(c, path, NULL);
    return found;
}

static struct allocatable machine_limits(const struct runtime *r)
{
    return (struct allocatable){1000 * sysconf(_SC_NPROCESSORS_ONLN), r->offer.memory};
}

bool runtime_pods_memory_left(const struct runtime *r, int64_t *out)
{
    struct buf buf_auto path = BUF_INIT;
    struct cgroup_usage used;
    cgroup_path(&r->cgroups, "/kubepods", &path);
    if (!r->pods_memory || !cgroup_measure(&r->cgroups, path.data, &used)) return false;
    *out = allocatable_sum(ALLOCATABLE_DIR, machine_limits(r)).memory - (int64_t)used.memory;
    return true;
}

/* The node publishes its allocatable resources again on every call, because wiping another node at the wrong time can
 * remove the shared directory. */
static int limit_all_pods(const struct runtime *r, struct error *err)
{
    struct buf buf_auto path = BUF_INIT;
    const struct allocatable own = {r->allocatable.cpu_milli,
                                    r->pods_memory ? r->pods_memory : r->allocatable.memory};
    int rc = allocatable_publish(ALLOCATABLE_DIR, r->dir, own, err);
    if (rc < 0) return rc;
    struct allocatable all = allocatable_sum(ALLOCATABLE_DIR, machine_limits(r));
    cgroup_path(&r->cgroups, "/kubepods", &path);
    return cgroup_adjust(&r->cgroups, path.data, all.cpu_milli * 1024 / 1000, all.memory, err);
}

void runtime_update_cgroups(const struct runtime *r)
{
    /* The lock ensures that the last sum written is the newest. */
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static bool failed;
    struct buf buf_auto burstable = BUF_INIT, best_effort = BUF_INIT;
    struct error err = {0};
    cgroup_path(&r->cgroups, "/kubepods/burstable", &burstable);
    cgroup_path(&r->cgroups, "/kubepods/besteffort", &best_effort);
    pthread_mutex_lock(&lock);
    cgroup_share_sum(&r->cgroups, burstable.data);
    cgroup_share_least(&r->cgroups, best_effort.data);
    bool fails = limit_all_pods(r, &err) < 0;
    if (runtime_limit_all_pids(r, &err) < 0) fails = true;
    if (fails && !failed)
        trace_warn("node", "cannot enforce the node's allocatable resources: %s", err.text);
    failed = fails;
    pthread_mutex_unlock(&lock);
}

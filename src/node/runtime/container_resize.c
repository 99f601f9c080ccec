/* Changes the CPU and memory of running containers and of their pod's cgroup. */
#include "node/runtime/runtime_internal.h"

/* Rejects a memory limit below the cgroup's current usage, which would make the kernel kill its processes
 * immediately. */
static int memory_check(const struct cgroups *c, const char *path, int64_t limit, const char *whose,
                        struct error *err)
{
    struct cgroup_usage used;
    struct cgroup_details now;
    if (limit <= 0 || !cgroup_measure(c, path, &used) || used.memory < (uint64_t)limit) return 0;
    cgroup_read_details(c, path, &now);
    if (now.memory_limit && now.memory_limit <= (uint64_t)limit) return 0;
    return error_set(err, E_BUSY,
                     "cannot decrease memory limits: attempting to set %s memory limit (%lld) "
                     "below current usage (%llu)",
                     whose, (long long)limit, (unsigned long long)used.memory);
}

static int container_update(const struct runtime_pod *p, const struct pod_context *pod,
                            const struct container_to_resize *c, struct arena *arena,
                            struct error *err)
{
    const struct runtime *r = p->runtime;
    const struct container_plan plan = {
        .pod = pod, .node = &r->offer, .container = container_spec(p->brief, str_of(c->name))};
    const struct cri_options options = {.cancel = p->cancel};
    buf_auto struct buf path = BUF_INIT, whose = BUF_INIT;
    struct cgroup_details now;
    Cri__UpdateContainerResourcesRequest request = CRI__UPDATE_CONTAINER_RESOURCES_REQUEST__INIT;
    Cri__Resources *resources = config_resources(&plan, arena);
    request.container_id = (char *)c->id;
    request.of_linux = resources;
    runtime_container_cgroup(r, p->brief, c->id, &path);
    buf_printf(&whose, "container \"%s\"", c->name);
    int rc =
        memory_check(&r->cgroups, path.data, resources->memory_limit_in_bytes, whose.data, err);
    if (rc < 0) return rc;
    /* Runtimes treat 0 as "leave unchanged", so a limit that was removed must be lifted explicitly. */
    cgroup_read_details(&r->cgroups, path.data, &now);
    if (!resources->memory_limit_in_bytes && now.memory_limit)
        resources->memory_limit_in_bytes = CGROUP_UNLIMITED;
    if (!resources->cpu_quota && now.cpu_quota) resources->cpu_quota = CGROUP_UNLIMITED;
    rc = cri_call(r->cri, CRI_UPDATE_CONTAINER_RESOURCES, &request, &options, NULL, err);
    if (rc == 0 || rc == E_NOTFOUND) return 0;
    return error_wrap(err, rc, "failed to update the resources of %s", whose.data);
}

/* Returns the value to write for a limit that may only grow, or 0 to leave it unchanged. In the arguments, 0 means
 * unlimited. */
static int64_t limit_if_larger(int64_t wanted, uint64_t now)
{
    if (!now) return 0;
    return !wanted ? CGROUP_UNLIMITED : (uint64_t)wanted > now ? wanted : 0;
}

static int pod_cgroup_grow(const struct cgroups *c, const char *path,
                           const struct cgroup_limits *wanted, struct error *err)
{
    struct cgroup_details now;
    cgroup_read_details(c, path, &now);
    const struct cgroup_limits larger = {
        .cpu_quota = limit_if_larger(wanted->cpu_quota, now.cpu_quota),
        .memory = limit_if_larger(wanted->memory, now.memory_limit)};
    return cgroup_make(c, path, &larger, err);
}

/* The pod's cgroup grows before its containers and shrinks after them, because the kernel rejects a CPU limit above
 * that of the parent, and enforces the parent's memory limit. */
int runtime_resize(const struct runtime_pod *p, struct container_to_resize *list, size_t count,
                   struct error *err)
{
    const struct runtime *r = p->runtime;
    struct pod_environment v;
    buf_auto struct buf path = BUF_INIT;
    struct arena *arena = arena_new();
    struct cgroup_limits limits = pod_cgroup_limits(doc_path(p->brief->body, "spec"));
    pod_environment_open(p, &v);
    runtime_pod_cgroup(r, &v.context, &path);
    int grown = pod_cgroup_grow(&r->cgroups, path.data, &limits, err), rc = grown;
    for (size_t i = 0; grown == 0 && i < count; i++) {
        struct error own = {0};
        int updated =
            r->offer.no_limits ? 0 : container_update(p, &v.context, &list[i], arena, &own);
        list[i].done = updated == 0;
        if (updated == 0 || rc < 0) continue;
        rc = updated;
        *err = own;
    }
    if (rc == 0) rc = memory_check(&r->cgroups, path.data, limits.memory, "pod", err);
    if (rc == 0) rc = runtime_make_cgroup(r, &v.context, err);
    pod_environment_close(&v);
    arena_free(arena);
    return rc;
}

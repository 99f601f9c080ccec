/* Computes the CPU, memory and huge page settings of containers and pods, and the OOM scores that decide which
 * containers are killed first when memory runs out. */
#include "node/runtime/config_internal.h"

#include "base/mem.h"
#include "node/host/huge_pages.h"
#include "node/pod/pod_huge_pages.h"
#include "proto/object/containers.h"
#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

#include <stdckdint.h>
#include <stdio.h>

enum {
    SHARES_MIN = 2, /* SHARES_MIN, SHARES_MAX and QUOTA_MIN are limits of the kernel. */
    SHARES_MAX = 262144,
    QUOTA_MIN = 1000,
    OOM_PROTECTED = -997,
    OOM_FIRST = 1000,
    NODE_CRITICAL_PRIORITY = 2000000000,
};

/* --- amounts --- */

/* Returns a request or limit, in millicores for CPU and in whole units otherwise, or 0 if it is not set. */
static int64_t amount_in(struct mp resources, const char *side, const char *resource)
{
    int64_t amount = 0;
    struct str text = mp_str(mp_get(mp_get(resources, side), resource));
    bool good =
        !strcmp(resource, "cpu") ? quantity_milli(text, &amount) : quantity_value(text, &amount);
    return good && amount > 0 ? amount : 0;
}

static int64_t sum_or_most(int64_t a, int64_t b)
{
    int64_t sum;
    return ckd_add(&sum, a, b) ? INT64_MAX : sum;
}

/* Returns the container's limit for the resource, or the pod-level limit if the container has none. */
static int64_t limit_of(const struct container_plan *plan, const char *resource)
{
    int64_t own = amount_in(mp_get(plan->container, "resources"), "limits", resource);
    return own ? own : amount_in(mp_path(plan->pod->body, "spec.resources"), "limits", resource);
}

/* Returns the combined request or limit of the pod's containers. Init containers run one at a time, each alongside the
 * sidecars that precede it. *all is set to whether every container specifies an amount. */
static int64_t amount_of_containers(struct mp spec, const char *side, const char *resource,
                                    bool *all)
{
    int64_t sum = 0, sidecars = 0, most = 0;
    *all = true;
    mp_each(it, mp_get(spec, "containers")) {
        int64_t one = amount_in(mp_get(it.value, "resources"), side, resource);
        *all &= one > 0;
        sum = sum_or_most(sum, one);
    }
    mp_each(it, mp_get(spec, "initContainers")) {
        int64_t one = amount_in(mp_get(it.value, "resources"), side, resource);
        int64_t now = sum_or_most(sidecars, one);
        *all &= one > 0;
        if (container_is_sidecar(it.value)) sidecars = now;
        if (now > most) most = now;
    }
    sum = sum_or_most(sum, sidecars);
    return most > sum ? most : sum;
}

/* Returns the request or limit of the whole pod, including its overhead. A pod-level amount in spec.resources takes
 * precedence over that of the containers. */
static int64_t amount_of_pod(struct mp spec, const char *side, const char *resource, bool *all)
{
    int64_t sum = amount_of_containers(spec, side, resource, all);
    int64_t whole = amount_in(mp_get(spec, "resources"), side, resource);
    if (whole) sum = whole, *all = true;
    return sum ? sum_or_most(sum, amount_in(spec, "overhead", resource)) : 0;
}

/* --- values for the kernel --- */

static int64_t shares_of(int64_t cpu_milli)
{
    if (cpu_milli >= (int64_t)SHARES_MAX * 1000 / 1024) return SHARES_MAX;
    int64_t shares = cpu_milli * 1024 / 1000;
    return shares < SHARES_MIN ? SHARES_MIN : shares;
}

static int64_t quota_of(int64_t cpu_milli)
{
    if (!cpu_milli || cpu_milli > INT64_MAX / CPU_PERIOD_US) return 0;
    int64_t quota = cpu_milli * CPU_PERIOD_US / 1000;
    return quota < QUOTA_MIN ? QUOTA_MIN : quota;
}

/* Returns each container's equal share of the memory that the pod requests beyond its containers' requests. */
static int64_t shared_request(struct mp spec)
{
    bool ignored;
    int64_t whole = amount_in(mp_get(spec, "resources"), "requests", "memory"), sharers = 0;
    int64_t rest = whole - amount_of_containers(spec, "requests", "memory", &ignored);
    pod_each_container(it, spec)
        sharers += it.list == CONTAINERS_REGULAR || container_is_sidecar(it.value);
    return whole && rest > 0 && sharers ? rest / sharers : 0;
}

/* Returns the smallest memory request among the pod's regular containers. */
static int64_t least_request(struct mp spec)
{
    int64_t least = INT64_MAX;
    mp_each(it, mp_get(spec, "containers")) {
        int64_t one = amount_in(mp_get(it.value, "resources"), "requests", "memory");
        if (one < least) least = one;
    }
    return least;
}

/* The kernel kills the processes with the highest scores first. These are the processes of pods that requested nothing,
 * followed by those that use more memory than they requested. */
static int64_t oom_score(const struct container_plan *plan)
{
    struct mp spec = mp_get(plan->pod->body, "spec");
    const char *qos = pod_qos_class(spec);
    bool critical = mp_is(mp_get(spec, "priorityClassName"), "system-node-critical") &&
                    mp_i64(mp_get(spec, "priority"), 0) >= NODE_CRITICAL_PRIORITY;
    if (critical || !strcmp(qos, "Guaranteed")) return OOM_PROTECTED;
    if (!strcmp(qos, "BestEffort")) return OOM_FIRST;
    int64_t request = amount_in(mp_get(plan->container, "resources"), "requests", "memory");
    if (container_is_sidecar(plan->container)) {
        /* A sidecar must live as long as the containers that it serves. */
        int64_t least = least_request(spec);
        if (least > request) request = least;
    }
    request = sum_or_most(request, shared_request(spec));
    int64_t memory = plan->node->memory > 0 ? plan->node->memory : INT64_MAX;
    int64_t score = request >= memory ? 0 : 1000 - (int64_t)((__int128)1000 * request / memory);
    return score < 1000 + OOM_PROTECTED ? 1000 + OOM_PROTECTED
           : score >= OOM_FIRST         ? OOM_FIRST - 1
                                        : score;
}

static void add_page_limit(struct arena *arena, Cri__Resources *r, int64_t page, struct mp quantity)
{
    int64_t amount = 0;
    mem_auto char *label = huge_page_label(page);
    Cri__HugepageLimit *limit = CONFIG_NEW(arena, Cri__HugepageLimit, CRI__HUGEPAGE_LIMIT__INIT);
    (void)quantity_value(mp_str(quantity), &amount);
    limit->page_size = arena_text(arena, str_of(label));
    limit->limit = (uint64_t)amount;
    CONFIG_ADD(arena, r, hugepage_limits, limit);
}

/* A container without a limit shares the pod-level pages, but gets none of another container's. */
static void add_huge_pages(const struct container_plan *plan, struct arena *arena,
                           Cri__Resources *r)
{
    struct mp spec = mp_get(plan->pod->body, "spec");
    struct mp limits = mp_path(plan->container, "resources.limits");
    mp_each(it, limits) {
        int64_t page = huge_page_size(it.key);
        /* Charts often set 0 for a size that the kernel lacks, for which the runtime would find no cgroup file. */
        bool is_absent =
            mp_is(it.value, "0") && mp_get_str(plan->node->huge_pages, it.key).type == MP_END;
        if (page && !is_absent) add_page_limit(arena, r, page, it.value);
    }
    mp_each(it, plan->node->huge_pages) {
        int64_t page = huge_page_size(it.key);
        if (mp_get_str(limits, it.key).type == MP_END && pod_huge_pages(spec, page))
            add_page_limit(arena, r, page, mp_get_str(mp_path(spec, "resources.limits"), it.key));
    }
}

/* Containers get no swap, as under a kubelet's default NoSwap. cgroup v1 can limit only the sum of memory and swap.
 * Without swap accounting, a runtime would fail to start a container that has such a limit. */
static void deny_swap(const struct node_offer *node, struct arena *arena, Cri__Resources *r)
{
    if (!node->swap_accounting) return;
    if (node->unified)
        CONFIG_ADD(arena, r, unified, config_entry(arena, STR("memory.swap.max"), STR("0")));
    else
        r->memory_swap_limit_in_bytes = r->memory_limit_in_bytes;
}

Cri__Resources *config_resources(const struct container_plan *plan, struct arena *arena)
{
    Cri__Resources *r = CONFIG_NEW(arena, Cri__Resources, CRI__RESOURCES__INIT);
    r->oom_score_adj = oom_score(plan);
    if (plan->node->no_limits) return r;
    struct mp own = mp_get(plan->container, "resources");
    int64_t cpu_limit = limit_of(plan, "cpu"), cpu_request = amount_in(own, "requests", "cpu");
    bool requested = mp_path(own, "requests.cpu").type == MP_STR;
    r->cpu_shares = shares_of(requested ? cpu_request : cpu_limit);
    r->cpu_quota = quota_of(cpu_limit);
    if (r->cpu_quota) r->cpu_period = CPU_PERIOD_US;
    r->memory_limit_in_bytes = limit_of(plan, "memory");
    add_huge_pages(plan, arena, r);
    /* This makes the OOM killer kill the whole container, which is then restarted, rather than one of its processes. */
    if (plan->node->unified)
        CONFIG_ADD(arena, r, unified, config_entry(arena, STR("memory.oom.group"), STR("1")));
    deny_swap(plan->node, arena, r);
    return r;
}

/* --- pods --- */

void pod_cgroup_path(const struct pod_context *pod, struct buf *out)
{
    const char *qos = pod_qos_class(mp_get(pod->body, "spec"));
    buf_printf(out, "/kubepods%s/pod%.*s",
               !strcmp(qos, "Burstable")    ? "/burstable"
               : !strcmp(qos, "BestEffort") ? "/besteffort"
                                            : "",
               STR_ARGS(pod->uid));
}

struct cgroup_limits pod_cgroup_limits(struct mp spec)
{
    bool ignored, cpu_limited, memory_limited;
    int64_t request = amount_of_pod(spec, "requests", "cpu", &ignored);
    int64_t cpu = amount_of_pod(spec, "limits", "cpu", &cpu_limited);
    int64_t memory = amount_of_pod(spec, "limits", "memory", &memory_limited);
    return (struct cgroup_limits){
        .cpu_shares = shares_of(request),
        .cpu_quota = cpu_limited ? quota_of(cpu) : 0,
        .memory = memory_limited ? memory : 0,
    };
}

#include "bench/builtin/moves.h"

#include "base/mem.h"

struct moving_pod {
    bool again, fails, bound, failed, lost;
    char name[];
};

struct lost_node {
    uint64_t since_ns;
    char name[];
};

void moves_lose_node(struct moves *m, const char *name, uint64_t now_ns)
{
    size_t n = strlen(name);
    struct lost_node *node = mem_zalloc(sizeof *node + n + 1);
    memcpy(node->name, name, n);
    node->since_ns = now_ns;
    mem_free(map_put(&m->nodes, node->name, n, node));
}

static struct moving_pod *find_pod(struct moves *m, struct str name, struct mp metadata)
{
    struct moving_pod *pod = map_get(&m->pods, name.p, name.n);
    if (pod) return pod;
    pod = mem_zalloc(sizeof *pod + name.n + 1);
    memcpy(pod->name, name.p, name.n);
    map_put(&m->pods, pod->name, name.n, pod);
    pod->again = m->originals ? m->seen >= m->originals : strstr(pod->name, BENCH_AGAIN) != NULL;
    pod->fails = mp_get(mp_get(metadata, "annotations"), "sim.logship/exit-code").type != MP_END;
    m->seen++;
    return pod;
}

static bool has_failed(struct mp status)
{
    struct mp first = mp_at(mp_get(status, "containerStatuses"), 0);
    return mp_is(mp_get(status, "phase"), "Failed") || mp_i64(mp_get(first, "restartCount"), 0);
}

static void pod_bound(struct moves *m, struct moving_pod *pod, uint64_t now_ns)
{
    pod->bound = true;
    if (!pod->again || m->placed == m->lost) return;
    mem_grow(m->placed_ms, m->placed, m->placed_cap, 64);
    m->placed_ms[m->placed] = (double)(now_ns - m->since_ns[m->placed]) / 1e6;
    m->placed++;
}

/* `by_itself` means that the pod's containers have failed permanently. Otherwise, its node was lost or someone is
 * deleting the pod. */
static void pod_lost(struct moves *m, struct moving_pod *pod, bool by_itself, struct str host,
                     uint64_t now_ns)
{
    const struct lost_node *node = by_itself ? NULL : map_get(&m->nodes, host.p, host.n);
    pod->lost = true;
    if (!by_itself) m->displaced++;
    if (pod->fails && !pod->failed) m->settled++;
    mem_grow(m->since_ns, m->lost, m->lost_cap, 64);
    m->since_ns[m->lost++] = node ? node->since_ns : now_ns;
}

const char *moves_observe(struct moves *m, struct mp object, bool deleted, uint64_t now_ns)
{
    struct mp metadata = mp_get(object, "metadata"), status = mp_get(object, "status");
    struct str host = mp_str(mp_path(object, "spec.nodeName"));
    struct moving_pod *pod = find_pod(m, mp_str(mp_get(metadata, "name")), metadata);
    if (!pod->bound && host.n) pod_bound(m, pod, now_ns);
    if (!pod->failed && !pod->lost && has_failed(status)) {
        pod->failed = true;
        m->failed++;
        m->settled += pod->fails;
    }
    bool by_itself = mp_is(mp_get(status, "phase"), "Failed"),
         ends = by_itself || deleted || mp_get(metadata, "deletionTimestamp").type != MP_END;
    if (pod->lost || !ends) return NULL;
    pod_lost(m, pod, by_itself, host, now_ns);
    return pod->name;
}

static void free_all(struct map *m)
{
    void *value;
    for (size_t i = 0; (value = map_next(m, &i));) mem_free(value);
    map_free(m);
}

void moves_free(struct moves *m)
{
    free_all(&m->pods);
    free_all(&m->nodes);
    mem_free(m->since_ns);
    mem_free(m->placed_ms);
}

#include "proto/node/kubelet.h"

#include "base/mem.h"
#include "proto/node/node_features.h"
#include "proto/object/pod.h"

enum { WINDOW_MS = 10 * 1000 }; /* A kubelet averages CPU usage over roughly this period. */

/* --- nodes --- */

static struct str node_version(const struct object *node)
{
    return mp_str(status_path(node->status, "nodeInfo.kubeletVersion"));
}

static bool version_is_ours(struct str version)
{
    return version.n && memmem(version.p, version.n, "logship", strlen("logship"));
}

bool node_is_simulated(const struct object *node)
{
    return str_starts(mp_str(status_path(node->status, "nodeInfo.containerRuntimeVersion")),
                      "sim://");
}

bool node_runs_kubelet(const struct object *node)
{
    struct str version = node_version(node);
    return version.n && !version_is_ours(version) && !node_is_simulated(node) &&
           mp_i64(status_path(node->status, "daemonEndpoints.kubeletEndpoint.Port"), 0) > 0;
}

bool node_runs_agent(const struct object *node)
{
    return version_is_ours(node_version(node)) && !node_is_simulated(node);
}

bool node_runs_older_agent(const struct object *node)
{
    return node_features_lacking(doc_root(status_doc(node->status))) & NODE_OWNED_MIRRORS;
}

static struct str node_address_of_type(const struct object *node, const char *type)
{
    mp_each(it, status_path(node->status, "addresses"))
        if (mp_is(mp_get(it.value, "type"), type)) return mp_str(mp_get(it.value, "address"));
    return (struct str){0};
}

int node_server_address(const struct object *node, struct buf *out, struct error *err)
{
    int64_t port = mp_i64(status_path(node->status, "daemonEndpoints.kubeletEndpoint.Port"), 0);
    struct str address = node_address_of_type(node, "InternalIP");
    if (!address.n) address = node_address_of_type(node, "ExternalIP");
    if (!address.n || port < 1 || port > 65535)
        return error_set(err, E_NOTFOUND,
                         "node \"%s\" does not report an address and port for logs",
                         node->id->name);
    bool six = memchr(address.p, ':', address.n) != NULL;
    buf_printf(out, "%s%.*s%s:%d", six ? "[" : "", STR_ARGS(address), six ? "]" : "", (int)port);
    return 0;
}

/* --- the summary --- */

struct pod_stats {
    struct usage_sample *items;
    size_t count, cap;
};

static void stats_add(struct pod_stats *all, struct mp stats, struct uid pod, uint32_t container)
{
    int64_t nanocores = mp_i64(mp_path(stats, "cpu.usageNanoCores"), -1),
            memory = mp_i64(mp_path(stats, "memory.workingSetBytes"), -1);
    if (nanocores < 0 || nanocores / 1000 > UINT32_MAX || memory < 0 || memory > INT64_MAX / 1000)
        return;
    mem_grow(all->items, all->count, all->cap, 16);
    all->items[all->count++] = (struct usage_sample){.pod = pod,
                                                     .memory = (uint64_t)memory,
                                                     .cpu = (uint32_t)(nanocores / 1000),
                                                     .container = container};
}

/* The UID must be checked because an earlier pod may have had the same name. A static pod has its own UID, which its
 * mirror pod records in an annotation. */
static bool pod_has_uid(const struct object *pod, struct str text)
{
    struct mp annotations = doc_path(pod->body, "metadata.annotations");
    struct uid uid;
    if (uid_parse(text, &uid) && uid_equal(&uid, &pod->id->uid)) return true;
    return text.n && str_eq(text, mp_str(mp_get(annotations, MIRROR_ANNOTATION)));
}

static bool container_find(const struct object *pod, struct str name, uint32_t *place)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers"};
    *place = 0;
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        mp_each(it, doc_path(pod->body, lists[i])) {
            if (str_eq(mp_str(mp_get(it.value, "name")), name)) return true;
            ++*place;
        }
    return false;
}

struct usage_report *kubelet_usage_read(struct mp summary, kubelet_pod_fn *find_pod, void *ctx)
{
    struct pod_stats all = {0};
    stats_add(&all, mp_get(summary, "node"), (struct uid){0}, 0);
    mp_each(p, mp_get(summary, "pods")) {
        struct mp reference = mp_get(p.value, "podRef");
        const struct object *pod = find_pod(ctx, mp_str(mp_get(reference, "namespace")),
                                            mp_str(mp_get(reference, "name")));
        if (!pod || !pod_has_uid(pod, mp_str(mp_get(reference, "uid")))) continue;
        mp_each(c, mp_get(p.value, "containers")) {
            uint32_t place;
            if (container_find(pod, mp_str(mp_get(c.value, "name")), &place))
                stats_add(&all, c.value, pod->id->uid, place);
        }
    }
    buf_auto struct buf encoded = BUF_INIT;
    usage_write(WINDOW_MS, all.items, all.count, &encoded);
    mem_free(all.items);
    struct usage_report *report = usage_read(mp_read_buf(&encoded));
    report->is_polled = true;
    return report;
}

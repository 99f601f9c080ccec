/* Writes the metrics of the pods' volumes and logs. Their sizes are those of the last periodic measurement. */
#include "node/agent/agent_pages.h"

#include "base/metric_text.h"
#include "node/agent/agent_pod.h"
#include "node/volumes/volume_usage.h"
#include "node/volumes/volumes.h"

#include <inttypes.h>

static uint64_t claim_stat(const struct claim_stats *c, unsigned which)
{
    const struct fs_usage *u = &c->usage;
    const uint64_t all[] = {u->size, u->free, u->used, u->inodes, u->inodes_free, u->inodes_used};
    return all[which];
}

/* A PersistentVolumeClaim that is reported only once, even if several pods on the node share it. */
struct shared_claim {
    char *key; /* The key has the form "namespace/name". */
    const char *ns;
    const struct claim_stats *stats;
};

static size_t find_claims(const struct agent *a, struct shared_claim **out)
{
    const struct agent_pod *p;
    struct map known = {0};
    size_t count = 0, cap = 0;
    *out = NULL;
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        for (size_t k = 0; p->worker.sandbox == SANDBOX_READY && k < p->stats.claim_count; k++) {
            const struct claim_stats *c = &p->stats.claims[k];
            char *key = mem_printf("%s/%s", p->brief.ns, c->name);
            if (map_get(&known, key, strlen(key))) {
                mem_free(key);
                continue;
            }
            map_put(&known, key, strlen(key), key);
            mem_grow(*out, count, cap, 16);
            (*out)[count++] = (struct shared_claim){key, p->brief.ns, c};
        }
    map_free(&known);
    return count;
}

static void put_claims(const struct agent *a, struct buf *text)
{
    static const struct {
        const char *name, *help;
    } stats[] = {
        {.name = "kubelet_volume_stats_capacity_bytes", .help = "Capacity in bytes of the volume"},
        {.name = "kubelet_volume_stats_available_bytes",
         .help = "Number of available bytes in the volume"},
        {.name = "kubelet_volume_stats_used_bytes", .help = "Number of used bytes in the volume"},
        {.name = "kubelet_volume_stats_inodes", .help = "Maximum number of inodes in the volume"},
        {.name = "kubelet_volume_stats_inodes_free", .help = "Number of free inodes in the volume"},
        {.name = "kubelet_volume_stats_inodes_used", .help = "Number of used inodes in the volume"},
    };
    struct shared_claim *claims;
    size_t count = find_claims(a, &claims);
    for (unsigned f = 0; f < COUNT_OF(stats); f++) {
        metric_begin(text, stats[f].name, "gauge", stats[f].help);
        for (size_t i = 0; i < count; i++)
            buf_printf(text, "%s{namespace=\"%s\",persistentvolumeclaim=\"%s\"} %" PRIu64 "\n",
                       stats[f].name, claims[i].ns, claims[i].stats->name,
                       claim_stat(claims[i].stats, f));
    }
    for (size_t i = 0; i < count; i++) mem_free(claims[i].key);
    mem_free(claims);
}

static void put_log_sizes(const struct agent *a, struct buf *text)
{
    static const char name[] = "kubelet_container_log_filesystem_used_bytes";
    const struct agent_pod *p;
    metric_begin(text, name, "gauge", "Disk space that the logs of a container take.");
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        for (size_t k = 0; p->worker.sandbox == SANDBOX_READY && k < p->disks.count; k++) {
            const struct pod_disk *disk = &p->disks.items[k];
            if (disk->kind != POD_DISK_LOGS) continue;
            buf_printf(
                text, "%s{container=\"%s\",namespace=\"%s\",pod=\"%s\",uid=\"%s\"} %" PRIu64 "\n",
                name, disk->name, p->brief.ns, p->brief.name, p->brief.uid, disk->usage.used);
        }
    }
}

/* A pod's volumes are set up together with its sandbox, and count as actual once that has succeeded. */
static void put_volume_counts(const struct agent *a, struct buf *text)
{
    static const char name[] = "volume_manager_total_volumes";
    unsigned desired[VOLUME_PLUGINS] = {0}, actual[VOLUME_PLUGINS] = {0};
    const struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        for (struct mp_iter it = mp_items(doc_path(p->brief.body, "spec.volumes"));
             volumes_next_used(doc_root(p->brief.body), &it);) {
            unsigned plugin = volume_plugin_of(it.value);
            desired[plugin] += !agent_pod_is_finished(p);
            actual[plugin] += p->worker.sandbox == SANDBOX_READY;
        }
    }
    metric_begin(text, name, "gauge", "Volumes that pods have, and volumes that they need.");
    for (unsigned i = 0; i < VOLUME_PLUGINS; i++) {
        if (!desired[i] && !actual[i]) continue;
        buf_printf(text, "%s{plugin_name=\"%s\",state=\"actual_state_of_world\"} %u\n", name,
                   volume_plugin_name(i), actual[i]);
        buf_printf(text, "%s{plugin_name=\"%s\",state=\"desired_state_of_world\"} %u\n", name,
                   volume_plugin_name(i), desired[i]);
    }
}

void agent_put_storage(const struct agent *a, struct buf *text)
{
    put_claims(a, text);
    put_log_sizes(a, text);
    put_volume_counts(a, text);
}

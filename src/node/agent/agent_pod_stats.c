/* Writes metrics of the pods' network traffic and PersistentVolumeClaims, as measured by the last housekeeping run. */
#include "node/agent/agent.h"

#include "base/metric_text.h"

#include <inttypes.h>

static void put_traffic(const struct agent *a, bool sent, enum traffic_counter which,
                        struct buf *text)
{
    static const struct {
        const char *name, *help;
    } stats[] = {
        [TRAFFIC_BYTES] = {.name = "bytes", .help = "bytes"},
        [TRAFFIC_PACKETS] = {.name = "packets", .help = "packets"},
        [TRAFFIC_ERRORS] = {.name = "errors", .help = "errors"},
        [TRAFFIC_DROPPED] = {.name = "packets_dropped", .help = "packets that were dropped"},
    };
    const struct agent_pod *p;
    const char *way = sent ? "transmit" : "receive";
    buf_auto struct buf name = BUF_INIT, help = BUF_INIT;
    buf_printf(&name, "container_network_%s_%s_total", way, stats[which].name);
    buf_printf(&help, "Cumulative count of %s, %s", stats[which].help,
               sent ? "transmitted" : "received");
    metric_begin(text, name.data, "counter", help.data);
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        const struct pod_traffic *t = &p->stats.traffic;
        if (!t->interface[0]) continue;
        buf_printf(text, "%s{interface=\"%s\",namespace=\"%s\",pod=\"%s\"} %" PRIu64 "\n",
                   name.data, t->interface, p->brief.ns, p->brief.name,
                   (sent ? t->sent : t->received)[which]);
    }
}

void agent_put_traffic(const struct agent *a, struct buf *text)
{
    for (int sent = 0; sent < 2; sent++)
        for (int i = 0; i < TRAFFIC_COUNTERS; i++)
            put_traffic(a, sent, (enum traffic_counter)i, text);
}

static uint64_t claim_stat(const struct claim_stats *c, unsigned which)
{
    const uint64_t all[] = {c->size,   c->free,        c->used,
                            c->inodes, c->inodes_free, c->inodes - c->inodes_free};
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
        for (size_t k = 0; k < p->stats.claim_count; k++) {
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

void agent_put_claims(const struct agent *a, struct buf *text)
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

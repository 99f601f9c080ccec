/* Measures the speed of the placement loop for pods with inter-pod rules. Each Deployment has its own labels, and its
 * pods have anti-affinity to each other or are spread evenly. */
#include "base/mem.h"
#include "bench/placement/fixtures.h"
#include "bench/placement/placement.h"

enum { ZONES = 3 };

static void put_anti_affinity(struct buf *json, const char *about, bool preferred)
{
    buf_puts(json, "\"affinity\":{\"podAntiAffinity\":{");
    if (preferred)
        buf_printf(json,
                   "\"preferredDuringSchedulingIgnoredDuringExecution\":[{\"weight\":100,"
                   "\"podAffinityTerm\":{%s\"host\"}}]}},",
                   about);
    else
        buf_printf(json, "\"requiredDuringSchedulingIgnoredDuringExecution\":[{%s\"host\"}]}},",
                   about);
}

static void put_spread(struct buf *json, const char *about, bool preferred)
{
    static const char *const keys[] = {"zone", "host"};
    buf_puts(json, "\"topologySpreadConstraints\":[");
    for (unsigned i = 0; i < 2; i++)
        buf_printf(json, "%s{\"maxSkew\":1,\"whenUnsatisfiable\":\"%s\",%s\"%s\"}", i ? "," : "",
                   preferred ? "ScheduleAnyway" : "DoNotSchedule", about, keys[i]);
    buf_puts(json, "],");
}

static struct doc *pod_with_rules(const struct placement_request *b, unsigned long long deployment)
{
    buf_auto struct buf json = BUF_INIT;
    mem_auto char *about = mem_printf(
        "\"labelSelector\":{\"matchLabels\":{\"app\":\"app-%llu\"}},\"topologyKey\":", deployment);
    buf_printf(&json,
               "{\"metadata\":{\"labels\":{\"app\":\"app-%llu\"},\"ownerReferences\":[{\"uid\":"
               "\"%llu\",\"controller\":true}]},\"spec\":{",
               deployment, deployment);
    if (b->anti_affinity) put_anti_affinity(&json, about, b->preferred);
    if (b->spread) put_spread(&json, about, b->preferred);
    buf_puts(&json, "\"containers\":[{\"resources\":{\"requests\":{\"cpu\":\"10m\"}}}]}}");
    return bench_doc(json.data);
}

double bench_rules(const struct placement_request *b)
{
    struct placer p;
    placer_init(&p);
    p.strategy = b->strategy;
    for (uint64_t i = 0; i < b->nodes; i++) {
        mem_auto char *labels = mem_printf("\"host\":\"node-%llu\",\"zone\":\"zone-%u\"",
                                           (unsigned long long)i, (unsigned)(i % ZONES));
        bench_add_node(&p, i, &(struct bench_node){labels, "64", "256Gi", "1000"});
    }
    uint64_t deployments = (b->pods + b->replicas - 1) / b->replicas;
    mem_auto struct doc **docs = mem_alloc(deployments * sizeof(struct doc *));
    for (uint64_t i = 0; i < deployments; i++) docs[i] = pod_with_rules(b, i);
    return bench_place(&p, b->pods, docs, deployments, b->replicas);
}

#include "bench/placement/placement.h"

#include "actors/scheduler/preemption/preemption.h"
#include "actors/scheduler/ranking/placer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "bench/measure/comparison.h"
#include "bench/measure/cost.h"
#include "bench/servers/children.h"
#include "proto/codec/json.h"
#include "terminal/print.h"

struct bench_node {
    const char *labels; /* The node's labels as JSON members, such as "\"disk\":\"ssd\"". */
    const char *cpu, *memory, *pods;
};

/* Returns the CPU time of this thread in seconds. */
static double bench_thread_s(void)
{
    return (double)clock_read_us(CLOCK_THREAD_CPUTIME_ID) / 1e6;
}

static struct doc *bench_doc(const char *json)
{
    buf_auto struct buf packed = BUF_INIT;
    return json_parse(json, strlen(json), &packed, NULL) ? NULL : doc_from_buf(&packed);
}

static void bench_add_node(struct placer *p, uint64_t number, const struct bench_node *node)
{
    mem_auto char *name = mem_printf("node-%llu", (unsigned long long)number);
    mem_auto char *body = mem_printf("{\"metadata\":{\"labels\":{%s}},\"spec\":{}}", node->labels);
    mem_auto char *status =
        mem_printf("{\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}],\"allocatable\":"
                   "{\"cpu\":\"%s\",\"memory\":\"%s\",\"pods\":\"%s\"}}",
                   node->cpu, node->memory, node->pods);
    struct object *object =
        object_new(ident_new(kind_node, NULL, str_of(name)), bench_doc(body), bench_doc(status));
    placer_put_node(p, object);
    object_unref(object);
}

/* Places `pods` pods, which take `replicas` in a row from each body in turn, and returns pods per second. It frees the
 * placer and the bodies. */
static double bench_place(struct placer *p, uint64_t pods, struct doc **docs, uint64_t count,
                          uint64_t replicas)
{
    double start = bench_thread_s();
    uint64_t placed = 0;
    for (; count && placed < pods; placed++) {
        const struct pod_view *view = placer_view(p, NULL, docs[placed / replicas % count]);
        int64_t node = placer_best(p, view);
        if (node < 0) break;
        placer_use(p, p->nodes.rows[node].name, view, 1);
    }
    double seconds = bench_thread_s() - start;
    placer_free(p);
    for (uint64_t i = 0; i < count; i++) doc_unref(docs[i]);
    return (double)placed / seconds;
}

/* --- preemption --- */

/* Measures the speed of preemption alone. Every node is full, so new pods must evict others. */

enum { PODS_PER_NODE = 100, SIZES = 4 };

struct full_cluster {
    struct placer placer;
    struct preemption preemption;
    struct doc *low[SIZES], *high;
    uint64_t order;
};

static struct doc *pod_of(int priority, unsigned milli)
{
    mem_auto char *json =
        mem_printf("{\"spec\":{\"priority\":%d,\"containers\":[{\"resources\":{\"requests\":"
                   "{\"cpu\":\"%um\",\"memory\":\"%uMi\"}}}]}}",
                   priority, milli, milli);
    return bench_doc(json);
}

static void add_pod(struct full_cluster *c, istr node, struct doc *body)
{
    struct resident pod = {.order = ++c->order,
                           .pod = placer_view(&c->placer, NULL, body),
                           .start_s = (uint32_t)(c->order / 100)};
    preemption_add(&c->preemption, node, &pod);
}

static void fill(struct full_cluster *c, uint64_t nodes)
{
    placer_init(&c->placer);
    preemption_init(&c->preemption, &c->placer);
    for (unsigned i = 0; i < SIZES; i++) c->low[i] = pod_of((int)i % 2, 90 + 10 * i);
    c->high = pod_of(1000, 150);
    for (uint64_t i = 0; i < nodes; i++)
        bench_add_node(&c->placer, i, &(struct bench_node){"", "10", "10Gi", "110"});
    for (uint64_t i = 0; i < nodes; i++)
        for (unsigned k = 0; k < PODS_PER_NODE; k++)
            add_pod(c, c->placer.nodes.rows[i].name, c->low[(i + k) % SIZES]);
}

/* Removes all victims of the last preemption decision, as if they had terminated immediately. */
static void evict(struct full_cluster *c, int64_t node)
{
    const struct victims *v = &c->preemption.victims;
    istr name = c->placer.nodes.rows[node].name;
    for (uint32_t i = v->count; i-- > v->first;) {
        if (!v->goes[i]) continue;
        struct resident gone = c->preemption.residents.nodes[node].at[i];
        preemption_remove(&c->preemption, name, &gone);
    }
}

/* Returns pods per second. */
static double bench_preempt(uint64_t nodes, uint64_t pods)
{
    struct full_cluster *c = mem_new(struct full_cluster);
    fill(c, nodes);
    const struct pod_view *view = placer_view(&c->placer, NULL, c->high);
    double start = bench_thread_s();
    uint64_t placed = 0;
    for (; placed < pods; placed++) {
        int64_t node = placer_best(&c->placer, view);
        if (node < 0 && (node = preemption_best(&c->preemption, view)) >= 0) evict(c, node);
        if (node < 0) break;
        add_pod(c, c->placer.nodes.rows[node].name, c->high);
    }
    double seconds = bench_thread_s() - start;
    preemption_clear(&c->preemption);
    placer_free(&c->placer);
    for (unsigned i = 0; i < SIZES; i++) doc_unref(c->low[i]);
    doc_unref(c->high);
    mem_free(c);
    return (double)placed / seconds;
}

/* --- inter-pod rules --- */

/* Measures the speed of the placement loop for pods with inter-pod rules. Each Deployment has its own labels, and its
 * pods have anti-affinity to each other or are spread evenly. */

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

static double bench_rules(const struct placement_request *b)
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

/* --- the benchmarks --- */

static double place_many(const struct placement_request *b, const char *const *bodies,
                         unsigned count)
{
    struct placer p;
    struct doc *docs[64];
    placer_init(&p);
    p.strategy = b->strategy;
    for (uint64_t i = 0; i < b->nodes; i++)
        bench_add_node(&p, i,
                       &(struct bench_node){i % 4 ? "\"disk\":\"hdd\"" : "\"disk\":\"ssd\"", "64",
                                            "256Gi", "1000"});
    for (unsigned i = 0; i < count; i++) docs[i] = bench_doc(bodies[i]);
    return bench_place(&p, b->pods, docs, count, 1);
}

#define POD(extra, request)                                                                        \
    "{\"metadata\":{\"ownerReferences\":[{\"uid\":\"" request "\",\"controller\":true}]},"         \
    "\"spec\":{" extra                                                                             \
    "\"containers\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"" request "\"}}}]}}"

#define PLACE_RESULTS(b, ...)                                                                      \
    RECORD(FIELD_TEXT("bench", "place"), FIELD_UINT("nodes", (b)->nodes),                          \
           FIELD_UINT("pods", (b)->pods), __VA_ARGS__)

static void measure_preemption(const struct placement_request *b)
{
    double per_s = bench_preempt(b->nodes, b->pods);
    if (b->json)
        bench_print(PLACE_RESULTS(b, FIELD_ROUNDED("preemptions_per_s", per_s)));
    else
        printf("preemption alone, %llu full nodes, %llu pods: %.0f/s\n", b->nodes, b->pods, per_s);
}

static void measure_rules(const struct placement_request *b)
{
    double per_s = bench_rules(b);
    if (b->json)
        bench_print(PLACE_RESULTS(b, FIELD_UINT("replicas", b->replicas),
                                  FIELD_ROUNDED("with_rules_per_s", per_s)));
    else
        printf("placement loop alone, %llu nodes, %llu pods with rules, %llu per Deployment: "
               "%.0f/s\n",
               b->nodes, b->pods, b->replicas, per_s);
}

static void measure_templates(const struct placement_request *b)
{
    static const char *const one[] = {POD("", "10m")};
    static const char *const selector[] = {POD("\"nodeSelector\":{\"disk\":\"ssd\"},", "10m")};
    static const char *const shapes[] = {POD("", "10m"), POD("", "11m"), POD("", "12m"),
                                         POD("", "13m"), POD("", "14m"), POD("", "15m"),
                                         POD("", "16m"), POD("", "17m")};
    double per_s = place_many(b, one, 1);
    double selector_per_s = place_many(b, selector, 1);
    double shapes_per_s = place_many(b, shapes, 8);
    if (b->json) {
        bench_print(PLACE_RESULTS(b, FIELD_ROUNDED("one_shape_per_s", per_s),
                                  FIELD_ROUNDED("selector_per_s", selector_per_s),
                                  FIELD_ROUNDED("eight_shapes_per_s", shapes_per_s)));
        return;
    }
    printf("placement loop alone, %llu nodes, %llu pods\n", b->nodes, b->pods);
    printf("%-28s %.0f/s\n", "pods of one template", per_s);
    printf("%-28s %.0f/s\n", "with a node selector", selector_per_s);
    printf("%-28s %.0f/s\n", "eight templates in turn", shapes_per_s);
}

void placement_measure(const struct placement_request *b)
{
    (b->full                         ? measure_preemption
     : b->anti_affinity || b->spread ? measure_rules
                                     : measure_templates)(b);
}

int placement_compare(const struct placement_request *b, const char *other, size_t rounds,
                      struct error *err)
{
    mem_auto char *nodes = mem_printf("--nodes=%llu", b->nodes),
                  *pods = mem_printf("--pods=%llu", b->pods),
                  *replicas = mem_printf("--replicas=%llu", b->replicas);
    const char *argv[16] = {NULL, "bench", "place", "--output=json", nodes, pods, replicas};
    const char **next = argv + 1;
    while (*next) next++;
    if (b->full) *next++ = "--full";
    if (b->anti_affinity) *next++ = "--anti-affinity";
    if (b->spread) *next++ = "--spread";
    if (b->preferred) *next++ = "--preferred";
    if (b->strategy == MOST_ALLOCATED) *next = "--scoring-strategy=MostAllocated";
    mem_auto struct buf *results = mem_zalloc(2 * rounds * sizeof *results);
    int rc = 0;
    for (size_t i = 0; !rc && i < 2 * rounds; i++) {
        print_line(stderr, "round %zu of %zu, %s", i / 2 + 1, rounds, i % 2 ? other : "this build");
        argv[0] = i % 2 ? other : "/proc/self/exe";
        rc = child_capture(argv, &results[i % 2 * rounds + i / 2], err);
    }
    if (!rc) rc = comparison_print(results, rounds, b->json, err);
    for (size_t i = 0; i < 2 * rounds; i++) buf_free(&results[i]);
    return rc;
}

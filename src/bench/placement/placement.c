#include "bench/placement/placement.h"

#include "base/mem.h"
#include "bench/measure/comparison.h"
#include "bench/measure/cost.h"
#include "bench/placement/fixtures.h"
#include "bench/servers/children.h"
#include "terminal/print.h"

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

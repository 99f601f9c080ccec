/* Measures the speed of the scheduler's placement loop alone, without Raft, the log or the network. */
#include "bench/builtin/builtin.h"
#include "bench/placement/fixtures.h"

static double place_many(const struct bench_request *b, const char *const *bodies, unsigned count)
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
    double start = bench_thread_s();
    uint64_t placed = 0;
    for (uint64_t i = 0; i < b->pods; i++) {
        const struct pod_view *view = placer_view(&p, NULL, docs[i % count]);
        int64_t place = placer_best(&p, view);
        if (place < 0) break;
        placer_use(&p, p.nodes.rows[place].name, view, 1);
        placed++;
    }
    double seconds = bench_thread_s() - start;
    placer_free(&p);
    for (unsigned i = 0; i < count; i++) doc_unref(docs[i]);
    return (double)placed / seconds;
}

#define POD(extra, request)                                                                        \
    "{\"metadata\":{\"ownerReferences\":[{\"uid\":\"" request "\",\"controller\":true}]},"         \
    "\"spec\":{" extra                                                                             \
    "\"containers\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":\"" request "\"}}}]}}"

void bench_place(const struct bench_request *b, struct place_results *out)
{
    static const char *const one[] = {POD("", "10m")};
    static const char *const selector[] = {POD("\"nodeSelector\":{\"disk\":\"ssd\"},", "10m")};
    static const char *const shapes[] = {POD("", "10m"), POD("", "11m"), POD("", "12m"),
                                         POD("", "13m"), POD("", "14m"), POD("", "15m"),
                                         POD("", "16m"), POD("", "17m")};
    out->per_s = place_many(b, one, 1);
    out->selector_per_s = place_many(b, selector, 1);
    out->shapes_per_s = place_many(b, shapes, 8);
}

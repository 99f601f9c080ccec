#include "bench/placement/fixtures.h"

#include "base/clock.h"
#include "base/mem.h"
#include "proto/codec/json.h"

double bench_thread_s(void)
{
    return (double)clock_read_us(CLOCK_THREAD_CPUTIME_ID) / 1e6;
}

struct doc *bench_doc(const char *json)
{
    buf_auto struct buf packed = BUF_INIT;
    return json_parse(json, strlen(json), &packed, NULL) ? NULL : doc_from_buf(&packed);
}

void bench_add_node(struct placer *p, uint64_t number, const struct bench_node *node)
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

double bench_place(struct placer *p, uint64_t pods, struct doc **docs, uint64_t count,
                   uint64_t replicas)
{
    double start = bench_thread_s();
    uint64_t placed = 0;
    for (; placed < pods; placed++) {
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

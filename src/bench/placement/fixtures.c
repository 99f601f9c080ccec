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

/* Reports the CPU and memory usage of a simulated node's pods, as specified by their annotations. */
#include "node/sim/sim_internal.h"

#include "proto/node/usage.h"

struct stats {
    /* The first sample is that of the node, and holds the sum of the others. */
    struct usage_sample *at;
    size_t count, cap;
};

static void add_pod(const struct sim_pod *pod, const struct sim_behavior *play, struct stats *f)
{
    struct mp containers = doc_path(pod->body, "spec.containers");
    if (pod->state != SIM_RUNNING || containers.type != MP_ARRAY) return;
    for (uint32_t i = 0; i < containers.count; i++) {
        mem_grow(f->at, f->count, f->cap, 16);
        f->at[f->count++] = (struct usage_sample){
            .pod = pod->uid, .memory = play->memory, .cpu = play->cpu, .container = i};
        f->at[0].cpu += play->cpu;
        f->at[0].memory += play->memory;
    }
}

struct str sim_usage(struct sim_node *node)
{
    static struct buf report; /* The caller sends the report after this function returns. */
    /* Pods of one template share their body, so it is parsed only once. */
    const struct doc *last = NULL;
    struct sim_behavior play = {0};
    struct stats f = {0};
    struct sim_pod *pod;
    mem_grow(f.at, f.count, f.cap, 16);
    f.at[f.count++] = (struct usage_sample){0};
    for (size_t i = 0; (pod = map_next(&node->pods, &i));) {
        if (!pod->is_measured) continue;
        if (pod->body != last) play = sim_behavior_of(doc_root(pod->body));
        last = pod->body;
        add_pod(pod, &play, &f);
    }
    buf_clear(&report);
    usage_write(1000, f.at, f.count, &report);
    mem_free(f.at);
    return buf_str(&report);
}

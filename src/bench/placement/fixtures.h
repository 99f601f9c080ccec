/* Helpers for the benchmarks that run the scheduler inside this process, without a cluster. */
#pragma once

#include "actors/scheduler/ranking/placer.h"

double bench_thread_s(void); /* Returns the CPU time of this thread in seconds. */
struct doc *bench_doc(const char *json);
struct bench_node {
    const char *labels; /* The node's labels as JSON members, such as "\"disk\":\"ssd\"". */
    const char *cpu, *memory, *pods;
};
void bench_add_node(struct placer *p, uint64_t number, const struct bench_node *node);
/* Places `pods` pods, which take `replicas` in a row from each body in turn, and returns pods per second. It frees the
 * placer and the bodies. */
double bench_place(struct placer *p, uint64_t pods, struct doc **docs, uint64_t count,
                   uint64_t replicas);

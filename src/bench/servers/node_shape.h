/* Starts and names the simulated nodes of a cluster that the benchmark has created. */
#pragma once

#include "bench/builtin/builtin.h"

/* A group of identical nodes. For example, "500:cpu=64,memory=256Gi,pods=250,disk=ssd" describes 500 nodes. Every key
 * other than cpu, memory and pods becomes a label. */
struct node_shape {
    unsigned long long count;
    char *cpu, *memory, *pods; /* Each is NULL to use the default of `logship simnodes`. */
    struct option_list labels;
};
MUST_CHECK int node_shape_parse(const char *text, struct node_shape *out, struct error *err);
void node_shape_free(struct node_shape *s);

/* Starts one `logship simnodes` process for each shape in b->shapes. */
int bench_start_nodes(const struct bench_request *b, const char *dir, struct error *err);
/* Returns the name of the k-th simulated node of a cluster that the benchmark started. The caller frees the result with
 * mem_free. */
char *bench_node_name(const struct bench_request *b, uint64_t k);

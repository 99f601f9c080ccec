/* Parses the value of --node-shape. */
#pragma once

#include "terminal/options.h"

/* A group of identical nodes. For example, "500:cpu=64,memory=256Gi,pods=250,disk=ssd" describes 500 nodes. Every key
 * other than cpu, memory and pods becomes a label. */
struct node_shape {
    unsigned long long count;
    char *cpu, *memory, *pods; /* Each is NULL to use the default of `logship simnodes`. */
    struct option_list labels;
};
MUST_CHECK int node_shape_parse(const char *text, struct node_shape *out, struct error *err);
void node_shape_free(struct node_shape *s);

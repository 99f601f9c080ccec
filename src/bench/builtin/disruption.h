/* Injects failures of simulated nodes and pods while `logship bench schedule` runs, and makes sure that lost pods are
 * recreated. */
#pragma once

#include "bench/builtin/builtin.h"
#include "bench/builtin/moves.h"

struct disruption {
    struct builtin_run *run;
    /* The node job runs one task at a time, so that a node's return cannot overtake its loss. */
    struct api_job node_job, pod_job;
    uint64_t *nodes;     /* The indexes of the nodes to lose, in order. */
    uint64_t lost, back; /* How many of them have been lost, and have returned. */
    uint64_t failing;    /* The number of pods that are meant to fail. */
    uint64_t *replaced;  /* For each task of the pod job, the number of the pod that it replaces. */
    size_t replaced_cap;
    struct moves moves;
};

void disruption_init(struct disruption *d, struct builtin_run *run);
/* Starts the schedule of node failures. The first node is lost immediately. */
void disruption_begin(struct disruption *d);
void disruption_observe(struct disruption *d, struct mp pod, bool deleted);
/* Returns whether all planned failures have happened, all lost nodes are back, and all replacement pods are bound. */
bool disruption_is_over(const struct disruption *d);
void disruption_free(struct disruption *d);

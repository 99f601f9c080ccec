/* Tracks which pods had to be replaced after a failure and how long that took, from the events of a watch. This code
 * does no I/O.
 *
 * The pods are interchangeable, so it does not matter which pod replaces which. The first replacement to be bound is
 * matched with the first pod that was lost, and so on. */
#pragma once

#include "base/map.h"
#include "proto/codec/mp.h"

/* Marks the name of a pod that the benchmark created as a replacement. */
#define BENCH_AGAIN "-again-"

struct moves {
    /* For a workload, the number of original pods; any pod seen after those is a replacement. If it is 0, replacements
     * are recognized by BENCH_AGAIN in their names. */
    uint64_t originals;
    struct map pods;  /* All pods seen so far, by name. */
    struct map nodes; /* The nodes that were lost, by name. */
    uint64_t seen;
    uint64_t failed;    /* The number of pods whose containers failed. */
    uint64_t displaced; /* The number of pods that were on lost nodes. */
    /* The number of pods that were meant to fail and have either failed or been displaced first. */
    uint64_t settled;
    uint64_t *since_ns; /* The time at which each pod that needs a replacement was lost. */
    /* For each of the first `placed` lost pods, how long its replacement took to be bound. */
    double *placed_ms;
    size_t lost, placed; /* The lengths of since_ns and placed_ms. */
    size_t lost_cap, placed_cap;
};

/* Records that the node is lost as of `now_ns`. */
void moves_lose_node(struct moves *m, const char *name, uint64_t now_ns);
/* Processes one watch event. Returns the name of the pod if it was lost and must be replaced, and otherwise NULL. */
const char *moves_observe(struct moves *m, struct mp object, bool deleted, uint64_t now_ns);
void moves_free(struct moves *m);

/* Measures the speed of the scheduler's placement loop alone, without Raft, the log or the network. */
#pragma once

#include "actors/scheduler/ranking/scoring_strategy.h"
#include "base/error.h"

#include <stddef.h>

struct placement_request {
    unsigned long long nodes, pods;
    enum scoring_strategy strategy;
    bool full; /* All nodes are full, so pods must preempt others. */
    /* The rules for the pods of each Deployment, and whether they are preferred instead of required. */
    bool anti_affinity, spread, preferred;
    unsigned long long replicas; /* The size of each Deployment with such rules. */
    bool json;
};

/* Runs the benchmark and prints its results. */
void placement_measure(const struct placement_request *b);
/* Lets this program and another build run the benchmark in turn, and prints the comparison. */
int placement_compare(const struct placement_request *b, const char *other, size_t rounds,
                      struct error *err);

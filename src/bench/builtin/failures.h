/* Chooses which pods and simulated nodes fail during `logship bench schedule`. The choice is determined by a seed, so
 * that a run can be repeated. This code does no I/O. */
#pragma once

#include "base/error.h"

#include <stdint.h>

struct failures {
    uint64_t seed;
    double pods; /* The fraction of pods that fail, from 0 to 1. */
    /* How many nodes are lost, at what rate, and for how long each one stays down. */
    uint64_t nodes, nodes_per_s, lost_ms;
};

/* Parses the values of --fail-pods, such as "2.5%", and --lose-nodes, such as "20:rate=2,ms=5000". Either may be
 * NULL. */
MUST_CHECK int failures_parse(const char *fail_pods, const char *lose_nodes, uint64_t seed,
                              struct failures *out, struct error *err);
static inline bool failures_expected(const struct failures *f)
{
    return f->pods > 0 || f->nodes;
}

/* Returns whether the k-th pod fails, and sets *after_ms to how long it runs before failing. */
bool failures_hit_pod(const struct failures *f, uint64_t k, unsigned *after_ms);
/* Returns the indexes of the nodes to lose, out of `count` nodes. The first f->nodes elements are distinct and in the
 * order of their loss. The caller frees the result with mem_free. */
uint64_t *failures_nodes(const struct failures *f, uint64_t count);

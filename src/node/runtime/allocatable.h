/* Computes the limits of the cgroup /kubepods, which cap the resources that all pods on a machine use together.
 *
 * Several nodes can run on one machine, and they share that cgroup. Each node therefore writes its allocatable CPU and
 * memory to a file under /run, and the cgroup gets the sum. All functions block. */
#pragma once

#include "base/error.h"

#include <stdint.h>

#define ALLOCATABLE_DIR "/run/logship/allocatable"

struct allocatable {
    int64_t cpu_milli, memory;
};

/* Writes the file with a node's allocatable resources. `dir` is ALLOCATABLE_DIR, and `node` is the real path of the
 * node's directory. */
int allocatable_publish(const char *dir, const char *node, struct allocatable amounts,
                        struct error *err);
void allocatable_withdraw(const char *dir, const char *node);
/* Returns the sum of the amounts that all nodes have published, capped at the machine's capacity. If no node has
 * published any, it returns that capacity. */
struct allocatable allocatable_sum(const char *dir, struct allocatable machine);

/* Records how many process IDs a node reserves, after allocatable_publish. The number has a file of its own, because
 * older agents on the same machine could not read a third amount. */
int allocatable_reserve_pids(const char *dir, const char *node, int64_t reserved,
                             struct error *err);
/* Returns the machine's `capacity` of process IDs minus the largest reservation of a node, and at least 1. */
int64_t allocatable_pids(const char *dir, int64_t capacity);

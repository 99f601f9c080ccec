/* What all pods of a machine may use together: the limits of the control group /kubepods.
 *
 * The nodes of one machine share that group. So each leaves its allocatable CPU and memory in a file below
 * /run, and the group gets their sum. Blocking. */
#ifndef LOGSHIP_NODE_RUNTIME_ALLOCATABLE_H
#define LOGSHIP_NODE_RUNTIME_ALLOCATABLE_H

#include "base/error.h"

#include <stdint.h>

#define ALLOCATABLE_DIR "/run/logship/allocatable"

struct allocatable {
    int64_t cpu_milli, memory;
};

/* `dir` is ALLOCATABLE_DIR, and `node` the real path of the node's directory. */
int allocatable_publish(const char *dir, const char *node, struct allocatable amounts,
                        struct error *err);
void allocatable_withdraw(const char *dir, const char *node);
/* The sum over all nodes, but no more than the machine has. */
struct allocatable allocatable_sum(const char *dir, struct allocatable machine);

#endif

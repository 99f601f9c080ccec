/* Marks the master's data directory with the format of its log. An older version then rejects the directory at startup,
 * instead of joining the quorum and exiting at the first entry that it does not understand. Use it only on the core
 * thread. */
#pragma once

#include "master/core.h"

struct directory_format {
    uint64_t marked, retry_ms;
};
void directory_format_tick(struct directory_format *d, struct core *core);

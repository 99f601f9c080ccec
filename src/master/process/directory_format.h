/* Marks the master's directory with the format of its log. An earlier build then refuses it before it starts,
 * instead of joining the quorum and ending at the first entry that it does not know. Core's thread. */
#ifndef LOGSHIP_MASTER_PROCESS_DIRECTORY_FORMAT_H
#define LOGSHIP_MASTER_PROCESS_DIRECTORY_FORMAT_H

#include "master/core.h"

struct directory_format {
    uint64_t marked, retry_ms;
};
void directory_format_tick(struct directory_format *d, struct core *core);

#endif

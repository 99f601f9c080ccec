/* What other jobs of a master need to know about erasure_job.c. */
#pragma once

#include <stdint.h>

struct erasure_job;

/* Returns the revision of the last erasure that may remove bases of deltas and is not carried out yet, or 0. */
uint64_t erasure_job_pending(const struct erasure_job *job);
/* Returns whether that erasure waits for disk space, in which case no repair can help it. */
bool erasure_job_lacks_room(const struct erasure_job *job);

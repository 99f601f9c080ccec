/* Counts and delays the flushes of a program and its descendants, without their help and without root. A seccomp filter
 * stops each call that may flush, and a thread of this process lets it continue. That costs the program CPU time, and
 * the filter cannot be removed, so CPU time has to be measured in another run. */
#pragma once

#include "base/error.h"
#include "bench/measure/cost.h"

struct flush_counter;
struct flush_counter *flush_counter_new(void);
/* The counted processes must have ended, because their calls fail from now on. `c` may be NULL. */
void flush_counter_free(struct flush_counter *c);

/* After one fork, the child and the parent each call their function. If the kernel refuses, the child runs without the
 * filter, and flush_counter_read returns the reason. */
void flush_counter_in_child(struct flush_counter *c);
void flush_counter_in_parent(struct flush_counter *c);

/* Counts the flushes of these processes from zero, and makes each flush wait for `delay_ns` first. */
void flush_counter_restart(struct flush_counter *c, const pid_t *pids, size_t count,
                           uint64_t delay_ns);
/* Stores the number of flushes of each of these processes. Fails if any flush may have been missed. */
MUST_CHECK int flush_counter_read(struct flush_counter *c, uint64_t out[CONTROL_PLANE_MAX],
                                  struct error *err);

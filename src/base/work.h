/* Counts the work that a thread does, without a clock.
 *
 * The functions that nearly all code is built from count themselves: allocating, hashing, comparing, copying, walking a
 * table, a tree or a list, and reading msgpack. New code is therefore counted without its author's help. Only a long
 * loop that uses none of them, or a call into a library, needs a work_add of its own.
 *
 * A unit is roughly a nanosecond of an optimized build. The count depends neither on the machine's load nor on
 * sanitizers, so tests can assert it. It varies slightly with the seed of the hash tables, so the simulation must not
 * make decisions by it. */
#pragma once

#include <stdint.h>

enum {
    WORK_STEP = 10,   /* One comparison, or one step of a simple loop. */
    WORK_LOOKUP = 40, /* An allocation, or an access that probably misses the CPU's caches. */
    WORK_PER_US = 1000,
    WORK_PER_MS = 1000 * WORK_PER_US,
};

/* Only the owning thread writes this counter. Another thread may read it atomically through a pointer. */
extern thread_local uint64_t work_counter __attribute__((tls_model("local-exec")));

/* Returns the work that this thread has done since it started. */
static inline uint64_t work_done(void)
{
    return work_counter;
}

/* The sanitizers' checks would cost several times as much as the addition itself. */
__attribute__((no_sanitize("undefined"))) static inline void work_add(uint64_t units)
{
    __atomic_store_n(&work_counter, work_counter + units, __ATOMIC_RELAXED);
}

/* Checks of invariants that are off in releases.
 *
 * A plain assert is on in every build, so it must be cheap, and no bytes from a disk, a peer or a client may be able to
 * make it false. The checks here are for the rest: those that walk a whole structure, and those that depend on more
 * code than their author can vouch for.
 *
 * They are switched at run time, because the simulation links the same objects as a release. A check must not change
 * any state, do I/O, read a clock or draw a random number, so that a seed has the same trace with and without it. */
#pragma once

#include "base/work.h"

#include <assert.h>

/* It starts as true in a build with a sanitizer. A test program may set it before it starts any thread. */
extern bool expensive_checks_enabled;

/* Runs a statement, usually the call of a function that consists of assertions. Its work is not counted, because tests
 * limit the work that the product does. */
#define run_expensive(statement)                                                                   \
    do {                                                                                           \
        if (__builtin_expect(expensive_checks_enabled, 0)) {                                       \
            const uint64_t work_before_check = work_done();                                        \
            statement;                                                                             \
            __atomic_store_n(&work_counter, work_before_check, __ATOMIC_RELAXED);                  \
        }                                                                                          \
    } while (0)

#define assert_expensive(condition) run_expensive(assert(condition))

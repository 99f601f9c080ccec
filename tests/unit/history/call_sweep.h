/* Repeats an operation so that each of its calls to the disk fails once, and finally none does:
 *
 *     for (struct call_sweep s = {0}; sweep_next(&s);)
 *         if (!SWEEP(&s, operation())) check_result(); */
#pragma once

#include "store/scratch.h"

#include "failing_calls.h"

#include <errno.h>
#include <fnmatch.h>

/* These calls make each operation on a store fail about once. The store's own tests try all of its calls. */
#define STORE_STEPS "@(mdb_txn_begin */log/*|opendir *|mdb_put */keyframes/*|rename *)"

/* Some of them only estimate a size, or are repeated. A test that tolerates them must check the whole result. */
#define STORE_LOOKUPS "@(mdb_txn_begin */log/*|opendir */keyframes)"

struct call_sweep {
    const char *pattern;   /* The calls that fail, or NULL for all. */
    const char *tolerated; /* The calls that the operation may do without, or NULL for none. */
    unsigned round;
    bool is_over;
};

static inline bool sweep_next(struct call_sweep *s)
{
    return !s->is_over;
}

static inline int sweep_judge(struct call_sweep *s, int rc)
{
    const char *failed = failing_calls_end();
    s->is_over = !failed;
    if (!failed) {
        assert_int_equal(rc, 0);
        assert_true(s->round > 1);
    } else if (!rc && (!s->tolerated || fnmatch(s->tolerated, failed, FNM_EXTMATCH))) {
        fail_msg("the failure of \"%s\" in round %u was not reported", failed, s->round);
    }
    return rc;
}

#define SWEEP(s, call)                                                                             \
    (failing_calls_begin((struct failing_calls){(s)->pattern, (s)->round++, EIO, false}),          \
     sweep_judge(s, call))

static inline int failing_judge(int rc)
{
    assert_non_null(failing_calls_end());
    return rc;
}

/* Returns the result of `call` while all matching calls fail with this errno. At least one must match. */
#define FAILING(pattern, number, call)                                                             \
    (failing_calls_begin((struct failing_calls){pattern, 0, number, true}), failing_judge(call))

#define assert_fails(t, call, code, words)                                                         \
    do {                                                                                           \
        assert_int_equal(call, code);                                                              \
        assert_says(t, words);                                                                     \
    } while (0)

/* The file `horizon` records how far erasures may have changed a directory's data (raft/snapshot/horizon.h). */
#pragma once

#include "base/error.h"

#include <stdint.h>

struct store;

struct store_horizon {
    uint64_t index;  /* A committed index. No later erasure of values has changed the data. */
    uint64_t source; /* The master whose log is known to continue this one consistently, or 0. */
    uint64_t branch; /* The branch of the log to which the index refers. */
};
/* A missing file yields zeros. So does a damaged one, with a warning in the log. */
MUST_CHECK int store_horizon_get(struct store *s, struct store_horizon *out, struct error *err);
MUST_CHECK int store_horizon_set(struct store *s, struct store_horizon horizon, struct error *err);

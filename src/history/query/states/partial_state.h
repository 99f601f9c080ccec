/* Rebuilds a part of an earlier state from summaries (summary.h), by reading only their steps from the log. */
#pragma once

#include "history/query/states/base_state.h"
#include "history/query/states/summary_files.h"
#include "history/replay/checkpoints.h"

/* Folds the steps of each summary into its `object`. */
MUST_CHECK int partial_state_fold(struct summaries *t, struct past_log *log);
/* Fills an empty table with the versions at this revision. See summaries_read for `missing_max`. */
MUST_CHECK int partial_state_read(struct summaries *t, struct past_log *log,
                                  struct base_state *base, uint64_t revision, uint64_t missing_max);
/* Returns a world with at least the objects in the scope. Returns NULL if that fails or a replay costs less, and the
 * caller then replays. Any thread may call it. */
struct world *partial_state_world(const struct checkpoint_replay *wanted,
                                  const struct state_scope *scope);

/* Reads the log for display and queries, skipping damaged entries. A damaged entry then loses only its own events, and
 * not the rest of the response. */
#pragma once

#include "store/store.h"

/* Called for each entry that is skipped. why->code is E_GONE if no copy of it is left, so that waiting or asking
 * another master is useless. */
typedef void left_out_fn(void *ctx, const struct error *why);

/* Works like store_cursor_next, but skips damaged records. Returns E_CORRUPT if so many consecutive records are damaged
 * that a whole file is probably affected. */
int undamaged_next(struct store_cursor *c, struct record *out, left_out_fn *left_out, void *ctx,
                   struct error *err);

/* Reads the log for people: a damaged entry costs its own events, and not the rest of the answer. */
#ifndef LOGSHIP_HISTORY_REPLAY_UNDAMAGED_H
#define LOGSHIP_HISTORY_REPLAY_UNDAMAGED_H

#include "store/store.h"

/* Told of each entry that is left out. */
typedef void left_out_fn(void *ctx, const struct error *why);

/* The next undamaged record, as store_cursor_next. E_CORRUPT: so many in a row are damaged that it is rather a
 * whole file. */
int undamaged_next(struct store_cursor *c, struct record *out, left_out_fn *left_out, void *ctx,
                   struct error *err);

#endif

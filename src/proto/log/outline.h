/* Quicker readings of an entry, for a start with a long log. Both leave out the callers. In the head that `fn` gets,
 * event_count is only an estimate, for sizing arrays; in *out it is right. */
#ifndef LOGSHIP_PROTO_LOG_OUTLINE_H
#define LOGSHIP_PROTO_LOG_OUTLINE_H

#include "proto/log/event.h"

/* As entry_read, but checks no document: an empty one stands for each body and status. */
int entry_outlines(struct str bytes, entry_event_fn *fn, void *ctx, struct entry_head *out,
                   struct error *err);
/* As entry_find. */
int entry_pick(struct str bytes, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
               struct entry_head *out, struct error *err);

#endif

/* Reads the events of an entry without making their documents, which takes most of the time. */
#ifndef LOGSHIP_PROTO_LOG_OUTLINE_H
#define LOGSHIP_PROTO_LOG_OUTLINE_H

#include "proto/log/event.h"

/* As entry_read, but checks no document, leaves out the callers, and an empty document stands for each body and
 * status. In the head that `fn` gets, event_count is only a guess above 0; in *out it is right. */
int entry_outlines(struct str bytes, entry_event_fn *fn, void *ctx, struct entry_head *out,
                   struct error *err);

#endif

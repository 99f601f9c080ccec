/* Reads the events of an entry without making their documents, which takes most of the time. */
#ifndef LOGSHIP_PROTO_LOG_OUTLINE_H
#define LOGSHIP_PROTO_LOG_OUTLINE_H

#include "proto/log/event.h"

/* As entry_open, but checks no document and leaves out the callers. Until entry_outlines has returned, the head's
 * event_count only tells whether there are any. */
int entry_open_outline(struct opened_entry **out, struct str bytes, struct error *err);
/* As entry_events, but an empty document stands for each body and status. */
int entry_outlines(struct opened_entry *e, entry_event_fn *fn, void *ctx, struct error *err);

#endif

/* Reads the events of an entry without making their documents, which takes most of the time. */
#ifndef LOGSHIP_PROTO_LOG_OUTLINE_H
#define LOGSHIP_PROTO_LOG_OUTLINE_H

#include "proto/log/event.h"

/* As entry_events, with the same checks, but an empty document stands for each body and status. */
int entry_outlines(struct opened_entry *e, entry_event_fn *fn, void *ctx, struct error *err);

#endif

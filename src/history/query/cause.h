/* What led to a change: the change that its author reacted to. */
#ifndef LOGSHIP_HISTORY_QUERY_CAUSE_H
#define LOGSHIP_HISTORY_QUERY_CAUSE_H

#include "history/index/past_log.h"

/* Adds the change with this revision, if the log has it. */
int past_event_at(struct past_log *log, uint64_t revision, struct past_events *out,
                  struct error *err);
/* Adds the cause of `e`, which left its object as `after`. None: it has no other cause, or the log does not tell. */
int past_cause_of(struct past_log *log, const struct past_event *e, const struct object *after,
                  struct past_events *out, struct error *err);

#endif

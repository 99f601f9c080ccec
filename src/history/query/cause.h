/* Finds the cause of a change, which is the earlier change that its author reacted to. */
#pragma once

#include "history/index/past_log.h"

/* Appends the change with this revision to `out`, if it is in the log. */
int past_event_at(struct past_log *log, uint64_t revision, struct past_events *out,
                  struct error *err);
/* Appends the cause of `e` to `out`. `after` is the object as `e` left it. Appends nothing if no other change caused
 * `e`, or if the log does not show which one did. */
int past_cause_of(struct past_log *log, const struct past_event *e, const struct object *after,
                  struct past_events *out, struct error *err);

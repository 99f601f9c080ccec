/* Runs an inbox within a budget (base/budget.h), so that a backlog or a long task does not block an event loop. */
#pragma once

#include "base/inbox.h"

/* Works like inbox_drain, but stops after BUDGET_PHASE_MS. The remaining tasks keep their order, and the owner is woken
 * again. */
void inbox_drain_some(struct inbox *in);
/* A long task calls this function between its steps. If it returns true, the task must return without freeing itself.
 * It is then run again before any later task. Outside inbox_drain_some, the result is always false. */
bool inbox_task_yields(void);
/* Returns whether the running task has yielded, for a task that leaves its work to a callback. The `done`
 * callback of a gate's query and the `batch` callback of a feed listener may yield. */
bool inbox_task_has_yielded(void);

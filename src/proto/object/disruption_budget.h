/* Maintains the DisruptionAllowed condition of a PodDisruptionBudget, which both the budget's controller and evictions
 * update. It does no I/O. */
#pragma once

#include "proto/object/doc.h"

#define BUDGET_CONDITION   "DisruptionAllowed"
#define BUDGET_SYNC_FAILED "SyncFailed"

/* Takes over the reference to a status, and returns the status with a DisruptionAllowed condition that matches its
 * disruptionsAllowed. `failure` explains why that number could not be computed, or is NULL if it could. */
struct doc *budget_with_condition(struct doc *status, const char *failure, int64_t now_s);

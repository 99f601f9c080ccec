/* The condition DisruptionAllowed of a PodDisruptionBudget, which both its controller and evictions
 * write. Pure. */
#ifndef LOGSHIP_PROTO_OBJECT_DISRUPTION_BUDGET_H
#define LOGSHIP_PROTO_OBJECT_DISRUPTION_BUDGET_H

#include "proto/object/doc.h"

#define BUDGET_CONDITION   "DisruptionAllowed"
#define BUDGET_SYNC_FAILED "SyncFailed"

/* Takes over the reference to a status, and returns it with the condition that its number of allowed
 * disruptions calls for. `failure` says why that number could not be computed, or is NULL. */
struct doc *budget_with_condition(struct doc *status, const char *failure, int64_t now_s);

#endif

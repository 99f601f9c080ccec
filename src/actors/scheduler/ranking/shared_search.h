/* Finds the best node for a pod in a shared ranking (shared_ranking.h). Only the core thread may use it. */
#pragma once

#include "actors/scheduler/ranking/node_search.h"
#include "actors/scheduler/ranking/shared_ranking.h"

/* Stores the best node in s->best, and returns false if that takes more than s->steps_max steps. The ranking must be up
 * to date and have the pod's keys. s->demands may be NULL, and s->ranking is not used. */
bool shared_search(const struct shared_ranking *r, const struct pod_view *pod,
                   struct node_search *s);

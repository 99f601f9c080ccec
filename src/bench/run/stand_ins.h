/* What workloads and replays do in place of kubelets and controllers, which a cluster may lack or run slowly. */
#pragma once

#include "client/concurrent/api_jobs.h"

/* Prepares the request that creates a namespace's default ServiceAccount, without which admission rejects pods. */
void stand_in_create_account(struct api_task *t, const char *ns);
/* Returns whether the Node in the task's response has the taint that admission gives to new nodes. It stays until a
 * controller sees that the node is ready. */
bool stand_in_sees_unready_node(const struct api_task *t);
/* Appends the Lease with which a node renews its heartbeat now, without a name. It also works as a merge patch. */
void stand_in_put_lease(const char *node, struct buf *out);

/* The paths through which a cluster takes part in a cluster set. */
#pragma once

#include "api/server/request.h"

/* Serves /logship/exports, the feed that other clusters poll (kube/multicluster/export_feed.h). The client must present
 * the token whose digest is in its ClusterSetMember. That token is unknown to every other path, so it gives no other
 * permission, and it survives the rotation of the cluster's keys. */
void serve_exports(struct request *r);
/* Serves /logship/clusterset, which tells `logship clusterset` what the other members must know about this cluster. */
void serve_clusterset(struct request *r);

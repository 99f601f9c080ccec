/* Which key seals the Secrets of a cluster, as a fingerprint that backups hold. */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_KEY_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_KEY_H

#include "master/members/peer_status.h"

/* Of DIR/seal.key; all zero: there is none. `cluster`: the cluster's id. */
struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster);

#endif

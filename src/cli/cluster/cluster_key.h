/* Computes the fingerprint of the key that encrypts a cluster's Secrets. Backups record this fingerprint. */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_KEY_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_KEY_H

#include "master/members/peer_status.h"

/* Returns the fingerprint of DIR/seal.key, or all zeros if that file cannot be read. `cluster` is the cluster's ID. */
struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster);

#endif

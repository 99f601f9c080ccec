/* Computes the fingerprint of the key that encrypts a cluster's Secrets. Backups record this fingerprint. */
#pragma once

#include "master/members/peer_status.h"

/* Returns the fingerprint of DIR/seal.key, or all zeros if that file cannot be read. `cluster` is the cluster's ID. */
struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster);

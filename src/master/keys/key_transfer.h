/* Passes all keys of the cluster to a master that joins, and to a standby master. They travel as a msgpack
 * map with the content of each key file. */
#pragma once

#include "master/keys/keyring.h"

/* The paths of a master's key files. */
struct key_files {
    const char *ca, *ca_key, *account_key, *seal_key;
};

/* Appends the keys of a master with --manage-keys. */
int key_transfer_put(const struct keyring *k, struct buf *packed, struct error *err);
/* Replaces the key files that differ. It changes none if any of the keys is malformed. */
int key_transfer_save(const struct key_files *files, struct mp keys, struct error *err);

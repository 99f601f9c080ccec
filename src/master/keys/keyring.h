/* Holds a master's keys: the CA, the keys that sign service account tokens, and the seal keys that encrypt Secrets.
 *
 * Each kind of key is stored as a list in a file, and never in the log, so a backup contains no keys. The first key in
 * a list is the active one, and the others are still accepted. With --manage-keys, the master changes these files at an
 * administrator's request (key_change.h), gives the keys to joining masters (master/join), and renews its certificates
 * (renewal.h).
 *
 * Use the keyring only on the core thread, unless a comment says otherwise. */
#pragma once

#include "master/keys/addresses.h"
#include "master/keys/seal_key.h"
#include "master/keys/spare_key.h"
#include "master/master.h"
#include "net/tls/authority.h"

#include <pthread.h>

struct keyring {
    const struct master_options *options;
    struct core *core; /* The core, or NULL while the master is starting. */
    /* The keys that encrypt Secrets. Any thread may use them. */
    struct seal_keys seal;
    /* The service account keys, or NULL if there are none. Any thread may use them. */
    struct jwt_key *account;
    /* States before this revision may contain Secrets that no current key decrypts (seal_key.h). */
    uint64_t sealed_since;

    /* The remaining fields are used only with --manage-keys. */
    struct authority authority;
    struct spare_key spare; /* The administrator's next key. */
    /* Called after the key or certificate files have changed, so that their other users can reload them. */
    void (*changed)(struct keyring *k);
    struct master_places places;
    uint64_t sites_revision; /* The revision of the list of sites that was last published. */
    struct buf sites_json;   /* What keyring_publish_sites was last given. */
    /* The contents of the `addresses` file in the master's data directory. */
    struct buf saved_places;
    /* The fingerprint of the CA key with which each other master signs. */
    struct fingerprint signers[GATE_MEMBERS_MAX];
    uint64_t due_ms; /* When to check next whether certificates need renewal. */
    /* The API address of each master that is serving, by slot, and "" for the others. core_options points to them. */
    char serving_texts[GATE_MEMBERS_MAX][PEER_ADDRESS_MAX];
    const char *serving[GATE_MEMBERS_MAX];
    /* Protects the public information in public_json and api_addresses, which any thread may read while holding it. */
    pthread_mutex_t lock;
    /* The CA certificates and the masters' addresses as JSON, and the API addresses alone as a msgpack array. */
    struct buf public_json, api_addresses;
    /* Incremented whenever the public information or the keys change. */
    atomic_uint generation;
};

/* Loads the keys, and writes nothing. */
MUST_CHECK int keyring_load(struct keyring *k, const struct master_options *options,
                            struct error *err);
/* Loads the keys and, with --manage-keys, renews the certificates that are due. */
int keyring_open(struct keyring *k, const struct master_options *options, struct error *err);
void keyring_put_status(const struct keyring *k, struct peer_status *f);
/* Returns an error unless a start could load the key files, and would find the active keys of `own` in them. */
int keyring_check_files(const struct master_options *options, const struct peer_status *own,
                        struct error *err);
/* Refreshes the masters' addresses and renews certificates. It does nothing without
 * --manage-keys. Call it on every heartbeat once `core` is set. */
void keyring_tick(struct keyring *k);
/* Reloads the keys after one of their files has changed. It also renews the certificates that need it, calls `changed`,
 * and announces the new keys to the other masters. */
int keyring_reload(struct keyring *k, struct error *err);

/* Sets the field `sites` of the public information (node/identity/site_search.h). */
void keyring_publish_sites(struct keyring *k, struct str json);
/* These two functions append public_json and api_addresses, respectively. Any thread may call them. */
void keyring_put_public(struct keyring *k, struct buf *json);
void keyring_put_api_addresses(struct keyring *k, struct buf *packed);

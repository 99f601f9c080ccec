/* The keys of a master: the CA, the keys of service accounts' tokens, and those that seal Secrets.
 *
 * Each kind is a list in a file, and never in the log, so a backup has no key. The first key of a list is in use, and
 * the others are still accepted. With --manage-keys the master changes these files when an administrator says so
 * (key_change.h), hands them to masters that join (master/join), and renews its certificates (renewal.h).
 *
 * Core's thread, but for what says otherwise. */
#ifndef LOGSHIP_MASTER_KEYS_KEYRING_H
#define LOGSHIP_MASTER_KEYS_KEYRING_H

#include "master/keys/addresses.h"
#include "master/keys/seal_key.h"
#include "master/master.h"
#include "net/tls/authority.h"

#include <pthread.h>

struct keyring {
    const struct master_options *options;
    struct core *core; /* NULL while the master starts */
    /* All threads use these two. */
    struct seal_keys seal;
    struct jwt_key *account; /* or NULL */
    uint64_t sealed_since;   /* see seal_key.h */

    /* The rest is of --manage-keys. */
    struct authority authority;
    void (*changed)(struct keyring *k); /* files were changed: their other users read them again */
    struct master_places places;
    struct buf saved_places; /* the file `addresses` in the master's directory */
    struct fingerprint signers[GATE_MEMBERS_MAX]; /* the CA that each other master signs with */
    uint64_t due_ms;                              /* the next look at the certificates */
    uint64_t files_due_ms;                        /* and at whether the files are there */
    /* The API addresses of the masters that answer, by slot, and "" for others: for core_options. */
    char serving_texts[GATE_MEMBERS_MAX][PEER_ADDRESS_MAX];
    const char *serving[GATE_MEMBERS_MAX];
    /* What everybody may know: the CA's certificates, and the masters' addresses. All threads, with the lock. */
    pthread_mutex_t lock;
    struct buf public_json, api_addresses; /* the second one is a msgpack array */
    atomic_uint generation;                /* grows when these or the keys change */
};

/* Reads the keys, and renews what is due. */
int keyring_open(struct keyring *k, const struct master_options *options, struct error *err);
void keyring_put_status(const struct keyring *k, struct peer_status *f);
void keyring_tick(struct keyring *k); /* every heartbeat, once `core` is set */
/* After one of the files was changed. */
int keyring_reload(struct keyring *k, struct error *err);

/* These append. Any thread. */
void keyring_put_public(struct keyring *k, struct buf *json);
void keyring_put_api_addresses(struct keyring *k, struct buf *packed);

#endif

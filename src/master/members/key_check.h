/* Checks whether this master has the same keys as the other masters. This code does no I/O.
 *
 * A master with a different seal key could not read existing Secrets, and would write new ones that no other master can
 * read. With a different service account key, it would reject the tokens that the others issue. The verdict rests on
 * the following, in this order:
 *
 *   1. For the seal key, the cluster's existing Secrets. A key that decrypts them is right, even if all other
 *      masters were started with a wrong one.
 *   2. The keys of a majority of the masters, compared by fingerprint.
 *
 * Masters of older versions that send no peer status count as agreeing, so that a cluster can be upgraded one master at
 * a time. Once a majority has agreed with a master, it keeps serving unless a majority disagrees, so a single master
 * that is started with a wrong key cannot stop it. */
#pragma once

#include "master/members/members.h"

enum key_verdict {
    KEY_RIGHT,
    KEY_WAITS, /* Too few masters are connected to decide. */
    KEY_WRONG,
};

/* The result of trying to decrypt the cluster's Secrets with this master's seal key. */
enum key_evidence {
    EVIDENCE_NONE,
    EVIDENCE_DECRYPTS,
    EVIDENCE_CANNOT_DECRYPT,
};

struct object;
struct world;
enum key_evidence key_check_secrets(struct world *w,
                                    bool (*opens)(void *key, struct object *secret), void *key);

struct key_check {
    bool settled; /* A majority has agreed with this master's key at some point. */
    bool proved;  /* This master's key has decrypted the cluster's Secrets. */
    /* The masters that have a different key, as a mask in which bit k-1 stands for slot k. */
    unsigned others;
};

enum key_verdict key_check_seal(struct key_check *k, const struct members *m,
                                enum key_evidence evidence, uint64_t now_ms);
enum key_verdict key_check_account(struct key_check *k, const struct members *m, uint64_t now_ms);
/* Returns the slot of another master that is disconnected or does not accept the key, or 0 if there is none. If `first`
 * is set, it also returns a master for which the key is not the active one. */
unsigned key_check_find_lacking_master(const struct members *m, enum key_kind kind,
                                       const struct fingerprint *key, bool first);

/* The text of the health problem that a master reports while the verdict is KEY_WAITS. */
#define KEY_WAITS_TEXT                                                                             \
    "it is waiting until a majority of the masters is connected, to compare --seal-key"

/* Do the masters have the same keys? Pure.
 *
 * A master with another seal key would show Secrets as unreadable and write new ones that nobody
 * else can read; with another account key it would refuse the tokens of the others. What decides:
 *
 *   1. for the seal key, the Secrets that the cluster has: a key that decrypts them is right, even
 *      if all other masters were started with a wrong one;
 *   2. the keys of a majority of the masters, by their fingerprints.
 *
 * Masters of builds that send no facts count as agreeing, so that a cluster can be upgraded one
 * master at a time. Once a majority has agreed with it, a master goes on while fewer than a
 * majority differ: it is not stopped by one that was started with a wrong key. */
#ifndef LOGSHIP_MASTER_MEMBERS_KEY_CHECK_H
#define LOGSHIP_MASTER_MEMBERS_KEY_CHECK_H

#include "master/members/members.h"

enum key_verdict {
    KEY_RIGHT,
    KEY_WAITS, /* too few masters are connected to know */
    KEY_WRONG,
};

enum key_evidence { /* what the cluster's Secrets say */
                    EVIDENCE_NONE,
                    EVIDENCE_OPENS,
                    EVIDENCE_STAYS_CLOSED,
};

struct object;
struct world;
enum key_evidence key_check_secrets(struct world *w,
                                    bool (*opens)(void *key, struct object *secret), void *key);

struct key_check {
    bool settled;    /* a majority has agreed with it before */
    bool proved;     /* it has decrypted the cluster's Secrets */
    unsigned others; /* slots of the masters that have another key: bit k-1 for slot k */
};

enum key_verdict key_check_seal(struct key_check *k, const struct members *m,
                                enum key_evidence evidence, uint64_t now_ms);
enum key_verdict key_check_account(struct key_check *k, const struct members *m, uint64_t now_ms);
/* The slot of another master that is not connected, does not accept the key or, with `first`, does not use it. 0: there
 * is none. */
unsigned key_check_who_lacks(const struct members *m, enum key_kind kind,
                             const struct fingerprint *key, bool first);

/* What a master says of itself with KEY_WAITS. */
#define KEY_WAITS_TEXT "waits until a majority of the masters is connected, to compare --seal-key"

#endif

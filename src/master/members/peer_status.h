/* What a master tells every other one about itself: when they connect, when it changes, and once a
 * second. Pure.
 *
 * It goes as a message of the application (quorum_send): ["facts", {name: value, ...}]. Builds that
 * know no facts ignore it, and so do names that a reader does not know, so both builds can be in
 * one quorum. To add a fact: a field here, and a line in the table of facts.c. */
#ifndef LOGSHIP_MASTER_MEMBERS_PEER_STATUS_H
#define LOGSHIP_MASTER_MEMBERS_PEER_STATUS_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/fingerprint.h"
#include "base/str.h"
#include "proto/log/features.h"
#include "proto/log/past_drop.h"

enum { PEER_HOST_MAX = 72, PEER_ADDRESS_MAX = 264 };

enum key_kind { KEYS_AUTHORITY, KEYS_ACCOUNT, KEYS_SEAL, KEY_KINDS };
enum { PEER_KEYS_MAX = 8 };

/* A fact that the sender does not know, or that its build does not have, is 0. */
struct peer_status {
    char build[64];  /* "0.9.0 (commit 1a2b3c4d)" */
    uint64_t format; /* of the log and the state: the newest that this build can write */
    struct fingerprint seal_key, account_key;
    int64_t clock_ms;      /* wall clock when this was sent */
    uint64_t monotonic_ms; /* monotonic clock likewise */
    bool blank;            /* its log has never had an entry of a leader */
    uint64_t revision;     /* of its state when this was sent */
    struct digest digest;  /* of that state */
    uint64_t agreeing;     /* masters that have the same state, itself included (state_check.h) */
    uint64_t erased;       /* the revision of the last erasure that it has carried out */
    /* The features that the sender announces by name. Read this with peer_status_has_feature. */
    bool announced[FEATURE_COUNT];
    bool not_serving;                     /* it does not serve clients now */
    uint64_t disk_free_bytes, disk_bytes; /* where its data are */
    uint64_t data_bytes;                  /* how much these are */
    uint64_t
        disk_full_s; /* when that disk is full, as it fills now (disk_forecast.h); 0: not foreseen */
    /* When its certificate expires, and that of the authority that signed it: Unix times. */
    int64_t certificate_s, authority_s;
    /* What is wrong with it: a line for each (health.h). peer_status_read points it into the message. */
    struct str health_problems;
    char node_address[PEER_ADDRESS_MAX]; /* at which it accepts nodes */
    char api_address[PEER_ADDRESS_MAX];
    /* All keys that it accepts, that which it uses first. The CA's only with --manage-keys. */
    struct fingerprint keys[KEY_KINDS][PEER_KEYS_MAX];
    char keep_past[KEEP_PAST_TEXT]; /* its --keep-past */
    uint64_t audit;                 /* its --audit (proto/log/audit_words.h) */
    char host[PEER_HOST_MAX];       /* the name of its machine */
    uint64_t
        awaited_nodes; /* it leads, and has not yet heard of so many nodes that are stored as ready */
};

/* Returns whether the version that the sender runs has the feature. */
static inline bool peer_status_has_feature(const struct peer_status *s, enum feature f)
{
    return level_has_feature(s->format, f) || s->announced[f];
}

/* Returns the set of all features for which peer_status_has_feature is true. */
uint32_t peer_status_features(const struct peer_status *s);
/* The place of the key in its list, or -1. */
int peer_status_find_key(const struct peer_status *f, enum key_kind kind,
                         const struct fingerprint *key);

void peer_status_write(const struct peer_status *f, struct buf *out);
/* False: another message, or damaged. */
bool peer_status_read(struct str message, struct peer_status *out);

#endif

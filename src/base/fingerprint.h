/* Fingerprints let masters and backups compare secret keys without revealing them. */
#pragma once

#include "base/str.h"

enum { FINGERPRINT_BYTES = 16 };

/* A fingerprint is a salted hash of a key. A value of all zeros means that there is no key. */
struct fingerprint {
    unsigned char bytes[FINGERPRINT_BYTES];
};

/* Callers pass the cluster ID as `salt`, so that one key has different fingerprints in different clusters. */
struct fingerprint fingerprint_of(struct str key, const char *salt);
bool fingerprint_equal(const struct fingerprint *a, const struct fingerprint *b);
bool fingerprint_is_set(const struct fingerprint *f);

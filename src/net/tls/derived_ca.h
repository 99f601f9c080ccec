/* A certificate authority that follows from a secret, and a client's certificate of it. Whoever has the secret makes
 * the same authority, byte for byte (Ed25519 signs without randomness), so it needs no file and no distribution.
 *
 * Nothing here expires: the client's key is new each time, and exists only in memory. */
#ifndef LOGSHIP_NET_TLS_DERIVED_CA_H
#define LOGSHIP_NET_TLS_DERIVED_CA_H

#include "base/buf.h"
#include "base/error.h"

/* In PEM. */
struct derived_ca {
    struct buf authority, certificate, key;
    /* Set once, when the secret was changed; other threads may still use this one. It is freed with it. */
    struct derived_ca *_Atomic successor;
};
static inline const struct derived_ca *derived_ca_latest(const struct derived_ca *ca)
{
    while (ca->successor) ca = ca->successor;
    return ca;
}
/* `name`: of the authority; another name gives another key. Neither tells anything about the secret. */
int derived_ca_make(struct derived_ca *out, struct str secret, const char *name, const char *client,
                    struct error *err);
void derived_ca_free(struct derived_ca *ca);

#endif

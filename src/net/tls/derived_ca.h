/* A CA that is derived from a secret, together with a client certificate that it issues. Everyone who has the secret
 * derives a byte-identical CA, because Ed25519 signatures are deterministic. The CA therefore does not need to be
 * stored or distributed.
 *
 * Neither certificate expires. The client key is generated each time and exists only in memory. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

/* The CA certificate, the client certificate and the client key, all in PEM format. */
struct derived_ca {
    struct buf authority, certificate, key;
    /* The CA that replaces this one after the secret has changed, or NULL. It is set only once, and other threads may
     * still be using the old CA. derived_ca_free also frees the successor. */
    struct derived_ca *_Atomic successor;
};
static inline const struct derived_ca *derived_ca_latest(const struct derived_ca *ca)
{
    while (ca->successor) ca = ca->successor;
    return ca;
}
/* Derives the CA called `name` from the secret, and issues a certificate for the common name `client`. Different names
 * give different CA keys, and none of those keys reveals anything about the secret. */
int derived_ca_make(struct derived_ca *out, struct str secret, const char *name, const char *client,
                    struct error *err);
void derived_ca_free(struct derived_ca *ca);

/* The JWT claims of service account tokens, which say whom a token belongs to and how long it is valid.
 *
 * As in Kubernetes, there are two forms. A legacy token is stored in a Secret and is valid as long as that Secret
 * exists. A bound token comes from a TokenRequest and is valid until it expires, or until the object that it is bound
 * to is deleted. */
#pragma once

#include "actors/objects/world/world.h"
#include "api/auth/credentials/account_issuer.h"
#include "base/buf.h"

struct account_claims {
    struct str ns, name, uid;
    struct str id; /* The ID (JTI) of a bound token. It is empty for older tokens. */
    /* The name of the Secret that stores a legacy token. It is empty for a bound token. */
    struct str secret;
    int64_t issued_s, expires_s;
    /* The time by which the bearer should have renewed the token, or 0 if that is expires_s. */
    int64_t warn_after_s;
    struct mp audiences; /* The token's audiences, or MP_END if it has none. */
    /* The kind of object that the token is bound to, or NULL if there is none. The object is a Node, or a Pod or Secret
     * in the account's namespace. */
    const struct kind *bound;
    struct str bound_name, bound_uid;
    /* The bound Node, or the node of the bound Pod, which may be deleted while the token is still valid. These fields
     * are empty if there is no such node or it is unknown. */
    struct str node, node_uid;
    /* The epoch of the pod's node (actors/objects/world/node_revocation.h), which has a copy of the token. */
    uint64_t node_epoch;
};

/* Returns the kind with this apiVersion and name, or NULL if tokens cannot be bound to its objects. */
const struct kind *account_bound_kind(struct str api_version, struct str kind);
/* Appends the claims as JSON. */
void account_claims_write(const struct account_claims *c, struct buf *out);
/* Decodes the claims into `memory`, which the slices in `out` then point into. Returns false if the JSON does not hold
 * the claims of a service account. */
MUST_CHECK bool account_claims_read(struct str json, struct buf *memory,
                                    struct account_claims *out);
/* Appends an array of the `wanted` audiences that the token is valid for, and returns their number. An empty `wanted`
 * list means this API server, which is also the audience of every legacy token. */
uint32_t account_claims_audiences(const struct account_claims *c, struct mp wanted,
                                  struct buf *out);
/* Returns whether the claims are valid in this state at this time. Audiences are not checked. */
bool account_claims_are_valid(const struct account_claims *c, struct world *w, int64_t now_s);
/* Appends the user name, which has the form "system:serviceaccount:ns:name". */
void account_claims_username(const struct account_claims *c, struct buf *out);
/* Appends the groups that every service account in the namespace belongs to, as msgpack strings, and returns their
 * number. */
uint32_t account_put_groups(struct str ns, struct buf *out);

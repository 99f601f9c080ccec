/* The claims in service accounts' tokens: whose they are, and how long they are valid.
 *
 * Two forms, as in Kubernetes. A legacy token is stored in a Secret and valid as long as that
 * Secret exists. A bound token comes from a TokenRequest and is valid until it expires, or until
 * the object that it is bound to is deleted. */
#ifndef LOGSHIP_API_AUTH_CREDENTIALS_ACCOUNT_CLAIMS_H
#define LOGSHIP_API_AUTH_CREDENTIALS_ACCOUNT_CLAIMS_H

#include "actors/objects/world/world.h"
#include "base/buf.h"

/* The issuer of bound tokens, and the audience that stands for our own API. */
#define ACCOUNT_ISSUER "https://kubernetes.default.svc.cluster.local"

struct account_claims {
    struct str ns, name, uid;
    struct str id;     /* of a bound token; n == 0: an older one */
    struct str secret; /* that stores a legacy token; n == 0: a bound token */
    int64_t issued_s, expires_s;
    int64_t warn_after_s; /* until when its bearer should have asked for a new one; 0: expires_s */
    struct mp audiences;  /* or MP_END */
    /* The Node, or the Pod or Secret in the account's namespace, that it is bound to; NULL: none. */
    const struct kind *bound;
    struct str bound_name, bound_uid;
    /* That Node, or the Pod's, which may go before the token ends; n == 0: none, or not known. */
    struct str node, node_uid;
};

/* NULL: tokens cannot be bound to objects of this kind. */
const struct kind *account_bound_kind(struct str api_version, struct str kind);
/* Appends JSON. */
void account_claims_write(const struct account_claims *c, struct buf *out);
/* Decodes into `memory`, which the slices of `out` point to. */
bool account_claims_read(struct str json, struct buf *memory, struct account_claims *out);
/* Appends the list of those wanted audiences (none: our own API) that the token is for, and returns
 * their number. A legacy token is for our own API. */
uint32_t account_claims_audiences(const struct account_claims *c, struct mp wanted,
                                  struct buf *out);
/* Does the list have our own API, or nothing? */
bool account_audience_is_ours(struct mp wanted);
/* Appends the list of our own API alone. */
void account_put_our_audience(struct buf *out);
/* Are they valid in this state, at this time? Audiences are not looked at. */
bool account_claims_are_valid(const struct account_claims *c, struct world *w, int64_t now_s);
/* "system:serviceaccount:ns:name" */
void account_claims_username(const struct account_claims *c, struct buf *out);
/* Appends the groups of all service accounts in a namespace as texts, and returns how many there
 * are. */
uint32_t account_put_groups(struct str ns, struct buf *out);

#endif

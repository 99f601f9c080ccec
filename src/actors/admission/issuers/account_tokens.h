/* Tokens of service accounts, as the core sees them: Secrets whose content an issuer makes. The
 * core has neither keys nor plaintext, so that it stays deterministic. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ISSUERS_ACCOUNT_TOKENS_H
#define LOGSHIP_ACTORS_ADMISSION_ISSUERS_ACCOUNT_TOKENS_H

#include "proto/object/object.h"

#define TOKEN_TYPE       "kubernetes.io/service-account-token"
#define TOKEN_ACCOUNT    "kubernetes.io/service-account.name"
#define TOKEN_ACCOUNT_ID "kubernetes.io/service-account.uid"
#define TOKEN_MOUNT      "/var/run/secrets/kubernetes.io/serviceaccount"

#define ROOT_CA "kube-root-ca.crt" /* the ConfigMap with the cluster's certificate */

/* Makes tokens. Called on the core's thread; equal arguments give equal results, apart from sealed
 * (encrypted) content. */
struct token_issuer {
    /* The Secret's body with ca.crt, namespace and token added to what it holds, sealed; a new
     * reference. `secret` is its name, `body` what it has so far.
     * NULL: that cannot be decrypted, so the Secret has to stay as it is. */
    struct doc *(*issue)(const struct token_issuer *i, const struct object *account,
                         struct str secret, const struct doc *body);
    /* The cluster's CA certificate in PEM, for the ConfigMap kube-root-ca.crt. */
    struct str (*root_ca)(const struct token_issuer *i);
    /* Does the Secret hold a certificate and its private key in PEM? The core cannot decrypt it. True
     * also if nobody can tell. */
    bool (*has_certificate)(const struct token_issuer *i, struct object *secret);
    /* Was this Secret's token issued with a key that does not sign any more, or beside other certificates of the
     * CA? May be NULL. */
    bool (*is_outdated)(const struct token_issuer *i, struct object *secret);
};

static inline bool token_is_secret(const struct object *o)
{
    return o && o->id->kind == kind_secret && mp_is(doc_path(o->body, "type"), TOKEN_TYPE);
}
/* Is this the body of a token Secret that the cluster has generated? Those of clients have field managers. */
static inline bool token_is_generated(struct mp secret)
{
    return mp_is(mp_get(secret, "type"), TOKEN_TYPE) &&
           !mp_path(secret, "metadata.managedFields").count;
}
/* Whether the Secret holds a token of this account, and not of another one of its name. */
bool token_is_of(const struct object *secret, const struct object *account);

#endif

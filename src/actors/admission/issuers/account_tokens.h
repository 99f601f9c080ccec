/* The interface through which admission and controllers obtain service account tokens. To them, a token is a Secret
 * whose content an issuer generates. They see neither keys nor plaintext, which keeps them deterministic. */
#pragma once

#include "proto/object/object.h"

#define TOKEN_TYPE       "kubernetes.io/service-account-token"
#define TOKEN_ACCOUNT    "kubernetes.io/service-account.name"
#define TOKEN_ACCOUNT_ID "kubernetes.io/service-account.uid"
#define TOKEN_MOUNT      "/var/run/secrets/kubernetes.io/serviceaccount"

/* The volume with a pod's token has this name, followed by five arbitrary characters. */
#define TOKEN_VOLUME_PREFIX "kube-api-access-"

/* The name of the ConfigMap that holds the cluster's CA certificate. */
#define ROOT_CA "kube-root-ca.crt"

/* Issues service account tokens. The functions are called on the core thread. Equal arguments give equal results,
 * except for encrypted content. */
struct token_issuer {
    /* Returns a new reference to the Secret's body with ca.crt, namespace and token added to its data, in encrypted
     * form. `secret` is the Secret's name and `body` is its current body. Returns NULL if the current body cannot be
     * decrypted, in which case the Secret must be left unchanged. */
    struct doc *(*issue)(const struct token_issuer *i, const struct object *account,
                         struct str secret, const struct doc *body);
    /* Returns the cluster's CA certificate in PEM format, for the ConfigMap kube-root-ca.crt. */
    struct str (*root_ca)(const struct token_issuer *i);
    /* Returns whether the Secret holds a certificate and its private key in PEM format, which the caller cannot check
     * because the Secret is encrypted. It also returns true if the issuer cannot determine this. */
    bool (*has_certificate)(const struct token_issuer *i, struct object *secret);
    /* Returns whether the Secret's token was signed with a key that is no longer the signing key, or was issued with CA
     * certificates other than the current ones. This function pointer may be NULL. */
    bool (*is_outdated)(const struct token_issuer *i, struct object *secret);
};

static inline bool token_is_secret(const struct object *o)
{
    return o && o->id->kind == kind_secret && mp_is(doc_path(o->body, "type"), TOKEN_TYPE);
}
/* Returns whether this is the body of a token Secret that the cluster generated. Token Secrets that clients create have
 * managedFields. */
static inline bool token_is_generated(struct mp secret)
{
    return mp_is(mp_get(secret, "type"), TOKEN_TYPE) &&
           !mp_path(secret, "metadata.managedFields").count;
}
/* Returns whether the Secret holds a token for this ServiceAccount. The UID is compared too, so a token for another
 * account with the same name does not match. */
bool token_is_of(const struct object *secret, const struct object *account);

/* Makes clients find the issuer of a server certificate in the same way as Go.
 *
 * OpenSSL looks up the issuer by name and key ID, and only then checks the signature. It therefore treats a certificate
 * as self-signed if it has the same subject as its CA and no key ID, as Knative's certificates do. If several CAs have
 * the same subject, it tries only one of them. Go checks the signature against each candidate, and some servers rely on
 * that. */
#include "net/tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

/* The minimum security strength of a signature. It excludes MD5 and SHA-1, which Go also rejects. */
enum { SIGNATURE_BITS_MIN = 112 };

/* Verifies the trusted CA certificate on its own, mainly to check its validity period. */
static int signer_check_alone(X509_STORE_CTX *chain, X509 *signer)
{
    X509_STORE_CTX *own = X509_STORE_CTX_new();
    int verdict = X509_V_ERR_UNSPECIFIED;
    if (own && X509_STORE_CTX_init(own, X509_STORE_CTX_get0_store(chain), signer, NULL)) {
        X509_VERIFY_PARAM *param = X509_STORE_CTX_get0_param(own);
        STACK_OF(X509) *trusted = sk_X509_new_null();
        sk_X509_push(trusted, signer);
        X509_STORE_CTX_set0_trusted_stack(own, trusted);
        X509_VERIFY_PARAM_set_flags(param, X509_V_FLAG_PARTIAL_CHAIN);
        X509_VERIFY_PARAM_set_auth_level(
            param, X509_VERIFY_PARAM_get_auth_level(X509_STORE_CTX_get0_param(chain)));
        if (X509_verify_cert(own) == 1)
            verdict = X509_V_OK;
        else if (X509_STORE_CTX_get_error(own) != X509_V_OK)
            verdict = X509_STORE_CTX_get_error(own);
        sk_X509_free(trusted);
    }
    X509_STORE_CTX_free(own);
    return verdict;
}

static int signer_check_names(X509 *signer, X509 *cert)
{
    NAME_CONSTRAINTS *limits = X509_get_ext_d2i(signer, NID_name_constraints, NULL, NULL);
    int verdict = limits ? NAME_CONSTRAINTS_check(cert, limits) : X509_V_OK;
    if (limits && verdict == X509_V_OK) verdict = NAME_CONSTRAINTS_check_CN(cert, limits);
    NAME_CONSTRAINTS_free(limits);
    return verdict;
}

/* Performs the checks that OpenSSL would have performed if it had put `signer` into the chain. */
static int signer_check(X509_STORE_CTX *chain, X509 *signer, X509 *cert)
{
    int bits = 0;
    bool is_ca = X509_get_extension_flags(signer) & (EXFLAG_CA | EXFLAG_V1);
    if (!is_ca || X509_check_purpose(signer, X509_PURPOSE_SSL_SERVER, 1) <= 0)
        return X509_V_ERR_INVALID_CA;
    if (!X509_get_signature_info(cert, NULL, NULL, &bits, NULL) || bits < SIGNATURE_BITS_MIN)
        return X509_V_ERR_CA_MD_TOO_WEAK;
    int verdict = signer_check_names(signer, cert);
    return verdict == X509_V_OK ? signer_check_alone(chain, signer) : verdict;
}

int tls_verify_by_signer(int good, X509_STORE_CTX *chain)
{
    int verdict = X509_STORE_CTX_get_error(chain);
    bool lacks_signer = verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
                        verdict == X509_V_ERR_CERT_SIGNATURE_FAILURE;
    if (good || !lacks_signer || X509_STORE_CTX_get_error_depth(chain) != 0) return good;
    X509 *cert = X509_STORE_CTX_get0_cert(chain);
    STACK_OF(X509) *trusted = X509_STORE_CTX_get1_certs(chain, X509_get_issuer_name(cert));
    for (int i = 0; verdict != X509_V_OK && i < sk_X509_num(trusted); i++) {
        X509 *signer = sk_X509_value(trusted, i);
        EVP_PKEY *key = X509_get0_pubkey(signer);
        if (key && X509_verify(cert, key) == 1) verdict = signer_check(chain, signer, cert);
    }
    sk_X509_pop_free(trusted, X509_free);
    /* Errors from signatures that did not match would otherwise be mistaken for connection errors. */
    ERR_clear_error();
    X509_STORE_CTX_set_error(chain, verdict);
    return verdict == X509_V_OK;
}

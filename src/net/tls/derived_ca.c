#include "net/tls/derived_ca.h"

#include "base/mem.h"
#include "net/tls/pki_internal.h"
#include "net/tls/tls_internal.h"

#include <openssl/hmac.h>
#include <openssl/pem.h>

enum { DERIVED_EXTENSIONS = 3 };
static const struct pki_extension derived_authority[DERIVED_EXTENSIONS] = {
    {.nid = NID_basic_constraints, .value = "critical,CA:TRUE"},
    {.nid = NID_key_usage, .value = "critical,digitalSignature,keyCertSign"},
    {.nid = NID_subject_key_identifier, .value = "hash"},
};
static const struct pki_extension derived_client[DERIVED_EXTENSIONS] = {
    {.nid = NID_key_usage, .value = "critical,digitalSignature"},
    {.nid = NID_ext_key_usage, .value = "clientAuth"},
    {.nid = NID_authority_key_identifier, .value = "keyid:always"},
};

static EVP_PKEY *derived_key(struct str secret, const char *name)
{
    unsigned char seed[32];
    if (!HMAC(EVP_sha256(), secret.p, (int)secret.n, (const unsigned char *)name, strlen(name),
              seed, NULL))
        return NULL;
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, sizeof seed);
    OPENSSL_cleanse(seed, sizeof seed);
    return key;
}

/* Creates the CA certificate if `issuer` is NULL, and a client certificate otherwise. The notAfter value is the one
 * that RFC 5280 specifies for certificates that do not expire. */
static X509 *derived_certificate(const char *name, EVP_PKEY *key, X509 *issuer, EVP_PKEY *signer)
{
    X509 *cert = pki_cert_new(key, 1);
    bool good =
        (issuer || ASN1_INTEGER_set(X509_get_serialNumber(cert), 1)) &&
        ASN1_TIME_set_string_X509(X509_getm_notBefore(cert), "20200101000000Z") &&
        ASN1_TIME_set_string_X509(X509_getm_notAfter(cert), "99991231235959Z") &&
        X509_NAME_add_entry_by_NID(X509_get_subject_name(cert), NID_commonName, MBSTRING_UTF8,
                                   (const unsigned char *)name, -1, -1, 0) &&
        X509_set_issuer_name(cert, X509_get_subject_name(issuer ? issuer : cert)) &&
        pki_add_extensions(cert, issuer ? issuer : cert,
                           issuer ? derived_client : derived_authority, DERIVED_EXTENSIONS) &&
        X509_sign(cert, signer, NULL);
    if (good) return cert;
    X509_free(cert);
    return NULL;
}

static bool derived_put(X509 *cert, EVP_PKEY *key, struct buf *out)
{
    char *text = NULL;
    BIO *bio = BIO_new(BIO_s_mem());
    bool good = bio && (cert ? PEM_write_bio_X509(bio, cert)
                             : PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL));
    long n = good ? BIO_get_mem_data(bio, &text) : 0;
    if (good) buf_append(out, text, (size_t)n);
    BIO_free(bio);
    return good;
}

int derived_ca_make(struct derived_ca *out, struct str secret, const char *name, const char *client,
                    struct error *err)
{
    *out = (struct derived_ca){0};
    EVP_PKEY *signer = derived_key(secret, name), *key = EVP_EC_gen("P-256");
    X509 *authority = signer && key ? derived_certificate(name, signer, NULL, signer) : NULL;
    X509 *cert = authority ? derived_certificate(client, key, authority, signer) : NULL;
    bool good = cert && derived_put(authority, NULL, &out->authority) &&
                derived_put(cert, NULL, &out->certificate) && derived_put(NULL, key, &out->key);
    X509_free(cert);
    X509_free(authority);
    EVP_PKEY_free(key);
    EVP_PKEY_free(signer);
    if (good) return 0;
    derived_ca_free(out);
    return tls_error(err, E_INVALID, name);
}

void derived_ca_free(struct derived_ca *ca)
{
    struct derived_ca *next = ca->successor;
    ca->successor = NULL;
    if (next) derived_ca_free(next);
    mem_free(next);
    if (ca->key.len) OPENSSL_cleanse(ca->key.data, ca->key.len);
    buf_free(&ca->authority);
    buf_free(&ca->certificate);
    buf_free(&ca->key);
}

/* Makes certificates for tests of trust bundles and pod certificates. */
#pragma once

#include "base/buf.h"
#include "net/tls/pki_internal.h"

#include <assert.h>
#include <openssl/pem.h>

static inline void signer_put(X509 *cert, struct buf *pem)
{
    BIO *text = BIO_new(BIO_s_mem());
    char *bytes = NULL;
    assert(cert);
    PEM_write_bio_X509(text, cert);
    long size = BIO_get_mem_data(text, &bytes);
    buf_append(pem, bytes, (size_t)size);
    BIO_free(text);
    X509_free(cert);
}

/* Appends a new self-signed CA certificate. */
static inline void signer_put_ca(struct buf *pem)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509_NAME *name = pki_name_new("test", NULL);
    signer_put(pki_ca_new(name, key, NULL, key), pem);
    X509_NAME_free(name);
    EVP_PKEY_free(key);
}

/* Appends a certificate for the key of a stub, which is valid for a day. */
static inline void signer_put_leaf(struct str stub, const char *dns_name, struct buf *pem)
{
    const unsigned char *at = (const unsigned char *)stub.p;
    X509_REQ *request = d2i_X509_REQ(NULL, &at, (long)stub.n);
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509_NAME *name = pki_name_new("test", NULL);
    X509 *ca = pki_ca_new(name, key, NULL, key);
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    pki_add_alternative_name(names, dns_name);
    signer_put(pki_leaf_new(name, names, X509_REQ_get0_pubkey(request), 1, ca, key), pem);
    GENERAL_NAMES_free(names);
    X509_free(ca);
    X509_NAME_free(name);
    EVP_PKEY_free(key);
    X509_REQ_free(request);
}

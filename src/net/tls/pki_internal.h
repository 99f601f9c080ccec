/* Parts of new certificates, shared by pki.c, csr.c and authority.c. */
#ifndef LOGSHIP_NET_TLS_PKI_INTERNAL_H
#define LOGSHIP_NET_TLS_PKI_INTERNAL_H

#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stddef.h>

enum { PKI_CA_DAYS = 3650 };

struct pki_extension {
    int nid;
    const char *value;
};

/* With a random serial number, the key, and this validity from now on; a little in the past. */
X509 *pki_cert_new(EVP_PKEY *key, unsigned days);
bool pki_add_extensions(X509 *cert, X509 *issuer, const struct pki_extension *table, size_t n);
bool pki_add_alternative_name(GENERAL_NAMES *all, const char *name);

/* These return NULL on a failure. `organizations` as in a pki_request. issuer NULL: self-signed. */
X509_NAME *pki_name_new(const char *common_name, const char *const *organizations);
X509 *pki_ca_new(const X509_NAME *subject, EVP_PKEY *key, X509 *issuer, EVP_PKEY *issuer_key);
X509 *pki_leaf_new(const X509_NAME *subject, GENERAL_NAMES *names, EVP_PKEY *key, unsigned days,
                   X509 *issuer, EVP_PKEY *issuer_key);

#endif

/* The cluster's own CA and the certificates that it issues (EC P-256, X.509 v3, files in PEM). They
 * are valid for both server and client authentication. */
#ifndef LOGSHIP_NET_TLS_PKI_H
#define LOGSHIP_NET_TLS_PKI_H

#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>

/* Writes cert_file and key_file (mode 0600), valid for ten years. */
int pki_make_ca(const char *cert_file, const char *key_file, const char *common_name,
                struct error *err);

struct pki_request {
    const char *common_name;
    const char *const *organizations; /* NULL-terminated, may be NULL */
    /* Subject alternative names: DNS names and IP addresses; NULL-terminated, may be NULL. */
    const char *const *names;
    unsigned days; /* of validity */
};
int pki_issue(const char *ca_cert, const char *ca_key, const struct pki_request *request,
              const char *cert_file, const char *key_file, struct error *err);
/* Self-signed, for a node's own listener. */
int pki_self_sign(const struct pki_request *request, const char *cert_file, const char *key_file,
                  struct error *err);

/* Is this a self-signed certificate of names[0] that is not valid for all of these names, or ends within a month?
 * One that cannot be read, or comes from elsewhere, is none. */
bool pki_self_signed_lacks(const char *cert_file, const char *const *names);

/* Does the certificate in this file name the IP address? */
bool pki_names_ip(const char *cert_file, const char *ip);

/* Do these texts hold a certificate and its private key? Both in PEM; a chain may follow the
 * certificate. */
int pki_check_pair(struct str certificate, struct str key, struct error *err);
/* Of the first certificate in such a text: the Unix time at which it ends (0: there is none), and whether clients
 * accept it for this host. */
int64_t pki_expires(struct str certificate);
bool pki_is_for_host(struct str certificate, struct str host);
/* Are both certificates, and signed by different keys, as far as they tell? */
bool pki_issuers_differ(struct str one, struct str other);

#endif

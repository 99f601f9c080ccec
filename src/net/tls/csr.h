/* Requests for certificates (PKCS #10 in PEM), and the certificates that a CA makes of them. */
#ifndef LOGSHIP_NET_TLS_CSR_H
#define LOGSHIP_NET_TLS_CSR_H

#include "base/buf.h"
#include "net/tls/key_list.h"
#include "net/tls/tls.h"

/* What a request asks for. */
struct csr_info {
    struct tls_peer subject;
    /* Subject alternative names; `others` are email addresses, URIs and the like. */
    unsigned dns_names, ip_addresses, others;
    char key_id[KEY_ID_TEXT];
};

struct csr;
/* E_INVALID: it is damaged, too large, ambiguous, or not signed with the key that it has. */
int csr_read(struct str pem, struct csr **out, struct error *err);
/* Checks only that the request can be read, and is signed with its own key. */
int csr_verify(struct str pem, struct error *err);
void csr_free(struct csr *c);
const struct csr_info *csr_info(const struct csr *c);
/* Appends a request for these names, signed with the first key. */
int csr_make(const struct key_list *holder, const char *common_name, const char *organization,
             struct buf *pem, struct error *err);

/* A CA's certificate with its key: immutable, for all threads. */
struct csr_ca;
int csr_ca_load(struct csr_ca **out, const char *cert_file, const char *key_file,
                struct error *err);
struct authority;
struct csr_ca *csr_ca_of(const struct authority *a); /* the one that signs now */
void csr_ca_free(struct csr_ca *ca);

struct csr_grant {
    bool server;     /* for authentication as a server, else as a client */
    bool enciphers;  /* the key may also encipher keys, which RSA needs in old versions of TLS */
    int64_t valid_s; /* from now on, but not longer than the CA */
};
/* Appends the certificate in PEM, with the subject and the alternative names of the request. */
int csr_sign(const struct csr_ca *ca, const struct csr *c, const struct csr_grant *grant,
             struct buf *pem, struct error *err);

#endif

/* A cluster's CA that can be changed while the cluster runs, and the certificates that it keeps fresh.
 *
 * A change has three steps: the new CA is added, and is trusted from then on; it is put first, and signs; the old one
 * is retired. At the second step the old CA signs a certificate for the new one, a cross-certificate. Servers show it
 * behind their own. So a client that only knows the old CA still trusts them, even after the third step, and can fetch
 * the new one. The other way round nothing is gained: who trusts only the new CA refuses what the old one has signed.
 *
 * One thread at a time. */
#ifndef LOGSHIP_NET_TLS_AUTHORITY_H
#define LOGSHIP_NET_TLS_AUTHORITY_H

#include "net/tls/key_list.h"
#include "net/tls/pki.h"

#include <stdint.h>

enum { AUTHORITY_ISSUES_DAYS = 365 };

struct authority {
    struct key_list trusted; /* the file of certificates; the first is that of the first key */
    struct key_list signing; /* the file of keys, with the cross-certificates, the newest first */
};
int authority_load(struct authority *a, const char *cert_file, const char *key_file,
                   struct error *err);
/* A crash in between leaves files that can be loaded. */
int authority_save(const struct authority *a, const char *cert_file, const char *key_file,
                   struct error *err);
void authority_free(struct authority *a);
#define authority_auto __attribute__((cleanup(authority_free)))

/* Appends the certificate and the key of a new CA, which lasts ten years. */
void authority_make(struct buf *pem);
int authority_add(struct authority *a, struct str pem, struct error *err); /* may be repeated */
int authority_put_first(struct authority *a, unsigned key, struct error *err);
void authority_retire(struct authority *a); /* all but the first */
/* Gives a self-signed CA ten more years, with its name and key, if it is due. True: it has changed. */
bool authority_renew(struct authority *a, int64_t now_s);

/* Makes `holder` a new key with its certificate, and the cross-certificates behind that. The alternative names of
 * its present certificate stay. */
int authority_issue(const struct authority *a, const struct pki_request *request,
                    struct key_list *holder, struct error *err);
/* The same, for the names of its present certificate and for `another`, if that is not NULL. */
int authority_issue_again(const struct authority *a, struct key_list *holder, const char *another,
                          struct error *err);
/* Does the holder need a new certificate? It has none for its key; or the first of the trusted CAs has not signed it;
 * or it is not valid yet; or it is in the last third of its life, or in its last 45 days, and a new one would last
 * longer. */
bool authority_finds_due(const struct key_list *trusted, const struct key_list *holder,
                         int64_t now_s);

#endif

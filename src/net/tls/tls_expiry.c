/* Determines when a certificate and the CAs in its chain expire. */
#include "net/tls/tls_internal.h"

#include <openssl/x509v3.h>
#include <string.h>
#include <time.h>

enum { CHAIN_MAX = 8 };

int64_t tls_expires(const X509 *cert)
{
    struct tm end;
    return ASN1_TIME_to_tm(X509_get0_notAfter(cert), &end) == 1 ? timegm(&end) : 0;
}

int64_t tls_peer_expires(SSL *ssl)
{
    const STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);
    int64_t earliest = tls_expires(SSL_get0_peer_certificate(ssl));
    void *stored = NULL;
    size_t n = 0;
    SSL_SESSION_get0_ticket_appdata(SSL_get_session(ssl), &stored, &n);
    if (n == sizeof earliest) memcpy(&earliest, stored, n);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        int64_t expires = tls_expires(sk_X509_value(chain, i));
        if (expires < earliest) earliest = expires;
    }
    return earliest;
}

int tls_on_new_ticket(SSL *ssl, void *arg)
{
    (void)arg;
    if (!SSL_get0_peer_certificate(ssl)) return 1;
    int64_t expires = tls_peer_expires(ssl);
    return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &expires, sizeof expires);
}

/* Returns the better issuer of the certificate `of`, out of the current choice `a` and the candidate `b`. A CA can have
 * several certificates, for example during renewal, and the one that expires last wins. */
static X509 *better_issuer(X509 *a, X509 *b, X509 *of)
{
    if (!b || X509_check_issued(b, of) != X509_V_OK) return a;
    return !a || tls_expires(b) > tls_expires(a) ? b : a;
}

static X509 *find_trusted(SSL_CTX *ctx, X509 *of)
{
    STACK_OF(X509_OBJECT) *all = X509_STORE_get0_objects(SSL_CTX_get_cert_store(ctx));
    X509 *found = NULL;
    for (int i = 0; i < sk_X509_OBJECT_num(all); i++)
        found = better_issuer(found, X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, i)), of);
    return found;
}

static X509 *find_sent(SSL_CTX *ctx, X509 *of)
{
    STACK_OF(X509) *chain = NULL;
    X509 *found = NULL;
    SSL_CTX_get0_chain_certs(ctx, &chain);
    for (int i = 0; i < sk_X509_num(chain); i++)
        found = better_issuer(found, sk_X509_value(chain, i), of);
    return found;
}

struct tls_expiry tls_context_expiry(SSL_CTX *ctx)
{
    struct tls_expiry e = {0};
    X509 *cert = SSL_CTX_get0_certificate(ctx);
    if (cert) e.certificate_s = tls_expires(cert);
    /* Follow the chain up to the first trusted CA. */
    for (unsigned i = 0; cert && i < CHAIN_MAX; i++) {
        X509 *trusted = find_trusted(ctx, cert), *issuer = trusted ? trusted : find_sent(ctx, cert);
        if (!issuer || issuer == cert) break;
        int64_t expires = tls_expires(issuer);
        if (!e.authority_s || expires < e.authority_s) e.authority_s = expires;
        cert = trusted ? NULL : issuer;
    }
    return e;
}

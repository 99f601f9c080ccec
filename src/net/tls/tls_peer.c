/* Reads a peer's identity from its certificate. Where a subject is ambiguous, this code interprets it as Go's
 * crypto/x509 does, because Kubernetes uses that library. */
#include "net/tls/tls_fingerprint.h"
#include "net/tls/tls_internal.h"

#include "base/mem.h"
#include "net/tls/pki_internal.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#define KUBERNETES_UID_OID "1.3.6.1.4.1.57683.2"

static int tls_name_text(X509_NAME *name, int at, char out[256], struct error *err)
{
    ASN1_STRING *value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
    unsigned char *utf8 = NULL;
    int n = ASN1_STRING_to_UTF8(&utf8, value);
    /* Go treats a trailing NUL in a BMPString as a terminator. */
    if (n > 0 && ASN1_STRING_type(value) == V_ASN1_BMPSTRING && !utf8[n - 1]) n--;
    bool fits = n >= 0 && n < 256 && memchr(utf8, 0, (size_t)n) == NULL;
    if (fits) {
        memcpy(out, utf8, (size_t)n);
        out[n] = '\0';
    }
    OPENSSL_free(utf8);
    return fits ? 0 : error_set(err, E_DENIED, "a name in the certificate is invalid or too long");
}

int tls_read_common_name(X509_NAME *name, char out[256], struct error *err)
{
    int last = -1;
    for (int at = -1; (at = X509_NAME_get_index_by_NID(name, NID_commonName, at)) >= 0;) last = at;
    out[0] = '\0';
    return last >= 0 ? tls_name_text(name, last, out, err) : 0;
}

static int tls_read_uid(X509_NAME *name, struct tls_peer *peer, struct error *err)
{
    char text[256];
    ASN1_OBJECT *oid = OBJ_txt2obj(KUBERNETES_UID_OID, 1);
    int at = X509_NAME_get_index_by_OBJ(name, oid, -1);
    bool several = at >= 0 && X509_NAME_get_index_by_OBJ(name, oid, at) >= 0;
    ASN1_OBJECT_free(oid);
    if (at < 0) return 0;
    int result = tls_name_text(name, at, text, err);
    if (result) return result;
    if (several || !text[0])
        return error_set(err, E_DENIED, "the certificate has several UIDs, or an empty one");
    peer->uid = mem_strdup(text);
    return 0;
}

int tls_read_names(X509_NAME *name, struct tls_peer *peer, struct error *err)
{
    int result = tls_read_common_name(name, peer->common_name, err);
    if (result == 0) result = tls_read_uid(name, peer, err);
    unsigned cap = 0;
    int at = -1;
    while (result == 0 && (at = X509_NAME_get_index_by_NID(name, NID_organizationName, at)) >= 0) {
        char text[256];
        if (peer->organization_count == TLS_ORGANIZATIONS_MAX)
            return error_set(err, E_DENIED, "more than %d organizations in the certificate",
                             TLS_ORGANIZATIONS_MAX);
        result = tls_name_text(name, at, text, err);
        if (result) break;
        mem_grow(peer->organizations, peer->organization_count, cap, 4);
        peer->organizations[peer->organization_count++] = mem_strdup(text);
    }
    return result;
}

void tls_peer_clear(struct tls_peer *peer)
{
    for (unsigned i = 0; i < peer->organization_count; i++) mem_free(peer->organizations[i]);
    mem_free(peer->organizations);
    mem_free(peer->uid);
    *peer = (struct tls_peer){0};
}

bool tls_peer_is_user(const struct tls_peer *peer, int64_t now_s)
{
    return peer && peer->common_name[0] &&
           !str_starts(str_of(peer->common_name), NODE_CLIENT_PREFIX) &&
           (!peer->expires_s || peer->expires_s >= now_s);
}

bool tls_peer_is_in(const struct tls_peer *peer, const char *group, int64_t now_s)
{
    if (!tls_peer_is_user(peer, now_s)) return false;
    for (unsigned i = 0; i < peer->organization_count; i++)
        if (strcmp(peer->organizations[i], group) == 0) return true;
    return false;
}

void tls_fingerprint(const X509 *cert, char out[65])
{
    unsigned char digest[32];
    unsigned n = sizeof digest;
    out[0] = '\0';
    if (!cert || X509_digest(cert, EVP_sha256(), digest, &n) != 1) return;
    for (unsigned i = 0; i < n; i++) snprintf(out + (size_t)2 * i, 3, "%02x", digest[i]);
}

void tls_config_fingerprint(struct tls_config *c, char out[65])
{
    SSL *session = tls_new_session(c, true);
    tls_fingerprint(SSL_get_certificate(session), out);
    SSL_free(session);
}

int tls_peer_of_pem(struct str pem, struct tls_peer *out, struct error *err)
{
    BIO *in = BIO_new_mem_buf(pem.n ? pem.p : "", (int)pem.n);
    X509 *cert = PEM_read_bio_X509(in, NULL, NULL, (void *)"");
    *out = (struct tls_peer){.expires_s = cert ? tls_expires(cert) : 0};
    if (cert) out->epoch = pki_epoch(cert);
    if (cert) tls_fingerprint(cert, out->fingerprint);
    int result = cert ? tls_read_names(X509_get_subject_name(cert), out, err)
                      : error_set(err, E_INVALID, "there is no certificate in PEM");
    X509_free(cert);
    BIO_free(in);
    ERR_clear_error();
    return result;
}

static const char *tls_rejection(long verdict)
{
    switch (verdict) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return TLS_REJECTION_EXPIRED;
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "is not valid yet: compare the clocks";
    case X509_V_ERR_INVALID_PURPOSE:
        return "is not for clients: it needs the extended key usage clientAuth";
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
    case X509_V_ERR_CA_MD_TOO_WEAK:
        return "has a key or a signature that is too weak";
    default:
        return "is not signed by a CA that this cluster trusts";
    }
}

int tls_read_peer(SSL *ssl, struct tls_peer **out, struct error *err)
{
    X509 *cert = SSL_get0_peer_certificate(ssl);
    /* An unverified certificate proves nothing. */
    if (!cert || SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE) return 0;
    struct tls_peer *peer = mem_new(struct tls_peer);
    long verdict = SSL_get_verify_result(ssl);
    int result = verdict == X509_V_OK
                     ? tls_read_names(X509_get_subject_name(cert), peer, err)
                     : error_set(err, E_DENIED, "the certificate %s", tls_rejection(verdict));
    if (result == 0) {
        peer->expires_s = tls_peer_expires(ssl);
        peer->epoch = pki_epoch(cert);
        tls_fingerprint(cert, peer->fingerprint);
        *out = peer;
        return 0;
    }
    tls_peer_clear(peer);
    if (!tls_admits_invalid_peers(ssl)) {
        mem_free(peer);
        return result;
    }
    peer->rejection =
        verdict == X509_V_OK
            ? "has a subject with too many names, or with one that is invalid or too long"
            : tls_rejection(verdict);
    *out = peer;
    return 0;
}

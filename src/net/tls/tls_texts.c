/* Builds a client's TLS configuration from PEM texts in memory. */
#include "net/tls/tls_internal.h"

#include "base/file_calls.h"
#include "base/mem.h"
#include "net/tls/pem.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <unistd.h>

static BIO *texts_open(struct str text)
{
    /* A byte-order mark is present if a file that had one was embedded in a kubeconfig unchanged. */
    static const char mark[] = "\xef\xbb\xbf";
    if (str_starts(text, mark)) text.p += sizeof mark - 1, text.n -= sizeof mark - 1;
    return BIO_new_mem_buf(text.p ? text.p : "", text.n < INT_MAX ? (int)text.n : INT_MAX);
}

static int texts_use_ca(SSL_CTX *ctx, struct str text, struct error *err)
{
    BIO *bio = texts_open(text);
    unsigned count = 0;
    for (X509 *cert; (cert = PEM_read_bio_X509(bio, NULL, NULL, "")); X509_free(cert))
        count += X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), cert) == 1;
    BIO_free(bio);
    /* Reaching the end of the text also leaves an error in OpenSSL's queue. */
    ERR_clear_error();
    tls_decode_trusted(ctx);
    return count ? 0
                 : error_set(err, E_INVALID, "the certificate authority is not a PEM certificate");
}

static int texts_use_cert(SSL_CTX *ctx, struct str text, struct error *err)
{
    BIO *bio = texts_open(text);
    X509 *cert = PEM_read_bio_X509_AUX(bio, NULL, NULL, "");
    bool good = cert && SSL_CTX_use_certificate(ctx, cert) == 1;
    X509_free(cert);
    for (X509 *next; good && (next = PEM_read_bio_X509(bio, NULL, NULL, "")); X509_free(next))
        good = SSL_CTX_add1_chain_cert(ctx, next) == 1;
    BIO_free(bio);
    ERR_clear_error();
    return good ? 0 : error_set(err, E_INVALID, "the client certificate is not a PEM certificate");
}

static int texts_use_key(SSL_CTX *ctx, struct str text, struct error *err)
{
    BIO *bio = texts_open(text);
    /* Pass an empty password, because OpenSSL would otherwise prompt for one on the terminal. */
    EVP_PKEY *key = PEM_read_bio_PrivateKey(bio, NULL, NULL, "");
    BIO_free(bio);
    ERR_clear_error();
    if (!key)
        return error_set(err, E_INVALID,
                         "the client key is not a PEM private key, or has a password");
    bool fits = SSL_CTX_use_PrivateKey(ctx, key) == 1 && SSL_CTX_check_private_key(ctx) == 1;
    EVP_PKEY_free(key);
    ERR_clear_error();
    return fits ? 0
                : error_set(err, E_INVALID, "the client key does not belong to the certificate");
}

/* OpenSSL cannot open a file that a confined master gets from its broker. */
static void texts_use_brokered_cas(SSL_CTX *ctx, const char *path)
{
    struct pem_file file;
    if (!path || !*path || !file_is_brokered(path) || pem_file_open(&file, path, NULL)) return;
    SSL_CTX_load_verify_file(ctx, file.path);
    pem_file_close(&file);
    ERR_clear_error();
}

/* Trusts the machine's CAs. OpenSSL looks for them where the distribution that built it keeps them, but a release also
 * runs on other distributions. SSL_CERT_FILE and SSL_CERT_DIR override the search. */
static void texts_use_system_cas(SSL_CTX *ctx)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Alpine and Arch */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora and Red Hat */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* Their older name for it */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",
    };
    SSL_CTX_set_default_verify_paths(ctx);
    texts_use_brokered_cas(ctx, getenv(X509_get_default_cert_file_env()));
    if (getenv(X509_get_default_cert_file_env()) || getenv(X509_get_default_cert_dir_env()) ||
        access(X509_get_default_cert_file(), R_OK) == 0 ||
        access(X509_get_default_cert_dir(), X_OK) == 0)
        return;
    for (size_t i = 0; i < COUNT_OF(bundles); i++)
        if (SSL_CTX_load_verify_file(ctx, bundles[i]) == 1) break;
    ERR_clear_error();
}

int tls_config_from_texts(struct tls_config **out, const struct tls_client_texts *texts,
                          struct error *err)
{
    SSL_CTX *ctx = tls_context();
    int rc = 0;
    if (texts->ca.p)
        rc = texts_use_ca(ctx, texts->ca, err);
    else if (!texts->insecure)
        texts_use_system_cas(ctx);
    if (!rc && texts->cert.p) rc = texts_use_cert(ctx, texts->cert, err);
    if (!rc && texts->cert.p) rc = texts_use_key(ctx, texts->key, err);
    if (rc) {
        SSL_CTX_free(ctx);
        return rc;
    }
    *out = tls_config_of(ctx, texts->insecure ? TLS_PEER_NONE : TLS_PEER_REQUIRED);
    return 0;
}

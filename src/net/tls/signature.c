#include "net/tls/signature.h"

#include "base/mem.h"
#include "net/tls/pem.h"
#include "net/tls/tls_internal.h"
#include "proto/codec/base64.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

enum { SIGNATURE_MAX = 1024 };

struct signature_key {
    EVP_PKEY *pair;
};

static int key_keep(EVP_PKEY *pair, const char *file, struct signature_key **out, struct error *err)
{
    if (EVP_PKEY_get_size(pair) > SIGNATURE_MAX) {
        EVP_PKEY_free(pair);
        return error_set(err, E_INVALID, "%s: the key is too long", file);
    }
    *out = mem_new(struct signature_key);
    (*out)->pair = pair;
    return 0;
}

int signature_key_load_private(struct signature_key **out, const char *file, struct error *err)
{
    EVP_PKEY *pair = NULL;
    int rc = pem_read(file, NULL, &pair, err);
    return rc ? rc : key_keep(pair, file, out, err);
}

int signature_key_load_public(struct signature_key **out, const char *file, struct error *err)
{
    struct pem_file given;
    if (pem_file_open(&given, file, err)) return E_TOOBIG;
    BIO *in = BIO_new_file(given.path, "r");
    pem_file_close(&given);
    EVP_PKEY *pair = in ? PEM_read_bio_PUBKEY(in, NULL, NULL, NULL) : NULL;
    BIO_free(in);
    return pair ? key_keep(pair, file, out, err) : tls_file_error(err, file, "public key");
}

void signature_key_free(struct signature_key *k)
{
    if (k) EVP_PKEY_free(k->pair);
    mem_free(k);
}

/* No digest is specified, so that OpenSSL uses the default digest for the key type. */
int signature_make(const struct signature_key *k, struct str text, struct buf *out,
                   struct error *err)
{
    unsigned char signature[SIGNATURE_MAX];
    size_t n = sizeof signature;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool good = ctx && EVP_DigestSignInit(ctx, NULL, NULL, NULL, k->pair) == 1 &&
                EVP_DigestSign(ctx, signature, &n, (const unsigned char *)text.p, text.n) == 1;
    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    if (!good) return error_set(err, E_INVALID, "this kind of key cannot sign");
    base64_encode((struct str){(const char *)signature, n}, out);
    return 0;
}

bool signature_check(const struct signature_key *k, struct str text, struct str base64)
{
    buf_auto struct buf signature = BUF_INIT;
    if (!base64.n || !base64_decode(base64, &signature)) return false;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool good = ctx && EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, k->pair) == 1 &&
                EVP_DigestVerify(ctx, (const unsigned char *)signature.data, signature.len,
                                 (const unsigned char *)text.p, text.n) == 1;
    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    return good;
}

#include "net/tls/pod_certificate.h"

#include "base/mem.h"
#include "net/tls/pem_blocks.h"
#include "net/tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <time.h>

enum { STUB_BYTES_MAX = 10 * 1024 };

static const struct pod_key_type {
    const char *name, *algorithm;
    const char *curve;
    size_t bits; /* It is set only for RSA. */
} pod_key_types[] = {
    {.name = "RSA3072", .algorithm = "RSA", .bits = 3072},
    {.name = "RSA4096", .algorithm = "RSA", .bits = 4096},
    {.name = "ECDSAP256", .algorithm = "EC", .curve = "prime256v1"},
    {.name = "ECDSAP384", .algorithm = "EC", .curve = "secp384r1"},
    {.name = "ECDSAP521", .algorithm = "EC", .curve = "secp521r1"},
    {.name = "ED25519", .algorithm = "ED25519"},
};

static EVP_PKEY *pod_key_generate(const struct pod_key_type *t)
{
    if (t->bits) return EVP_PKEY_Q_keygen(NULL, NULL, t->algorithm, t->bits);
    return t->curve ? EVP_PKEY_Q_keygen(NULL, NULL, t->algorithm, t->curve)
                    : EVP_PKEY_Q_keygen(NULL, NULL, t->algorithm);
}

static bool pod_key_has_type(EVP_PKEY *key, const struct pod_key_type *t)
{
    char curve[32];
    if (!EVP_PKEY_is_a(key, t->algorithm)) return false;
    if (t->bits) return (size_t)EVP_PKEY_get_size(key) * 8 == t->bits;
    return !t->curve ||
           (EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) && !strcmp(curve, t->curve));
}

static void pod_key_take_output(BIO *from, struct buf *to)
{
    char *bytes = NULL;
    long size = BIO_get_mem_data(from, &bytes);
    buf_append(to, bytes, (size_t)size);
}

int pod_certificate_make_key(struct str type, struct buf *key_pem, struct buf *stub,
                             struct error *err)
{
    const struct pod_key_type *t = NULL;
    for (size_t i = 0; i < COUNT_OF(pod_key_types); i++)
        if (str_is(type, pod_key_types[i].name)) t = &pod_key_types[i];
    if (!t) return error_set(err, E_INVALID, "unknown key type \"%.*s\"", STR_ARGS(type));
    EVP_PKEY *key = pod_key_generate(t);
    X509_REQ *request = X509_REQ_new();
    BIO *pem = BIO_new(BIO_s_secmem()), *der = BIO_new(BIO_s_mem());
    /* Ed25519 has its own hash function, and accepts no other. */
    bool made = key && request && pem && der && X509_REQ_set_pubkey(request, key) &&
                X509_REQ_sign(request, key, t->bits || t->curve ? EVP_sha256() : NULL) > 0 &&
                i2d_X509_REQ_bio(der, request) &&
                PEM_write_bio_PKCS8PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL);
    if (made) {
        pod_key_take_output(pem, key_pem);
        pod_key_take_output(der, stub);
    }
    BIO_free(pem);
    BIO_free(der);
    X509_REQ_free(request);
    EVP_PKEY_free(key);
    return made ? 0 : tls_error(err, E_IO, "cannot generate a key");
}

/* Returns NULL unless the bytes are exactly one request with a readable key. */
static X509_REQ *stub_parse(struct str stub)
{
    const unsigned char *first = (const unsigned char *)stub.p, *at = first;
    if (!stub.n || stub.n > STUB_BYTES_MAX) return NULL;
    X509_REQ *request = d2i_X509_REQ(NULL, &at, (long)stub.n);
    if (request && at == first + stub.n && X509_REQ_get0_pubkey(request)) return request;
    X509_REQ_free(request);
    return NULL;
}

int pod_certificate_check_stub(struct str stub, struct error *err)
{
    X509_REQ *request = stub_parse(stub);
    EVP_PKEY *key = request ? X509_REQ_get0_pubkey(request) : NULL;
    bool is_supported = false;
    for (size_t i = 0; key && i < COUNT_OF(pod_key_types); i++)
        is_supported |= pod_key_has_type(key, &pod_key_types[i]);
    const char *wrong =
        !request ? "must be a valid PKCS#10 CSR"
        : !is_supported
            ? "the key must be RSA3072, RSA4096, ECDSAP256, ECDSAP384, ECDSAP521 or ED25519"
        : X509_REQ_verify(request, key) != 1 ? "invalid signature"
                                             : NULL;
    X509_REQ_free(request);
    ERR_clear_error();
    return wrong ? error_set(err, E_INVALID, "%s", wrong) : 0;
}

/* Returns an error message for names that programs would match in different ways, or NULL. */
static const char *leaf_name_problem(const GENERAL_NAME *name)
{
    if (name->type != GEN_DNS && name->type != GEN_EMAIL) return NULL;
    struct str s = {(const char *)ASN1_STRING_get0_data(name->d.ia5),
                    (size_t)ASN1_STRING_length(name->d.ia5)};
    if (name->type == GEN_EMAIL)
        return s.n > 2 && memchr(s.p + 1, '@', s.n - 2)
                   ? NULL
                   : "leaf certificate should not contain invalid EmailAddress";
    if (!s.n) return "leaf certificate should not contain empty DNSName";
    if (memmem(s.p, s.n, "..", 2)) return "leaf certificate's DNSName should not contain '..'";
    return str_starts(s, ".") || str_ends(s, ".")
               ? "leaf certificate's DNSName should not start or end with '.'"
               : NULL;
}

static bool leaf_read_time(const ASN1_TIME *time, int64_t *out_s)
{
    struct tm parts = {0};
    if (!ASN1_TIME_to_tm(time, &parts)) return false;
    *out_s = timegm(&parts);
    return true;
}

static int leaf_check(X509 *leaf, struct str stub, struct certificate_validity *out,
                      struct error *err)
{
    const char *wrong = NULL;
    GENERAL_NAMES *names = X509_get_ext_d2i(leaf, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; !wrong && i < sk_GENERAL_NAME_num(names); i++)
        wrong = leaf_name_problem(sk_GENERAL_NAME_value(names, i));
    GENERAL_NAMES_free(names);
    X509_REQ *request = stub_parse(stub);
    EVP_PKEY *key = X509_get0_pubkey(leaf);
    if (!request || !key || EVP_PKEY_eq(key, X509_REQ_get0_pubkey(request)) != 1)
        wrong = "leaf certificate was not issued to the requested public key";
    else if (!leaf_read_time(X509_get0_notBefore(leaf), &out->not_before_s) ||
             !leaf_read_time(X509_get0_notAfter(leaf), &out->not_after_s))
        wrong = "leaf certificate does not parse as valid X.509";
    X509_REQ_free(request);
    ERR_clear_error();
    return wrong ? error_set(err, E_INVALID, "%s", wrong) : 0;
}

int pod_certificate_check_chain(struct str pem, struct str stub, struct certificate_validity *out,
                                struct error *err)
{
    struct pem_blocks b = {0};
    int rc = pem_blocks_read(&b, pem, err);
    if (rc)
        error_wrap(err, rc,
                   "issued certificate chain must consist entirely of CERTIFICATE PEM blocks");
    else if (!b.count)
        rc = error_set(err, E_INVALID,
                       "issued certificate chain must contain at least one certificate");
    for (size_t i = 0; !rc && i < b.count; i++) {
        X509 *cert = pem_block_parse(&b.items[i]);
        if (!cert)
            rc = error_set(err, E_INVALID, "%s certificate does not parse as valid X.509",
                           i ? "intermediate" : "leaf");
        else if (!i)
            rc = leaf_check(cert, stub, out, err);
        X509_free(cert);
    }
    pem_blocks_free(&b);
    return rc;
}

int pod_certificate_put_chain(struct str pem, struct buf *out, struct error *err)
{
    struct pem_blocks b = {0};
    int rc = pem_blocks_read(&b, pem, err);
    for (size_t i = 0; !rc && i < b.count; i++) pem_block_put(&b.items[i], out);
    pem_blocks_free(&b);
    return rc;
}

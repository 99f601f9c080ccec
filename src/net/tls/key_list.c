#include "net/tls/key_list.h"

#include "base/files.h"
#include "base/text_file.h"

#include <assert.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sodium.h>

enum { RSA_BITS = 2048, KEY_LIST_TEXT_MAX = 1 << 20 };

void key_list_free(struct key_list *l)
{
    for (unsigned i = 0; i < l->key_count; i++) EVP_PKEY_free(l->keys[i]);
    for (unsigned i = 0; i < l->certificate_count; i++) X509_free(l->certificates[i]);
    *l = (struct key_list){0};
}

static int take_key(struct key_list *l, const unsigned char *der, long n, struct error *err)
{
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &der, n);
    if (!key) return error_set(err, E_INVALID, "a private key is damaged, or has a password");
    bool known = false;
    for (unsigned i = 0; i < l->key_count; i++) known = known || EVP_PKEY_eq(l->keys[i], key) == 1;
    if (known || l->key_count == KEY_LIST_KEYS) {
        EVP_PKEY_free(key);
        return known ? 0 : error_set(err, E_FULL, "more than %d keys", KEY_LIST_KEYS);
    }
    l->keys[l->key_count++] = key;
    return 0;
}

static int take_certificate(struct key_list *l, const unsigned char *der, long n, struct error *err)
{
    if (l->certificate_count == KEY_LIST_CERTIFICATES)
        return error_set(err, E_FULL, "more than %d certificates", KEY_LIST_CERTIFICATES);
    X509 *certificate = d2i_X509(NULL, &der, n);
    if (!certificate || !X509_get0_pubkey(certificate)) {
        X509_free(certificate);
        return error_set(err, E_INVALID, "a certificate is damaged");
    }
    l->certificates[l->certificate_count++] = certificate;
    return 0;
}

int key_list_read(struct key_list *l, struct str pem, struct error *err)
{
    if (pem.n > KEY_LIST_TEXT_MAX) return error_set(err, E_INVALID, "it is too large");
    BIO *in = BIO_new_mem_buf(pem.n ? pem.p : "", (int)pem.n);
    char *name, *header;
    unsigned char *der;
    long n;
    int rc = 0;
    assert(in);
    ERR_clear_error();
    while (!rc && PEM_read_bio(in, &name, &header, &der, &n) == 1) {
        if (str_ends(str_of(name), "PRIVATE KEY")) rc = take_key(l, der, n, err);
        if (str_ends(str_of(name), "CERTIFICATE")) rc = take_certificate(l, der, n, err);
        OPENSSL_free(name);
        OPENSSL_free(header);
        OPENSSL_clear_free(der, (size_t)n);
    }
    if (!rc && ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
        rc = error_set(err, E_INVALID, "its PEM form is damaged");
    ERR_clear_error();
    BIO_free(in);
    return rc;
}

int key_list_load(struct key_list *l, const char *file, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read(file, &text, err);
    if (rc) return rc;
    rc = key_list_read(l, buf_str(&text), err);
    return rc ? error_wrap(err, rc, "%s", file) : 0;
}

static void put_written(BIO *memory, struct buf *pem)
{
    char *text = NULL;
    long n = BIO_get_mem_data(memory, &text);
    if (n > 0) buf_append(pem, text, (size_t)n);
    BIO_free(memory);
}

void key_list_put_certificates(const struct key_list *l, struct buf *pem)
{
    BIO *out = BIO_new(BIO_s_mem());
    assert(out);
    for (unsigned i = 0; i < l->certificate_count; i++) PEM_write_bio_X509(out, l->certificates[i]);
    put_written(out, pem);
}

void key_list_put_keys(const struct key_list *l, struct buf *pem)
{
    BIO *out = BIO_new(BIO_s_mem());
    assert(out);
    for (unsigned i = 0; i < l->key_count; i++)
        PEM_write_bio_PKCS8PrivateKey(out, l->keys[i], NULL, NULL, 0, NULL, NULL);
    put_written(out, pem);
}

int key_list_save(const struct key_list *l, const char *file, struct error *err)
{
    buf_auto struct buf pem = BUF_INIT;
    key_list_put_certificates(l, &pem);
    key_list_put_keys(l, &pem);
    return files_update(file, buf_str(&pem), l->key_count ? 0600 : 0644, err);
}

void key_list_make_key(struct key_list *l, enum key_type type)
{
    EVP_PKEY *key = type == KEY_RSA ? EVP_RSA_gen(RSA_BITS) : EVP_EC_gen("P-256");
    assert(key && l->key_count < KEY_LIST_KEYS);
    l->keys[l->key_count++] = key;
}

bool key_list_is_rsa(const struct key_list *l)
{
    return l->key_count && EVP_PKEY_is_a(l->keys[0], "RSA");
}

void key_list_id(const EVP_PKEY *key, char out[KEY_ID_TEXT])
{
    unsigned char *der = NULL, digest[crypto_hash_sha256_BYTES];
    int n = i2d_PUBKEY(key, &der);
    crypto_hash_sha256(digest, der, n > 0 ? (size_t)n : 0);
    OPENSSL_free(der);
    sodium_bin2hex(out, KEY_ID_TEXT, digest, sizeof digest);
}

void key_list_certificate_id(const struct key_list *l, unsigned i, char out[KEY_ID_TEXT])
{
    key_list_id(X509_get0_pubkey(l->certificates[i]), out);
}

void key_list_put_first(struct key_list *l, unsigned key)
{
    EVP_PKEY *first = l->keys[key];
    for (unsigned i = key; i > 0; i--) l->keys[i] = l->keys[i - 1];
    l->keys[0] = first;
}

void key_list_keep_first(struct key_list *l)
{
    while (l->key_count > 1) EVP_PKEY_free(l->keys[--l->key_count]);
}

void key_list_insert_certificate(struct key_list *l, unsigned at, X509 *certificate)
{
    assert(l->certificate_count < KEY_LIST_CERTIFICATES);
    for (unsigned i = l->certificate_count++; i > at; i--)
        l->certificates[i] = l->certificates[i - 1];
    l->certificates[at] = certificate;
}

void key_list_drop_certificate(struct key_list *l, unsigned at)
{
    X509_free(l->certificates[at]);
    for (l->certificate_count--; at < l->certificate_count; at++)
        l->certificates[at] = l->certificates[at + 1];
}

int key_list_find_certificate(const struct key_list *l, const EVP_PKEY *key)
{
    int found = -1;
    for (unsigned i = 0; found < 0 && i < l->certificate_count; i++)
        if (EVP_PKEY_eq(X509_get0_pubkey(l->certificates[i]), key) == 1) found = (int)i;
    ERR_clear_error();
    return found;
}

#include "net/s3/s3_sign.h"

#include "base/mem.h"
#include "proto/codec/base64.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <sodium.h>
#include <time.h>

#define SIGN_ALGORITHM "AWS4-HMAC-SHA256"
enum { SHA256_HEX = 2 * SHA256_DIGEST_LENGTH + 1, SIGN_DAY_DIGITS = 8 };

/* The signed headers in the three forms that a signature needs. Headers must be added in the order of their names. */
struct signed_headers {
    struct buf canonical, names, *lines;
};

static void sign_add_header(struct signed_headers *h, const char *name, const char *value)
{
    buf_printf(&h->canonical, "%s:%s\n", name, value);
    buf_printf(&h->names, "%s%s", h->names.len ? ";" : "", name);
    if (strcmp(name, "host") != 0) buf_printf(h->lines, "%s: %s\r\n", name, value);
}

/* A bucket with object lock rejects uploads without a checksum. In FIPS mode, OpenSSL has no MD5, and the header is
 * left out. */
static void sign_add_md5(struct signed_headers *h, struct str body)
{
    unsigned char md5[EVP_MAX_MD_SIZE];
    unsigned n;
    buf_auto struct buf text = BUF_INIT;
    if (!EVP_Digest(body.p, body.n, md5, &n, EVP_md5(), NULL)) {
        ERR_clear_error();
        return;
    }
    base64_encode((struct str){(const char *)md5, n}, &text);
    sign_add_header(h, "content-md5", text.data);
}

static void sign_hash(struct str bytes, char out[SHA256_HEX])
{
    unsigned char hash[SHA256_DIGEST_LENGTH];
    SHA256((const unsigned char *)str_not_null(bytes.p), bytes.n, hash);
    sodium_bin2hex(out, SHA256_HEX, hash, sizeof hash);
}

/* Replaces the key with the HMAC of the text under that key. */
static void sign_step(struct buf *key, struct str text)
{
    unsigned char mac[SHA256_DIGEST_LENGTH];
    HMAC(EVP_sha256(), key->data, (int)key->len, (const unsigned char *)text.p, text.n, mac, NULL);
    buf_clear(key);
    buf_append(key, mac, sizeof mac);
}

void s3_sign(const struct s3_request *r, const struct s3_credentials *c, struct buf *headers)
{
    char date[32], body_hash[SHA256_HEX], request_hash[SHA256_HEX], signature[SHA256_HEX];
    struct signed_headers h = {.lines = headers};
    const time_t seconds = r->time_s;
    struct tm utc;
    strftime(date, sizeof date, "%Y%m%dT%H%M%SZ", gmtime_r(&seconds, &utc));
    sign_hash(r->body, body_hash);
    if (r->body.n) sign_add_md5(&h, r->body);
    sign_add_header(&h, "host", r->host);
    sign_add_header(&h, "x-amz-content-sha256", body_hash);
    sign_add_header(&h, "x-amz-date", date);
    if (*c->session_token) sign_add_header(&h, "x-amz-security-token", c->session_token);

    mem_auto char *request = mem_printf("%s\n%s\n%s\n%s\n%s\n%s", r->method, r->path, r->query,
                                        h.canonical.data, h.names.data, body_hash);
    sign_hash(str_of(request), request_hash);
    mem_auto char *scope = mem_printf("%.*s/%s/s3/aws4_request", SIGN_DAY_DIGITS, date, r->region);
    mem_auto char *text = mem_printf(SIGN_ALGORITHM "\n%s\n%s\n%s", date, scope, request_hash);
    buf_auto struct buf key = BUF_INIT;
    buf_printf(&key, "AWS4%s", c->secret_key);
    for (struct str rest = str_of(scope), part; str_split(&rest, '/', &part);)
        sign_step(&key, part);
    sign_step(&key, str_of(text));
    sodium_bin2hex(signature, sizeof signature, (const unsigned char *)key.data, key.len);
    buf_printf(headers,
               "Authorization: " SIGN_ALGORITHM
               " Credential=%s/%s, SignedHeaders=%s, Signature=%s\r\n",
               c->access_key, scope, h.names.data, signature);
    buf_free(&h.canonical);
    buf_free(&h.names);
}

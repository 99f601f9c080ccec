#include "net/tls/jwks.h"

#include "base/mem.h"
#include "net/tls/base64url.h"
#include "proto/codec/json.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

/* The largest modulus has 8,192 bits, and some providers put a zero byte before it. */
enum { RSA_BYTES_MIN = 128, RSA_BYTES_MAX = 1025, RSA_EXPONENT_BYTES_MAX = 8 };

static const struct jws_algorithm {
    const char *name, *digest;
    bool pss;
    /* An ECDSA algorithm has a curve, and the size of one coordinate or one half of a signature. */
    const char *curve;
    size_t number_bytes;
} jws_algorithms[] = {
    {.name = "RS256", .digest = "SHA256"},
    {.name = "RS384", .digest = "SHA384"},
    {.name = "RS512", .digest = "SHA512"},
    {.name = "PS256", .digest = "SHA256", .pss = true},
    {.name = "PS384", .digest = "SHA384", .pss = true},
    {.name = "PS512", .digest = "SHA512", .pss = true},
    {.name = "ES256", .digest = "SHA256", .curve = "P-256", .number_bytes = 32},
    {.name = "ES384", .digest = "SHA384", .curve = "P-384", .number_bytes = 48},
    {.name = "ES512", .digest = "SHA512", .curve = "P-521", .number_bytes = 66},
};

static const struct jws_algorithm *jws_algorithm_named(struct str name)
{
    for (size_t i = 0; i < COUNT_OF(jws_algorithms); i++)
        if (str_is(name, jws_algorithms[i].name)) return &jws_algorithms[i];
    return NULL;
}

unsigned jws_algorithm_bit(struct str name)
{
    const struct jws_algorithm *a = jws_algorithm_named(name);
    return a ? 1u << (a - jws_algorithms) : 0;
}

/* --- tokens --- */

static bool jws_decode_object(struct str text, struct buf *out)
{
    buf_auto struct buf json = BUF_INIT;
    return text.n && base64url_decode(text, &json) && !json_parse(json.data, json.len, out, NULL) &&
           mp_read_buf(out).type == MP_MAP;
}

bool jws_decode(struct str token, struct jws *out)
{
    struct str rest = token, header, claims, signature;
    if (!token.n || token.n > JWS_TOKEN_MAX || !str_split(&rest, '.', &header) ||
        !str_split(&rest, '.', &claims) || !str_split(&rest, '.', &signature) || rest.p)
        return false;
    out->signed_text = (struct str){token.p, header.n + 1 + claims.n};
    return jws_decode_object(header, &out->header) && jws_decode_object(claims, &out->claims) &&
           base64url_decode(signature, &out->signature);
}

void jws_free(struct jws *t)
{
    buf_free(&t->header);
    buf_free(&t->claims);
    buf_free(&t->signature);
}

int jws_check_header(const struct jws *t, unsigned algorithms, struct error *err)
{
    struct mp header = mp_read_buf(&t->header);
    const struct jws_algorithm *a = jws_algorithm_named(mp_str(mp_get(header, "alg")));
    if (!a)
        return error_set(err, E_UNSUPPORTED, "it is not signed with one of " JWS_ALGORITHM_NAMES);
    if (!(algorithms & jws_algorithm_bit(str_of(a->name))))
        return error_set(err, E_DENIED, "its algorithm %s is not in --oidc-signing-algs", a->name);
    if (mp_get(header, "crit").type != MP_END)
        return error_set(err, E_UNSUPPORTED, "its header demands extensions (crit)");
    return 0;
}

/* --- keys --- */

struct jwks {
    struct buf document;
    struct jwk {
        struct str id;     /* This points into `document`. */
        const char *curve; /* One of the curves in jws_algorithms, or NULL for an RSA key. */
        EVP_PKEY *key;
    } items[JWKS_KEYS_MAX];
    size_t count;
};

/* Some providers pad their numbers, although the standard forbids it. */
static bool jwk_decode(struct mp jwk, const char *name, struct buf *out)
{
    struct str text = mp_str(mp_get(jwk, name));
    while (text.n && text.p[text.n - 1] == '=') text.n--;
    return text.n && base64url_decode(text, out);
}

static BIGNUM *jwk_number(const void *bytes, size_t n)
{
    return BN_bin2bn(bytes, (int)n, NULL);
}

static EVP_PKEY *jwk_build(const char *type, OSSL_PARAM_BLD *builder)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (params && ctx && EVP_PKEY_fromdata_init(ctx) == 1)
        EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, params);
    EVP_PKEY_CTX_free(ctx);
    OSSL_PARAM_free(params);
    return key;
}

static EVP_PKEY *jwk_read_rsa(struct mp jwk, OSSL_PARAM_BLD *builder)
{
    buf_auto struct buf n = BUF_INIT, e = BUF_INIT;
    if (!jwk_decode(jwk, "n", &n) || !jwk_decode(jwk, "e", &e) || n.len < RSA_BYTES_MIN ||
        n.len > RSA_BYTES_MAX || e.len > RSA_EXPONENT_BYTES_MAX)
        return NULL;
    BIGNUM *modulus = jwk_number(n.data, n.len), *exponent = jwk_number(e.data, e.len);
    /* With the exponent 1, everybody could sign. */
    bool usable = modulus && exponent && BN_is_odd(exponent) && !BN_is_one(exponent) &&
                  OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) &&
                  OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent);
    EVP_PKEY *key = usable ? jwk_build("RSA", builder) : NULL;
    BN_free(modulus);
    BN_free(exponent);
    return key;
}

/* OpenSSL rejects a point that is not on the curve. */
static EVP_PKEY *jwk_read_ec(struct mp jwk, const struct jws_algorithm *a, OSSL_PARAM_BLD *builder)
{
    buf_auto struct buf point = BUF_INIT;
    buf_putc(&point, POINT_CONVERSION_UNCOMPRESSED);
    bool usable =
        jwk_decode(jwk, "x", &point) && point.len == 1 + a->number_bytes &&
        jwk_decode(jwk, "y", &point) && point.len == 1 + 2 * a->number_bytes &&
        OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, a->curve, 0) &&
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.data, point.len);
    return usable ? jwk_build("EC", builder) : NULL;
}

/* Returns a struct without a key if the JSON Web Key cannot verify signatures. */
static struct jwk jwk_read(struct mp jwk)
{
    struct jwk k = {.id = mp_str(mp_get(jwk, "kid"))};
    struct mp type = mp_get(jwk, "kty"), use = mp_get(jwk, "use");
    if (mp_str(use).n && !mp_is(use, "sig")) return k;
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    if (builder && mp_is(type, "RSA")) k.key = jwk_read_rsa(jwk, builder);
    for (size_t i = 0; builder && mp_is(type, "EC") && i < COUNT_OF(jws_algorithms); i++) {
        const struct jws_algorithm *a = &jws_algorithms[i];
        if (!a->curve || !mp_is(mp_get(jwk, "crv"), a->curve)) continue;
        k.curve = a->curve;
        k.key = jwk_read_ec(jwk, a, builder);
    }
    OSSL_PARAM_BLD_free(builder);
    ERR_clear_error();
    return k;
}

static int jwks_read(struct jwks *keys, struct str json, struct error *err)
{
    int rc = json_parse(str_not_null(json.p), json.n, &keys->document, err);
    if (rc) return error_wrap(err, rc, "the response is not JSON");
    struct mp list = mp_get(mp_read_buf(&keys->document), "keys");
    if (list.type != MP_ARRAY) return error_set(err, E_INVALID, "the response has no list of keys");
    if (list.count > JWKS_KEYS_MAX)
        return error_set(err, E_TOOBIG, "the response has more than %d keys", JWKS_KEYS_MAX);
    mp_each(it, list) {
        struct jwk k = jwk_read(it.value);
        if (k.key) keys->items[keys->count++] = k;
    }
    return 0;
}

int jwks_parse(struct str json, struct jwks **out, struct error *err)
{
    struct jwks *keys = mem_new(struct jwks);
    int rc = jwks_read(keys, json, err);
    if (rc)
        jwks_free(keys);
    else
        *out = keys;
    return rc;
}

size_t jwks_count(const struct jwks *keys)
{
    return keys->count;
}

void jwks_free(struct jwks *keys)
{
    if (!keys) return;
    for (size_t i = 0; i < keys->count; i++) EVP_PKEY_free(keys->items[i].key);
    buf_free(&keys->document);
    mem_free(keys);
}

/* --- verification --- */

bool jws_ecdsa_to_der(const struct buf *pair, size_t number_bytes, struct buf *out)
{
    if (pair->len != 2 * number_bytes) return false;
    unsigned char *der = NULL;
    ECDSA_SIG *signature = ECDSA_SIG_new();
    BIGNUM *r = jwk_number(pair->data, number_bytes),
           *s = jwk_number(pair->data + number_bytes, number_bytes);
    if (!signature || !ECDSA_SIG_set0(signature, r, s))
        abort(); /* Running out of memory is fatal. */
    int n = i2d_ECDSA_SIG(signature, &der);
    if (n > 0) buf_append(out, der, (size_t)n);
    OPENSSL_free(der);
    ECDSA_SIG_free(signature);
    return n > 0;
}

static bool jwk_verify(const struct jwk *k, const struct jws_algorithm *a, struct str text,
                       struct str signature)
{
    EVP_PKEY_CTX *settings = NULL;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool good =
        ctx && EVP_DigestVerifyInit_ex(ctx, &settings, a->digest, NULL, NULL, k->key, NULL) == 1 &&
        (!a->pss || (EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) > 0 &&
                     EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_AUTO) > 0)) &&
        EVP_DigestVerify(ctx, (const unsigned char *)signature.p, signature.n,
                         (const unsigned char *)text.p, text.n) == 1;
    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    return good;
}

bool jwks_verify(const struct jwks *keys, const struct jws *t)
{
    buf_auto struct buf der = BUF_INIT;
    struct mp header = mp_read_buf(&t->header);
    struct str id = mp_str(mp_get(header, "kid"));
    const struct jws_algorithm *a = jws_algorithm_named(mp_str(mp_get(header, "alg")));
    if (!a || !t->signature.len ||
        (a->curve && !jws_ecdsa_to_der(&t->signature, a->number_bytes, &der)))
        return false;
    for (size_t i = 0; i < keys->count; i++) {
        const struct jwk *k = &keys->items[i];
        if (k->curve == a->curve && (!id.n || str_eq(id, k->id)) &&
            jwk_verify(k, a, t->signed_text, buf_str(a->curve ? &der : &t->signature)))
            return true;
    }
    return false;
}

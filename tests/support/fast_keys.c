/* Replaces OpenSSL's generation of RSA keys in the processes of a test, through LD_PRELOAD. A real key costs more CPU
 * time than the rest of a cluster's start. These keys are valid and all differ, but PROTECT NOTHING, because one of
 * their two primes is a published constant. The library does not link OpenSSL, so that it costs other programs nothing. */
#include <assert.h>
#include <dlfcn.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <stdarg.h>
#include <string.h>

enum { KEY_BITS = 2048, EXPONENT = 65537, DIVISOR_MAX = 250 };
enum { N, E, D, P, Q, D_MOD_P, D_MOD_Q, Q_INVERSE, PARTS };

static const char *const part_names[PARTS] = {
    [N] = OSSL_PKEY_PARAM_RSA_N,
    [E] = OSSL_PKEY_PARAM_RSA_E,
    [D] = OSSL_PKEY_PARAM_RSA_D,
    [P] = OSSL_PKEY_PARAM_RSA_FACTOR1,
    [Q] = OSSL_PKEY_PARAM_RSA_FACTOR2,
    [D_MOD_P] = OSSL_PKEY_PARAM_RSA_EXPONENT1,
    [D_MOD_Q] = OSSL_PKEY_PARAM_RSA_EXPONENT2,
    [Q_INVERSE] = OSSL_PKEY_PARAM_RSA_COEFFICIENT1,
};

/* One Fermat test is enough for a random number of this size, while OpenSSL makes 64 tests. */
static bool is_usable_prime(const BIGNUM *odd, BIGNUM *scratch, BN_CTX *ctx)
{
    for (BN_ULONG divisor = 3; divisor < DIVISOR_MAX; divisor += 2)
        if (BN_mod_word(odd, divisor) == 0) return false;
    return BN_mod_word(odd, EXPONENT) != 1 &&
           BN_mod_exp_mont_word(scratch, 2, odd, odd, ctx, NULL) && BN_is_word(scratch, 2);
}

static bool compute_parts(BIGNUM *k[PARTS], BN_CTX *ctx)
{
    BIGNUM *below_p = BN_CTX_get(ctx), *below_q = BN_CTX_get(ctx), *scratch = BN_CTX_get(ctx);
    if (!BN_rand(k[Q], KEY_BITS / 2, BN_RAND_TOP_TWO, BN_RAND_BOTTOM_ODD)) return false;
    while (!is_usable_prime(k[Q], scratch, ctx)) BN_add_word(k[Q], 2);
    return BN_get_rfc2409_prime_1024(k[P]) && BN_mul(k[N], k[P], k[Q], ctx) &&
           BN_set_word(k[E], EXPONENT) && BN_sub(below_p, k[P], BN_value_one()) &&
           BN_sub(below_q, k[Q], BN_value_one()) && BN_mul(scratch, below_p, below_q, ctx) &&
           BN_mod_inverse(k[D], k[E], scratch, ctx) && BN_mod(k[D_MOD_P], k[D], below_p, ctx) &&
           BN_mod(k[D_MOD_Q], k[D], below_q, ctx) && BN_mod_inverse(k[Q_INVERSE], k[Q], k[P], ctx);
}

static EVP_PKEY *make_rsa_key(void)
{
    BN_CTX *ctx = BN_CTX_new();
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    EVP_PKEY *key = NULL;
    BIGNUM *parts[PARTS];
    BN_CTX_start(ctx);
    for (int i = 0; i < PARTS; i++) parts[i] = BN_CTX_get(ctx);
    bool good = compute_parts(parts, ctx);
    for (int i = 0; i < PARTS; i++)
        good &= OSSL_PARAM_BLD_push_BN(builder, part_names[i], parts[i]);
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(builder);
    if (good && EVP_PKEY_fromdata_init(maker) == 1)
        EVP_PKEY_fromdata(maker, &key, EVP_PKEY_KEYPAIR, parameters);
    OSSL_PARAM_free(parameters);
    EVP_PKEY_CTX_free(maker);
    OSSL_PARAM_BLD_free(builder);
    BN_CTX_end(ctx);
    BN_CTX_free(ctx);
    return key;
}

/* The macros EVP_RSA_gen and EVP_EC_gen call this function. Other types of keys have no further argument. */
EVP_PKEY *EVP_PKEY_Q_keygen(OSSL_LIB_CTX *library, const char *properties, const char *type, ...)
{
    typeof(EVP_PKEY_Q_keygen) *real = dlsym(RTLD_NEXT, "EVP_PKEY_Q_keygen");
    /* Python may load OpenSSL privately, where neither RTLD_NEXT nor this library's own calls find it. */
    if (!real) real = dlsym(dlopen("libcrypto.so.3", RTLD_LAZY | RTLD_GLOBAL), "EVP_PKEY_Q_keygen");
    assert(real);
    va_list arguments;
    va_start(arguments, type);
    size_t bits = strcmp(type, "RSA") == 0 ? va_arg(arguments, size_t) : 0;
    char *curve = strcmp(type, "EC") == 0 ? va_arg(arguments, char *) : NULL;
    va_end(arguments);
    if (bits == KEY_BITS) return make_rsa_key();
    return bits ? real(library, properties, type, bits) : real(library, properties, type, curve);
}

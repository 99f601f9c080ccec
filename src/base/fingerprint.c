#include "base/fingerprint.h"

#include <sodium.h>
#include <string.h>

struct fingerprint fingerprint_of(struct str key, const char *salt)
{
    static const char context[] = "logship fingerprint";
    struct fingerprint f;
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof f.bytes);
    crypto_generichash_update(&state, (const unsigned char *)context, sizeof context);
    crypto_generichash_update(&state, (const unsigned char *)salt, strlen(salt) + 1);
    crypto_generichash_update(&state, (const unsigned char *)key.p, key.n);
    crypto_generichash_final(&state, f.bytes, sizeof f.bytes);
    sodium_memzero(&state, sizeof state);
    return f;
}

bool fingerprint_equal(const struct fingerprint *a, const struct fingerprint *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

bool fingerprint_is_set(const struct fingerprint *f)
{
    static const struct fingerprint none;
    return !fingerprint_equal(f, &none);
}

#include "proto/node/csi_names.h"

#include "base/mem.h"

#include <sodium.h>

char *csi_volume_name(struct str driver, struct str handle)
{
    return mem_printf(CSI_VOLUME_PREFIX "%.*s^%.*s", STR_ARGS(driver), STR_ARGS(handle));
}

bool csi_volume_name_split(struct str name, struct str *driver, struct str *handle)
{
    size_t n = strlen(CSI_VOLUME_PREFIX);
    if (!str_starts(name, CSI_VOLUME_PREFIX)) return false;
    *handle = (struct str){name.p + n, name.n - n};
    return str_split(handle, '^', driver) && handle->n;
}

struct csi_hashed csi_hashed_name(struct str a, struct str b, struct str c)
{
    const struct str parts[] = {a, b, c};
    struct csi_hashed name = {"csi-"};
    unsigned char hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    for (size_t i = 0; i < 3; i++)
        if (parts[i].n)
            crypto_hash_sha256_update(&state, (const unsigned char *)parts[i].p, parts[i].n);
    crypto_hash_sha256_final(&state, hash);
    sodium_bin2hex(name.text + strlen("csi-"), 2 * sizeof hash + 1, hash, sizeof hash);
    return name;
}

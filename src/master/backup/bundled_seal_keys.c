#include "master/backup/bundled_seal_keys.h"

#include "history/backup/archive/key_bundle.h"
#include "master/members/key_check.h"

static void bundled_add_key(struct seal_keys *keys, const unsigned char key[SEAL_KEY_BYTES])
{
    for (unsigned i = 0; i < keys->count; i++)
        if (memcmp(keys->keys[i], key, SEAL_KEY_BYTES) == 0) return;
    if (keys->count < SEAL_KEYS_MAX) memcpy(keys->keys[keys->count++], key, SEAL_KEY_BYTES);
}

int bundled_seal_keys_add(struct mp bundles, struct seal_file *seal, struct error *err)
{
    mp_each(it, bundles) {
        struct seal_file one;
        if (seal_key_parse(key_bundle_file(it.value, "--seal-key"), &one, err))
            return error_wrap(err, E_CORRUPT, "its encryption key for Secrets is unusable");
        if (!seal->keys.count || one.since < seal->since) seal->since = one.since;
        for (unsigned i = 0; i < one.keys.count; i++)
            bundled_add_key(&seal->keys, one.keys.keys[i]);
    }
    return 0;
}

int bundled_seal_keys_check(struct mp bundles, struct world *state, struct error *err)
{
    struct seal_file seal = {0};
    int rc = bundled_seal_keys_add(bundles, &seal, err);
    if (rc || key_check_secrets(state, seal_can_decrypt, &seal.keys) != EVIDENCE_CANNOT_DECRYPT)
        return rc;
    return error_set(err, E_CORRUPT,
                     "its copy of the leader's --seal-key file does not decrypt the Secrets");
}

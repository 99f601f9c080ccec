#include "recorder/changes/observation.h"

#include <xxhash.h>

struct uid observation_uid(struct mp metadata)
{
    struct str text = mp_str(mp_get(metadata, "uid"));
    struct uid uid;
    if (uid_parse(text, &uid)) return uid;
    struct str ns = mp_str(mp_get(metadata, "namespace")), name = mp_str(mp_get(metadata, "name"));
    const struct digest_part parts[] = {{text.p, text.n}, {ns.p, ns.n}, {"/", 1}, {name.p, name.n}};
    struct digest digest = digest_of_parts(parts, sizeof parts / sizeof *parts);
    memcpy(uid.bytes, &digest, sizeof uid.bytes);
    return uid;
}

uint64_t observation_version(struct mp metadata)
{
    struct str text = mp_str(mp_get(metadata, "resourceVersion"));
    uint64_t version;
    if (str_to_u64(text, &version) && version && version < OBSERVATION_VERSION_HASHED)
        return version;
    return OBSERVATION_VERSION_HASHED | XXH3_64bits(text.n ? text.p : "", text.n) >> 2;
}

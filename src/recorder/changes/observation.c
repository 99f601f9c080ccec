#include "recorder/changes/observation.h"

#include "proto/scalar/timefmt.h"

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

static int64_t observation_later_ms(int64_t ms, struct mp time)
{
    int64_t us;
    return time.type == MP_STR && time_parse(time.s, &us) && us / 1000 > ms ? us / 1000 : ms;
}

int64_t observation_written_ms(struct mp object)
{
    struct mp metadata = mp_get(object, "metadata");
    int64_t grace_s = mp_i64(mp_get(metadata, "deletionGracePeriodSeconds"), 0), ms = 0;
    /* The deletionTimestamp is the end of the grace period. */
    if (grace_s >= 0 && grace_s < INT32_MAX)
        ms = observation_later_ms(grace_s * 1000, mp_get(metadata, "deletionTimestamp")) -
             grace_s * 1000;
    /* Only the API server's own times are used, because a node with a wrong clock would delay all later changes. */
    mp_each(it, mp_get(metadata, "managedFields"))
        ms = observation_later_ms(ms, mp_get(it.value, "time"));
    return observation_later_ms(ms, mp_get(metadata, "creationTimestamp"));
}

#include "recorder/source/responses.h"

#include "proto/scalar/timefmt.h"
#include "recorder/changes/observation.h"

uint64_t response_version(struct str text)
{
    uint64_t version;
    return str_to_u64(text, &version) && version < OBSERVATION_VERSION_HASHED ? version : 0;
}

static int64_t response_later_ms(int64_t ms, struct mp time)
{
    int64_t us;
    return time.type == MP_STR && time_parse(time.s, &us) && us / 1000 > ms ? us / 1000 : ms;
}

int64_t response_written_ms(struct mp object)
{
    struct mp metadata = mp_get(object, "metadata");
    int64_t grace_s = mp_i64(mp_get(metadata, "deletionGracePeriodSeconds"), 0), ms = 0;
    /* The deletionTimestamp is the end of the grace period. */
    if (grace_s >= 0 && grace_s < INT32_MAX)
        ms = response_later_ms(grace_s * 1000, mp_get(metadata, "deletionTimestamp")) -
             grace_s * 1000;
    /* Only the API server's own times are used, because a node with a wrong clock would delay all later changes. */
    for (struct mp_iter it = mp_items(mp_get(metadata, "managedFields")); mp_iter_next(&it);)
        ms = response_later_ms(ms, mp_get(it.value, "time"));
    return response_later_ms(ms, mp_get(metadata, "creationTimestamp"));
}

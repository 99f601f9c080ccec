#include "client/past/moment.h"

static bool begins_deletion(struct mp change)
{
    mp_each(it, mp_get(change, "fields"))
        if (mp_is(mp_get(it.value, "path"), "metadata.deletionTimestamp"))
            return mp_get(it.value, "old").type == MP_END;
    return false;
}

struct mp find_last_deletion(struct mp changes)
{
    struct mp found = {0}, uid = {0};
    mp_each(it, changes) {
        bool deleted = mp_is(mp_get(it.value, "change"), "Deleted");
        if (found.type != MP_END && !mp_same(mp_get(it.value, "uid"), uid)) break;
        if (found.type == MP_END && !deleted && !begins_deletion(it.value)) continue;
        if (found.type == MP_END || begins_deletion(it.value)) found = it.value;
        uid = mp_get(it.value, "uid");
        if (!deleted && begins_deletion(it.value)) break;
    }
    return found;
}

static struct mp find_last_gap(struct mp recording, const char *resource, int64_t begins_before_ms,
                               int64_t ends_after_ms)
{
    struct mp found = {0};
    mp_each(it, mp_get(recording, "gaps")) {
        struct mp resources = mp_get(it.value, "resources");
        int64_t from_ms = mp_i64(mp_get(it.value, "fromMs"), 0);
        if ((!resources.count || mp_list_has(resources, str_of(resource))) &&
            from_ms < begins_before_ms && from_ms >= mp_i64(mp_get(found, "fromMs"), 0) &&
            mp_i64(mp_get(it.value, "toMs"), INT64_MAX) > ends_after_ms)
            found = it.value;
    }
    return found;
}

struct mp find_gap_at(struct mp recording, const char *resource, int64_t time_ms)
{
    return find_last_gap(recording, resource, time_ms, time_ms);
}

struct mp find_gap_before(struct mp recording, const char *resource, int64_t time_ms)
{
    return find_last_gap(recording, resource, time_ms, 0);
}

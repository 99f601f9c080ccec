#include "transfer/restore/moment.h"

static bool begins_deletion(struct mp change)
{
    for (struct mp_iter it = mp_items(mp_get(change, "fields")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "path"), "metadata.deletionTimestamp"))
            return mp_get(it.value, "old").type == MP_END;
    return false;
}

struct mp find_last_deletion(struct mp changes)
{
    struct mp found = {0}, uid = {0};
    for (struct mp_iter it = mp_items(changes); mp_iter_next(&it);) {
        bool deleted = mp_is(mp_get(it.value, "change"), "Deleted");
        if (found.type != MP_END && !mp_same(mp_get(it.value, "uid"), uid)) break;
        if (found.type == MP_END && !deleted && !begins_deletion(it.value)) continue;
        if (found.type == MP_END || begins_deletion(it.value)) found = it.value;
        uid = mp_get(it.value, "uid");
        if (!deleted && begins_deletion(it.value)) break;
    }
    return found;
}

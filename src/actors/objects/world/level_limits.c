#include "actors/objects/world/level_limits.h"

#include "actors/objects/world/upgrade_record.h"

#include <inttypes.h>

/* If the record's number is damaged, the level does not rise at all. */
uint64_t level_limits_apply(const struct level_limits *l, struct world *w)
{
    if (l->supported <= w->format) return w->format;
    const struct object *record = upgrade_record_find(w);
    uint64_t limit;
    if (!record) return l->supported;
    if (!str_to_u64(upgrade_record_get(record, UPGRADE_LOG_FORMAT), &limit) || limit < w->format)
        return w->format;
    return limit < l->supported ? limit : l->supported;
}

bool level_limits_allow(const struct level_limits *l, struct world *w, const char *what,
                        uint64_t needed, struct buf *why)
{
    const uint64_t level = level_limits_apply(l, w);
    const bool is_unconfirmed = upgrade_record_find(w) != NULL;
    if (level >= needed) return true;
    buf_printf(why, "%s needs cluster level %" PRIu64 ", but the cluster has level %" PRIu64 "; ",
               what, needed, level);
    if (l->supported < needed)
        buf_printf(why, "%s%s",
                   *l->masters_advice ? l->masters_advice : "upgrade all masters first",
                   is_unconfirmed ? ", and then run 'logship upgrade confirm'" : "");
    else
        buf_puts(why, "the upgrade is not confirmed: run 'logship upgrade confirm'");
    return false;
}

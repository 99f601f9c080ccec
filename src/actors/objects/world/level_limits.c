#include "actors/objects/world/level_limits.h"

#include "actors/objects/world/upgrade_record.h"

#include <inttypes.h>

/* A new cluster has the first level until its masters have heard from each other, which is no upgrade. */
static bool is_being_founded(const struct world *w)
{
    return w->format <= LEVEL_FIRST;
}

/* Settings that this master has not read yet, or cannot read, may require a confirmation. */
static bool settings_may_hold(const struct level_limits *l, struct world *w)
{
    const struct object *settings = settings_secret_find(w);
    return !is_being_founded(w) &&
           (l->requires_confirmation || (settings && settings->revision != l->settings_revision));
}

/* If the record's number is damaged, the level does not rise at all. */
uint64_t level_limits_apply(const struct level_limits *l, struct world *w)
{
    if (l->supported <= w->format) return w->format;
    const struct object *record = upgrade_record_find(w);
    uint64_t limit;
    if (!record) return settings_may_hold(l, w) ? w->format : l->supported;
    if (!str_to_u64(upgrade_record_get(record, UPGRADE_LOG_FORMAT), &limit) || limit < w->format)
        return w->format;
    return limit < l->supported ? limit : l->supported;
}

uint64_t level_limits_confirmed(const struct level_limits *l, const struct world *w)
{
    return l->supported > w->format ? l->supported : w->format;
}

bool level_limits_await_confirmation(const struct level_limits *l, struct world *w)
{
    return upgrade_record_find(w) || (l->requires_confirmation && !is_being_founded(w));
}

bool level_limits_allow(const struct level_limits *l, struct world *w, const char *what,
                        uint64_t needed, struct buf *why)
{
    const uint64_t level = level_limits_apply(l, w);
    if (level >= needed) return true;
    const bool is_unconfirmed = level_limits_await_confirmation(l, w);
    buf_printf(why, "%s needs cluster level %" PRIu64 ", but the cluster has level %" PRIu64 "; ",
               what, needed, level);
    if (l->supported < needed)
        buf_printf(why, "%s%s",
                   *l->masters_advice ? l->masters_advice : "upgrade all masters first",
                   is_unconfirmed ? ", and then run 'logship upgrade confirm'" : "");
    else if (is_unconfirmed)
        buf_puts(why, "the upgrade is not confirmed: run 'logship upgrade confirm'");
    else
        buf_puts(
            why,
            "this master has not read the cluster's settings: try again, or see 'logship status'");
    return false;
}

#include "actors/objects/world/upgrade_record.h"

struct object *upgrade_record_find(struct world *w)
{
    return own_secret_find(w, UPGRADE_SECRET, UPGRADE_SECRET_TYPE);
}

struct str upgrade_record_get(const struct object *record, const char *annotation)
{
    return mp_str(mp_get(doc_path(record->body, "metadata.annotations"), annotation));
}

/* If the number is damaged, the level does not rise at all. */
uint64_t upgrade_record_limit_level(struct world *w, uint64_t supported)
{
    if (supported <= w->format) return w->format;
    const struct object *record = upgrade_record_find(w);
    uint64_t limit;
    if (!record) return supported;
    if (!str_to_u64(upgrade_record_get(record, UPGRADE_LOG_FORMAT), &limit) || limit < w->format)
        return w->format;
    return limit < supported ? limit : supported;
}

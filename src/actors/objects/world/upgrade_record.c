#include "actors/objects/world/upgrade_record.h"

struct object *upgrade_record_find(struct world *w)
{
    return own_secret_find(w, UPGRADE_SECRET, UPGRADE_SECRET_TYPE);
}

struct str upgrade_record_get(const struct object *record, const char *annotation)
{
    return mp_str(mp_get(doc_path(record->body, "metadata.annotations"), annotation));
}

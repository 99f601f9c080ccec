/* Checks an entry that a standby master has received, before it is stored. */
#include "master/sites/sites_internal.h"

#include "actors/objects/world/world_bases.h"

#include <inttypes.h>

int site_entry_check(struct world *w, const struct record *r, uint64_t *revision, struct error *err)
{
    struct entry_head head;
    int rc = entry_peek(r->payload, &head, err);
    if (rc) return error_wrap(err, rc, "entry %" PRIu64, r->index);
    if (head.first_revision != r->first_revision || head.first_revision <= *revision ||
        (head.event_count && head.first_revision != *revision + 1))
        return error_set(err, E_CORRUPT,
                         "entry %" PRIu64 " does not directly follow revision %" PRIu64, r->index,
                         *revision);
    /* Ranges are not read in order, and masters do not apply an erasure at the same time. */
    if (!world_has_bases(w, r->payload))
        return error_set(err, E_BUSY, "it has not yet applied an erasure to entry %" PRIu64,
                         r->index);
    *revision = head.first_revision + head.event_count - 1;
    return 0;
}

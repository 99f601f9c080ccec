#include "history/repair/repair_record.h"

#include "store/repair.h"
#include "store/small_files.h"

enum { INCIDENT_MS = 2000, FREQUENT_INCIDENTS = 3 };
#define WEEK_MS (INT64_C(7) * 24 * 3600 * 1000)

void repair_record_load(struct store *s, struct repair_record *out)
{
    store_allow_deletion(s, "repairs"); /* That ends the report of a failing disk. */
    (void)store_struct_get(s, "repairs", out, sizeof *out, NULL);
}

int repair_record_save(struct store *s, const struct repair_record *r, struct error *err)
{
    return store_struct_set(s, "repairs", r, sizeof *r, err);
}

void repair_record_count(struct repair_record *r, uint64_t entries, bool is_incident,
                         int64_t wall_ms)
{
    r->repairs++;
    r->entries += entries;
    if (!is_incident) return;
    if (wall_ms < r->incident_ms[0] || wall_ms - r->incident_ms[0] >= INCIDENT_MS)
        memmove(r->incident_ms + 1, r->incident_ms, sizeof r->incident_ms - sizeof *r->incident_ms);
    r->incident_ms[0] = wall_ms;
}

unsigned repair_record_frequency(const struct repair_record *r, int64_t wall_ms)
{
    unsigned count = 0;
    for (size_t i = 0; i < REPAIR_INCIDENTS_KEPT; i++)
        count += r->incident_ms[i] && r->incident_ms[i] > wall_ms - WEEK_MS &&
                 r->incident_ms[i] < wall_ms + WEEK_MS;
    return count >= FREQUENT_INCIDENTS ? count : 0;
}

/* A single voter commits every entry that it stores, even if the file `committed` does not say so yet. */
uint64_t repair_record_awaited(const struct repair_record *r, unsigned voters)
{
    return !r->cut.is_open ? 0 : voters == 1 ? r->cut.stored : r->cut.committed;
}

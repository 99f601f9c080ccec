#include "raft/members/incarnations.h"

/* The list may already contain this start number, from a process that exited before it had stored its start count. No
 * peer has seen that process, so its ID is dropped. */
static void incarnations_drop_from(struct store_incarnations *l, uint64_t incarnation)
{
    uint64_t over = l->incarnation >= incarnation ? l->incarnation - incarnation + 1 : 0;
    l->count = over < l->count ? l->count - over : 0;
    l->incarnation -= over;
}

static void incarnations_add(struct store_incarnations *l, uint64_t start_id)
{
    if (l->count == STORE_INCARNATIONS_MAX) {
        memmove(l->start_ids, l->start_ids + 1,
                (STORE_INCARNATIONS_MAX - 1) * sizeof *l->start_ids);
        l->count--;
    }
    l->start_ids[l->count++] = start_id;
    l->incarnation++;
}

void incarnations_record(struct quorum *q)
{
    struct store_incarnations *l = &q->stale_disk.incarnations;
    struct store *store = q->options.disk->store;
    const struct stale_disk_evidence *known = &q->stale_disk.known;
    struct error err;
    int rc = store_incarnations_get(store, l, &err);
    if (rc && rc != E_NOTFOUND) trace_warn("quorum", "%s", err.text);
    if (rc) *l = (struct store_incarnations){.incarnation = known->incarnation - 1};
    incarnations_drop_from(l, known->incarnation);
    if (known->incarnation - l->incarnation > STORE_INCARNATIONS_MAX)
        *l = (struct store_incarnations){.incarnation = known->incarnation - 1};
    while (l->incarnation + 1 < known->incarnation) incarnations_add(l, 0);
    incarnations_add(l, known->start_id);
    if (store_incarnations_set(store, l, &err))
        trace_warn("quorum", "cannot record this start in the data directory: %s", err.text);
}

uint64_t incarnations_start_id(const struct quorum *q, uint64_t incarnation)
{
    const struct store_incarnations *l = &q->stale_disk.incarnations;
    if (incarnation > l->incarnation || l->incarnation - incarnation >= l->count) return 0;
    return l->start_ids[l->count - 1 - (l->incarnation - incarnation)];
}

#include "actors/objects/world/entry_summary.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/str_inline.h"
#include "base/wipe.h"
#include "proto/log/outline.h"

struct reading {
    struct event_summary *events;
    size_t count, cap;
    /* The namespace of the previous event. Its hash is cached, because the next event usually has the same one. */
    struct str ns;
    uint64_t ns_hash;
};

static int note_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    struct reading *r = ctx;
    (void)revision;
    mem_grow(r->events, r->count, r->cap, head->event_count);
    if (!r->count || !str_eq_inline(e->ns, r->ns)) r->ns_hash = 3 * hash_bytes(e->ns.p, e->ns.n);
    r->ns = e->ns;
    struct fold_effect effect = fold_effect_of(e);
    r->events[r->count++] =
        (struct event_summary){.kind = e->kind,
                               .ns = e->ns.p,
                               .name = e->name.p,
                               .ns_len = (uint32_t)e->ns.n,
                               .name_len = (uint32_t)e->name.n,
                               .hash = hash_bytes(e->name.p, e->name.n) + r->ns_hash,
                               .request = txn->request,
                               .type = (uint8_t)e->type,
                               .changes = (uint8_t)effect.changes,
                               .replaces = (uint8_t)effect.replaces};
    return 0;
}

int entry_summary_read(struct entry_summary **out, struct str entry, struct error *err)
{
    struct reading r = {0};
    struct entry_head head;
    int rc = entry_outlines(entry, note_event, &r, &head, err);
    if (rc) {
        mem_free(r.events);
        return rc;
    }
    *out = mem_copy(&(struct entry_summary){head, r.events}, sizeof **out);
    return 0;
}

void entry_summary_free(struct entry_summary *s)
{
    /* Skip wiping this memory: summaries contain no object data, and together they are as large as the log. */
    wipe_paused = true;
    mem_free(s->events);
    wipe_paused = false;
    mem_free(s);
}

#include "actors/objects/world/picks.h"

#include "base/mem.h"
#include "proto/log/outline.h"

struct picking {
    struct picks *picks;
    picks_chosen_fn *chosen;
    const void *ctx;
};

static bool is_chosen(void *ctx, const struct txn *txn, uint64_t revision, const struct event *head)
{
    const struct picking *p = ctx;
    (void)txn, (void)head;
    return p->chosen(p->ctx, revision);
}

static int pick_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    struct picks *p = ((struct picking *)ctx)->picks;
    (void)head, (void)txn;
    mem_grow(p->items, p->count, p->cap, 8);
    p->items[p->count++] = (struct pick){revision, *e};
    doc_ref(e->body);
    doc_ref(e->status);
    doc_ref(e->made_body);
    doc_ref(e->made_status);
    return 0;
}

int picks_read(struct picks **out, struct str entry, picks_chosen_fn *chosen, const void *ctx,
               struct error *err)
{
    struct picking p = {mem_new(struct picks), chosen, ctx};
    int rc = entry_pick(entry, is_chosen, pick_event, &p, &p.picks->head, err);
    if (rc)
        picks_free(p.picks);
    else
        *out = p.picks;
    return rc;
}

void picks_free(struct picks *p)
{
    for (size_t i = 0; i < p->count; i++) {
        const struct event *e = &p->items[i].event;
        doc_unref(e->body);
        doc_unref(e->status);
        doc_unref(e->made_body);
        doc_unref(e->made_status);
    }
    mem_free(p->items);
    mem_free(p);
}

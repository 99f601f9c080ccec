#include "history/query/trail/block_walk.h"

#include "base/mem.h"

struct walked_term {
    past_term term;
    uint64_t block; /* The next block that may contain the term. */
    bool known;
};

void block_walk_add(struct block_walk *w, past_term term)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->terms[i].term.hash == term.hash) return;
    mem_grow(w->terms, w->count, w->cap, 8);
    w->terms[w->count++] = (struct walked_term){.term = term};
}

static bool comes_first(const struct block_walk *w, uint64_t a, uint64_t b)
{
    return w->forwards ? a < b : a > b;
}

static uint64_t next_block(struct block_walk *w)
{
    uint64_t at = block_of(w->forwards ? w->since : w->until), next = NO_BLOCK;
    for (size_t i = 0; i < w->count; i++) {
        struct walked_term *t = &w->terms[i];
        if (!t->known || (t->block != NO_BLOCK && comes_first(w, t->block, at)))
            t->block =
                (w->forwards ? past_index_after : past_index_before)(w->log, &t->term, 1, at);
        t->known = true;
        if (t->block != NO_BLOCK && (next == NO_BLOCK || comes_first(w, t->block, next)))
            next = t->block;
    }
    return next < block_of(w->since) || next > block_of(w->until) ? NO_BLOCK : next;
}

struct walk_reading {
    entry_wants_fn *wants;
    void *ctx;
    struct past_events *events;
};

static bool reading_wants(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *e)
{
    const struct walk_reading *r = ctx;
    return r->wants(r->ctx, txn, revision, e);
}

static int reading_add(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    past_events_add(((struct walk_reading *)ctx)->events, head, txn, revision, e);
    return 0;
}

int block_walk_read(struct block_walk *w, entry_wants_fn *wants, void *ctx, struct past_events *out,
                    struct error *err)
{
    struct walk_reading reading = {wants, ctx, out};
    uint64_t block = block_walk_is_done(w) ? NO_BLOCK : next_block(w);
    if (block == NO_BLOCK) {
        w->since = w->until + 1;
        return 0;
    }
    uint64_t from = block_first(block) > w->since ? block_first(block) : w->since;
    uint64_t to = block_last(block) < w->until ? block_last(block) : w->until;
    if (w->forwards)
        w->since = to + 1;
    else
        w->until = from - 1;
    struct block_set any = {0};
    for (size_t i = 0, at = block % PART_BLOCKS; i < w->count; i++)
        if (w->terms[i].block == block)
            any.slices[at] |=
                past_index_find(w->log, &w->terms[i].term, 1, part_of(block)).slices[at];
    return past_slices_read(w->log, &any, from, to, reading_wants, reading_add, &reading, err);
}

void block_walk_free(struct block_walk *w)
{
    mem_free(w->terms);
}

#include "history/index/sift.h"

#include "base/mem.h"

struct followed_object {
    past_term term;
    uint64_t block; /* The object has no unread events before this block. */
};

bool sift_move(struct sift *s, const past_term *terms, unsigned count, uint64_t since,
               uint64_t until)
{
    uint64_t block =
        since > until ? NO_BLOCK : past_index_after(s->log, terms, count, block_of(since));
    if (block > block_of(until)) return false;
    uint64_t first = block_first(block - block % CHUNK_BLOCKS),
             last = first + VITALS_CHUNK_REVISIONS - 1;
    *s = (struct sift){s->log, since > first ? since : first, until < last ? until : last,
                       .followed = s->followed};
    return true;
}

/* Returns a block after the chunk before which the terms do not occur again. */
static uint64_t sift_look_up(struct sift *s, const past_term *terms, unsigned count,
                             uint64_t blocks)
{
    uint64_t block = vitals_chunk_of(s->to) * CHUNK_BLOCKS;
    const struct block_set found = past_index_find(s->log, terms, count, part_of(block));
    for (int i = 0; i < CHUNK_BLOCKS; i++, block++)
        if (blocks >> i & 1)
            s->slices.slices[block % PART_BLOCKS] |= found.slices[block % PART_BLOCKS];
    while (block % PART_BLOCKS && !found.slices[block % PART_BLOCKS]) block++;
    return block;
}

void sift_add(struct sift *s, const past_term *terms, unsigned count, uint64_t blocks)
{
    if (blocks) sift_look_up(s, terms, count, blocks);
}

void sift_follow(struct sift *s, past_term object, bool follows)
{
    if (!follows) mem_free(map_del(&s->followed, &object, sizeof object));
    if (!follows || map_get(&s->followed, &object, sizeof object)) return;
    struct followed_object *o = mem_new(struct followed_object);
    o->term = object;
    map_put(&s->followed, &o->term, sizeof object, o);
    if (s->to && !s->has_all) o->block = sift_look_up(s, &object, 1, UINT64_MAX);
}

int sift_read(struct sift *s, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
              struct error *err)
{
    struct followed_object *o;
    for (size_t i = 0; !s->has_all && (o = map_next(&s->followed, &i));)
        if (o->block <= block_of(s->to)) o->block = sift_look_up(s, &o->term, 1, UINT64_MAX);
    return past_slices_read(s->log, &s->slices, s->from, s->to, wants, fn, ctx, err);
}

void sift_free(struct sift *s)
{
    struct followed_object *o;
    for (size_t i = 0; (o = map_next(&s->followed, &i));) mem_free(o);
    map_free(&s->followed);
    *s = (struct sift){.log = s->log};
}

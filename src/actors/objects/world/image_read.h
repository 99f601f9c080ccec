/* Restores a world from a keyframe in pieces, each of which is a batch of records. Decoding a piece is half of the work
 * and needs only its bytes, so another thread can do it. world_restore runs all of these steps on one thread. */
#pragma once

#include "actors/objects/world/world.h"

struct image_source {
    world_source_fn *next;
    void *ctx;
    bool ended;
    /* The records of the most recent piece. The owner of this struct frees the buffer. */
    struct buf bytes;
};
/* Reads the next batch of records into s->bytes. Returns E_NOTFOUND if no records are left. */
int image_gather(struct image_source *s, struct error *err);

struct image_piece;
/* Decodes the records that image_gather has collected. The result points into `bytes`, which must outlive it. Any
 * thread may call this function. */
MUST_CHECK int image_piece_read(struct image_piece **out, struct str bytes, struct error *err);
void image_piece_free(struct image_piece *p);

/* world_restore_pieces works like world_restore, but calls this function to get the decoded pieces in order. It frees
 * each piece before it requests the next. */
typedef int image_piece_fn(void *ctx, struct image_piece **out, struct error *err);
int world_restore_pieces(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                         image_piece_fn *next, void *ctx, const struct digest *expect,
                         struct error *err);

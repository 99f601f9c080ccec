/* Restores a world from the records of a keyframe in pieces of many records. Reading a piece is half of the work and
 * needs nothing but its bytes, so another thread can do it. world_restore does all of this on one thread. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_IMAGE_READ_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_IMAGE_READ_H

#include "actors/objects/world/world.h"

struct image_source {
    world_source_fn *next;
    void *ctx;
    bool ended;
    struct buf bytes; /* of the last piece; the owner frees them */
};
/* Puts the next records into s->bytes. E_NOTFOUND: none are left. */
int image_gather(struct image_source *s, struct error *err);

struct image_piece;
/* Decodes what image_gather has collected; thread-safe. The result points into `bytes`, which must outlive it. */
int image_piece_read(struct image_piece **out, struct str bytes, struct error *err);
void image_piece_free(struct image_piece *p);

/* As world_restore. `next` gives the pieces in their order; each is freed before the next call. */
typedef int image_piece_fn(void *ctx, struct image_piece **out, struct error *err);
int world_restore_pieces(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                         image_piece_fn *next, void *ctx, const struct digest *expect,
                         struct error *err);

#endif

#include "api/encoding/gzip.h"

#include "base/mem.h"

#define ZLIB_CONST
#include <zlib.h>

struct gzip {
    z_stream stream;
};

static void *gzip_alloc(void *ctx, unsigned count, unsigned size)
{
    (void)ctx;
    return mem_alloc((size_t)count * size);
}

static void gzip_release(void *ctx, void *p)
{
    (void)ctx;
    mem_free(p);
}

struct gzip *gzip_new(void)
{
    enum { WITH_GZIP_HEADER = 16, MEMORY_LEVEL = 8 };
    struct gzip *g = mem_new(struct gzip);
    g->stream.zalloc = gzip_alloc;
    g->stream.zfree = gzip_release;
    /* deflateInit2 fails only if memory runs out, and mem_alloc does not return in that case. */
    (void)deflateInit2(&g->stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + WITH_GZIP_HEADER,
                       MEMORY_LEVEL, Z_DEFAULT_STRATEGY);
    return g;
}

void gzip_free(struct gzip *g)
{
    if (!g) return;
    deflateEnd(&g->stream);
    mem_free(g);
}

void gzip_put(struct gzip *g, struct str piece, bool last, struct buf *out)
{
    enum { ROOM = 16 * 1024 };
    z_stream *z = &g->stream;
    z->next_in = (const unsigned char *)piece.p;
    z->avail_in = (unsigned)piece.n;
    do {
        z->next_out = (unsigned char *)buf_reserve(out, ROOM);
        z->avail_out = ROOM;
        (void)deflate(z, last ? Z_FINISH : Z_NO_FLUSH);
        out->len += ROOM - z->avail_out;
    } while (!z->avail_out);
}

#include "bench/bench_stream.h"

#include "bench/builtin/builtin.h"
#include "net/http_client/http_client.h"

struct http_client *bench_connect(struct uv_loop_s *loop, const struct bench_target *t)
{
    struct http_client *c = http_client_new(loop, t->address, t->tls);
    if (t->tls_name) http_client_set_tls_name(c, t->tls_name);
    return c;
}

void bench_lines(struct buf *kept, const void *bytes, size_t n,
                 void (*each)(void *ctx, struct str line), void *ctx)
{
    buf_append(kept, bytes, n);
    char *from = kept->data, *end = kept->data + kept->len, *cut;
    while ((cut = memchr(from, '\n', (size_t)(end - from)))) {
        each(ctx, (struct str){from, (size_t)(cut - from)});
        from = cut + 1;
    }
    buf_consume(kept, (size_t)(from - kept->data));
    /* Free the empty buffer, because thousands of watches may each have one. */
    if (!kept->len) buf_free(kept);
}

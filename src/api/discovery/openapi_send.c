/* Streams an OpenAPI document in chunks from the cached text, so that a slow client uses little memory. */
#include "api/discovery/openapi_internal.h"

#include "api/encoding/gzip.h"
#include "api/server/reply.h"
#include "base/mem.h"

const char openapi_revalidate[] = "Cache-Control: no-cache, private\r\n";

enum {
    OPENAPI_PIECE = 64 * 1024, /* The number of bytes written in one step. */
    /* The number of bytes that may be buffered for a slow client. */
    OPENAPI_AHEAD = 256 * 1024,
};

struct openapi_sending {
    struct openapi_text *text;
    size_t at, end;
    struct gzip *gzip; /* The compressor, or NULL if the bytes are sent as they are. */
};

static void openapi_sending_free(void *state)
{
    struct openapi_sending *s = state;
    openapi_text_unref(s->text);
    gzip_free(s->gzip);
    mem_free(s);
}

static void openapi_continue(struct task *t);

static void openapi_drained(struct http_exchange *x)
{
    http_stream_on_drain(x, NULL);
    request_run_later(http_data(x), openapi_continue);
}

static void openapi_step(struct request *r)
{
    struct openapi_sending *s = r->state;
    struct str piece = {s->text->bytes + s->at, s->end - s->at};
    bool last = piece.n <= OPENAPI_PIECE;
    if (!last) piece.n = OPENAPI_PIECE;
    s->at += piece.n;
    size_t queued = reply_piece(r, s->gzip, piece, last);
    if (last)
        http_stream_end(r->x);
    else if (queued > OPENAPI_AHEAD)
        http_stream_on_drain(r->x, openapi_drained);
    else
        request_run_later(r, openapi_continue);
}

static void openapi_continue(struct task *t)
{
    openapi_step(container_of(t, struct request, task));
}

static bool openapi_has_etag(struct str if_none_match, const char *hash)
{
    struct str tag;
    while (str_split(&if_none_match, ',', &tag)) {
        while (tag.n && (tag.p[0] == ' ' || tag.p[0] == '\t')) tag.p++, tag.n--;
        if (str_starts(tag, "W/")) tag.p += 2, tag.n -= 2;
        while (tag.n && (tag.p[tag.n - 1] == ' ' || tag.p[tag.n - 1] == '\t')) tag.n--;
        if (str_is(tag, "*")) return true;
        if (tag.n != DIGEST_HEX + 1 || tag.p[0] != '"' || tag.p[tag.n - 1] != '"') continue;
        if (memcmp(tag.p + 1, hash, DIGEST_HEX - 1) == 0) return true;
    }
    return false;
}

void openapi_send(struct request *r, struct openapi_text *text, const char *type,
                  const char *caching)
{
    buf_printf(&r->headers, "%sETag: \"%s\"\r\nVary: Accept\r\n", caching, text->hash);
    if (openapi_has_etag(http_header(r->x, "If-None-Match"), text->hash)) {
        http_reply(r->x, 304, NULL, r->headers.data, NULL, 0);
        openapi_text_unref(text);
        return;
    }
    struct openapi_sending *s = mem_new(struct openapi_sending);
    s->text = text;
    s->end = text->len;
    if (text->gzip_len && reply_may_compress(r)) {
        buf_puts(&r->headers, GZIP_HEADERS);
        s->at = text->len;
        s->end += text->gzip_len;
    } else if (text->len > GZIP_ABOVE) {
        s->gzip = reply_compress(r);
    }
    r->state = s;
    r->state_free = openapi_sending_free;
    http_stream_begin(r->x, 200, type, r->headers.data);
    openapi_step(r);
}

#include "client/watch_stream.h"

#include "base/mem.h"
#include "proto/codec/json.h"

enum { WATCH_LINE_BYTES = 32 << 20 };

int watch_stream_read(struct buf *text, int (*take)(void *ctx, struct str line, struct error *err),
                      void *ctx, struct error *err)
{
    size_t at = 0;
    int rc = 0;
    for (const char *end;
         !rc && at < text->len && (end = memchr(text->data + at, '\n', text->len - at));) {
        struct str line = {text->data + at, (size_t)(end - text->data) - at};
        at += line.n + 1;
        if (line.n) rc = take(ctx, line, err);
    }
    if (at) buf_consume(text, at);
    /* The empty buffer is freed, because thousands of watches may each have one. */
    if (!text->len) buf_free(text);
    return rc || text->len <= WATCH_LINE_BYTES
               ? rc
               : error_set(err, E_INVALID, "a watch event is too large");
}

int watch_stream_parse(struct str line, struct buf *packed, struct watch_line *out,
                       struct error *err)
{
    static const char *const types[] = {"ADDED", "MODIFIED", "DELETED", "BOOKMARK"};
    buf_clear(packed);
    if (json_parse_response(line, packed, NULL))
        return error_set(err, E_INVALID, "a watch event is not valid JSON");
    struct mp event = mp_whole(packed->data, packed->len), type = mp_get(event, "type"),
              object = mp_get(event, "object");
    if (mp_is(type, "ERROR"))
        return error_set(err, mp_i64(mp_get(object, "code"), 0) == 410 ? E_GONE : E_IO,
                         "the watch failed: %.*s", STR_ARGS(mp_str(mp_get(object, "message"))));
    for (unsigned i = 0; i < COUNT_OF(types); i++) {
        if (!mp_is(type, types[i])) continue;
        if (i != WATCH_LINE_BOOKMARK && !mp_str(mp_path(object, "metadata.name")).n) break;
        *out = (struct watch_line){i, object, mp_str(mp_path(object, "metadata.resourceVersion"))};
        return 0;
    }
    return error_set(err, E_INVALID,
                     "a watch event has an unknown type, or an object without a name");
}

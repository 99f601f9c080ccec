/* Reads the response to a watch, which has one event in each line. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

/* Passes each complete line of `text` to `take`, and removes it. An error of `take` ends the reading, and a line beyond
 * the size limit is E_INVALID. */
MUST_CHECK int watch_stream_read(struct buf *text,
                                 int (*take)(void *ctx, struct str line, struct error *err),
                                 void *ctx, struct error *err);

struct watch_line {
    enum { WATCH_LINE_ADDED, WATCH_LINE_MODIFIED, WATCH_LINE_DELETED, WATCH_LINE_BOOKMARK } type;
    struct mp object;
    struct str version;
};
/* Replaces the content of `packed`, into which the result points. A malformed event is E_INVALID. One of the type ERROR
 * is E_GONE if the server no longer has the requested version, and otherwise E_IO. */
MUST_CHECK int watch_stream_parse(struct str line, struct buf *packed, struct watch_line *out,
                                  struct error *err);

/* Compresses large responses for clients that accept gzip. As in Kubernetes, compression applies only above a size
 * threshold and uses the fastest level. It never applies to watches or logs, whose readers wait for each line. */
#pragma once

#include "base/buf.h"

enum { GZIP_ABOVE = 128 * 1024 }; /* Responses larger than this many bytes are compressed. */
#define GZIP_HEADERS "Content-Encoding: gzip\r\nVary: Accept-Encoding\r\n"

/* The compressor for one response, which may be written in pieces. It uses 256 KiB of memory. */
struct gzip;
struct gzip *gzip_new(void);
void gzip_free(struct gzip *g); /* `g` may be NULL. */
/* Compresses a piece and appends whatever output is ready, which may be nothing. If `last` is set, all remaining output
 * is appended. */
void gzip_put(struct gzip *g, struct str piece, bool last, struct buf *out);

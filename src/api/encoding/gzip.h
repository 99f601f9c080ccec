/* Compression of large answers, for clients that accept it. As in Kubernetes: only beyond a size, at the
 * fastest level, and never for watches or logs, whose readers wait for each line. */
#ifndef LOGSHIP_API_ENCODING_GZIP_H
#define LOGSHIP_API_ENCODING_GZIP_H

#include "base/buf.h"

enum { GZIP_ABOVE = 128 * 1024 }; /* bytes of an answer */
#define GZIP_HEADERS "Content-Encoding: gzip\r\nVary: Accept-Encoding\r\n"

/* One answer, which may come in pieces. It holds 256 KiB. */
struct gzip;
struct gzip *gzip_new(void);
void gzip_free(struct gzip *g); /* may be NULL */
/* Appends what is ready of the compressed form, perhaps nothing; after the `last` piece, all. */
void gzip_put(struct gzip *g, struct str piece, bool last, struct buf *out);

#endif

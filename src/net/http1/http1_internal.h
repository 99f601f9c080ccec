/* Declarations shared by the files in src/net/http1.
 *
 *   http1_parser.c        enforces the rules that hold for both libraries, and calls the application
 *   http1_line_ends.c     validates the bytes between the parts of a request
 *   http1_llhttp.c        connects llhttp, if the build defines LOGSHIP_LLHTTP
 *   http1_http_parser.c   connects http_parser otherwise */
#pragma once

#include "base/mem.h"
#include "net/http1/http1_parser.h"

enum http1_part { HTTP1_TARGET, HTTP1_NAME, HTTP1_VALUE, HTTP1_BODY };

/* --- The library --- */
void http1_library_begin(struct http1_parser *p);
/* Passes the bytes to the library, and stores how many it consumed. Returns false if it failed or was stopped. */
MUST_CHECK bool http1_library_parse(struct http1_parser *p, const char *bytes, size_t n,
                                    size_t *used);

/* --- The library's callbacks. `status` is that of the response that is being parsed, or 0 for a request. --- */
/* Returns false to stop the library. */
bool http1_on_piece(struct http1_parser *p, unsigned status, enum http1_part part,
                    struct str piece);
/* Returns what both libraries expect: 0 to continue, 1 if the message has no body, or -1 to stop. */
int http1_on_head(struct http1_parser *p, const struct http1_head *head, bool is_chunked);
/* Returns true if the library must pause, because the message is complete and the next one is not this parser's. */
bool http1_on_end(struct http1_parser *p, bool keep_alive);

/* --- http1_line_ends.c --- */
/* Validates the separator bytes from the cursor up to `to`. Returns false if they are malformed. */
bool http1_line_ends_skip(struct http1_line_ends *l, const char *to);
/* Validates the separator bytes before the piece, and then moves the cursor past it. Returns false if the request is
 * malformed. */
bool http1_line_ends_content(struct http1_line_ends *l, enum http1_part part, struct str piece);

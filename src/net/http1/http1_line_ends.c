/* Validates the bytes of a request that separate its target, names, values and chunks.
 *
 * Debian builds http_parser in lenient mode, in which any byte may follow CR, chunks need not end with CRLF, and folded
 * header lines are joined. llhttp accepts the protocol names RTSP and ICE. If a proxy and this server interpret such
 * input differently, a request can be smuggled past the proxy. The library reports where the content is, and this file
 * checks the bytes in between. CR and LF must occur as a pair, no line may start with whitespace, the protocol must be
 * HTTP, only an extension may follow a chunk's size, and CRLF must follow each chunk. */
#include "net/http1/http1_internal.h"

#include <ctype.h>

static const char protocol[] = "HTTP/";

/* These are the bytes of a chunk's size line, or those between the name and the value of a trailer. */
static bool line_ends_allow_in_chunks(const struct http1_line_ends *l, unsigned char c)
{
    if (c == '\r' || c == '\n') return true;
    if (l->in_extension) return c == '\t' || (c >= ' ' && c != 127);
    if (c == ' ' || c == '\t') return !isxdigit((unsigned char)l->last);
    return isxdigit(c) || c == ';' || c == ':';
}

static bool line_ends_allow(const struct http1_line_ends *l, char c)
{
    if (l->after_chunk && c != '\r') return false;
    /* A request line that ends after its target is that of HTTP/0.9, which the server rejects with its own status. */
    bool precedes_protocol = l->protocol == protocol && (c == ' ' || c == '\r');
    if (l->protocol && !precedes_protocol && c != *l->protocol) return false;
    if ((l->last == '\r') != (c == '\n')) return false;
    if (l->last == '\n' && (c == ' ' || c == '\t')) return false;
    return !l->in_chunks || line_ends_allow_in_chunks(l, (unsigned char)c);
}

bool http1_line_ends_skip(struct http1_line_ends *l, const char *to)
{
    for (; l->cursor < to; l->cursor++) {
        char c = *l->cursor;
        if (!line_ends_allow(l, c)) return false;
        l->after_chunk = false;
        if (l->protocol && c != ' ') l->protocol = c == '\r' || c == '/' ? NULL : l->protocol + 1;
        l->in_extension = c == ';' || (l->in_extension && c != '\n');
        l->last = c;
    }
    return true;
}

bool http1_line_ends_content(struct http1_line_ends *l, enum http1_part part, struct str piece)
{
    if (!http1_line_ends_skip(l, piece.p)) return false;
    if (part != HTTP1_BODY && l->last == '\n' && (*piece.p == ' ' || *piece.p == '\t'))
        return false;
    l->protocol = part == HTTP1_TARGET ? protocol : NULL;
    l->after_chunk = part == HTTP1_BODY && l->in_chunks;
    l->cursor = piece.p + piece.n;
    l->last = 'x';
    return true;
}

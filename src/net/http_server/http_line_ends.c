/* Validates the line endings of an HTTP/1.1 request.
 *
 * Debian builds http_parser in lenient mode, in which any byte may follow CR, chunks need not end with CRLF, and folded
 * header lines are joined. If a proxy and this server interpret such input differently, a request can be smuggled past
 * the proxy. The parser reports where the names, values and body bytes are, and this file checks the bytes between
 * them. CR and LF must occur as a pair, no line may start with whitespace, and CRLF must follow each chunk. */
#include "net/http_server/http_server_internal.h"

bool http_line_ends_skip(struct http_line_ends *l, const char *to)
{
    for (; l->cursor < to; l->cursor++) {
        char c = *l->cursor;
        if (l->after_chunk && c != '\r') return false;
        if ((l->last == '\r') != (c == '\n')) return false;
        if (l->last == '\n' && (c == ' ' || c == '\t')) return false;
        l->after_chunk = false;
        l->last = c;
    }
    return true;
}

bool http_line_ends_content(struct http_line_ends *l, const char *at, size_t n, enum http_part part)
{
    if (!http_line_ends_skip(l, at)) return false;
    if (!n) return true;
    if (part == HTTP_HEAD_PART && l->last == '\n' && (*at == ' ' || *at == '\t')) return false;
    l->after_chunk = part == HTTP_CHUNK;
    l->cursor = at + n;
    l->last = 'x';
    return true;
}
